package coordinator

import (
	"fmt"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// searchedGroups limits how many groups are searched for the sender of a notification that names an unknown worker.
const searchedGroups = 1000

// warnOfWrongGroup logs and returns a warning if a notification names a worker that is unknown in its group, but runs
// in another group that the sender may see.
func (c *Coordinator) warnOfWrongGroup(n *model.Shutdown) []string {
	v := c.View()
	for _, group := range v.Groups().First(searchedGroups) {
		p := v.Peers.Get(state.Name(group, n.InstanceID))
		if p == nil || p.LastSeen.IsZero() || p.Status == model.StatusTerminated || !n.Team.Has(group) {
			continue
		}
		c.opts.Logger.Warn("shutdown notification names another group than the worker's heartbeats", "group", n.Group,
			"instance_id", n.InstanceID, "heartbeat_group", group)
		return []string{fmt.Sprintf("%s sends its heartbeats to the group %s, but this notification is for the group "+
			"%s. Send the same group in both.", n.InstanceID, group, n.Group)}
	}
	return nil
}
