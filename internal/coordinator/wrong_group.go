package coordinator

import (
	"fmt"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// otherGroupOf returns a group that the sender may see, and in which a notification's worker has sent heartbeats. It
// returns "" if the worker has sent any in the notification's own group.
func otherGroupOf(v *state.State, n *model.Shutdown) string {
	isKnownIn := func(group string) bool {
		p := v.Peers.LookUp(group, n.InstanceID)
		return p != nil && !p.LastSeen.IsZero()
	}
	if isKnownIn(n.Group) {
		return ""
	}
	groups := v.Groups()
	for _, group := range groups.First(groups.Len) {
		if isKnownIn(group) && n.Team.Has(group) {
			return group
		}
	}
	return ""
}

// refuseForgottenGroup returns an error if a notification without a group is about a worker of another group. It would
// otherwise succeed, although that worker keeps its work.
func refuseForgottenGroup(v *state.State, n *model.Shutdown) error {
	if !n.GroupOmitted {
		return nil
	}
	if group := otherGroupOf(v, n); group != "" {
		return model.Invalid("/group", fmt.Sprintf("is missing, and %q is a worker of the group %q; name that group, "+
			"or %q", n.InstanceID, group, model.DefaultGroup))
	}
	return nil
}

// warnOfWrongGroup logs and returns a warning if a notification names a group in which its worker is unknown.
func (c *Coordinator) warnOfWrongGroup(n *model.Shutdown) []string {
	group := otherGroupOf(c.View(), n)
	if group == "" {
		return nil
	}
	c.opts.Logger.Warn("shutdown notification names another group than the worker's heartbeats", "group", n.Group,
		"instance_id", n.InstanceID, "heartbeat_group", group)
	return []string{fmt.Sprintf("%s sends its heartbeats to the group %s, but this notification is for the group "+
		"%s. Send the same group in both.", n.InstanceID, group, n.Group)}
}
