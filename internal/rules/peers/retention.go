package peers

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// keptEpisodes and keptOrphans limit the history of ended episodes, and the orphans in it.
const keptEpisodes, keptOrphans = 1000, 50_000

// ForgetDeparted deletes a departed peer after the retention time, unless it has an unresolved orphan.
func (r Rules) ForgetDeparted(d *state.Draft) {
	for p := range state.Consume(d, func() *state.Peer { return d.Peers.OldestRemovable("") }) {
		reason := r.removalReason(d.Now.Sub(p.Since))
		if reason == "" {
			break
		}
		Remove(d, p.Name(), reason)
	}
}

// ForgetEpisodes deletes the oldest ended episodes, once there are too many.
func ForgetEpisodes(d *state.Draft) {
	for name := range state.Consume(d, d.Past.Oldest) {
		if d.Past.Len() <= keptEpisodes && d.Past.Orphans() <= keptOrphans {
			break
		}
		d.ForgetPast(name)
	}
}

// leastRetention is how long a departed peer is kept while memory is short. Its last messages may still arrive.
const leastRetention = time.Minute

// removalReason returns why a peer that left so long ago must be deleted, or "".
func (r Rules) removalReason(age time.Duration) string {
	switch {
	case age > r.PeerRetention:
		return "retention"
	case age > leastRetention && r.CheckMemory() != nil:
		return "limit"
	}
	return ""
}

// admit makes room for a new peer. If a limit of peers is reached, it removes one peer that has left and has no
// unresolved orphan. If there is none, or no memory, it returns ErrLimit.
func (r Rules) admit(d *state.Draft, group string) error {
	if err := r.CheckMemory(); err != nil {
		return err
	}
	of := ""
	setting := "max-peers"
	most := r.MaxPeers
	switch {
	case d.Peers.CountIn(group) >= r.MaxPeersPerGroup:
		of = group
		setting = "max-peers-per-group"
		most = r.MaxPeersPerGroup
	case d.Peers.Len() < r.MaxPeers:
		return nil
	}
	p := d.Peers.OldestRemovable(of)
	if p == nil {
		return fmt.Errorf("%w: --%s is %d, and every peer is alive or has open orphans", model.ErrLimit,
			setting, most)
	}
	Remove(d, p.Name(), "limit")
	return nil
}

// Remove deletes a peer's record, and resolves its orphans as removed. It returns false if the peer is unknown.
func Remove(d *state.Draft, name, reason string) bool {
	old := d.Peers.Get(name)
	if old == nil {
		return false
	}
	endAlarmsOf(d, old)
	d.Emit(model.EventPeerRemoved, model.EventData{
		Group: old.Group, InstanceID: old.ID, PreviousStatus: old.Status, Reason: reason,
	})
	d.ForgetPeer(name)
	return true
}

// endAlarmsOf ends the open alarms of a peer whose record is about to go.
func endAlarmsOf(d *state.Draft, old *state.Peer) {
	p := *old
	endStuck(d, &p, nil)
	closeEpisode(d, &p, model.ResolvedRemoved)
}
