package peers

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxEarlier is how many earlier incarnations are remembered.
const maxEarlier = 8

// isSuperseded reports whether a message comes from an old process that a newer one has replaced. The caller ignores
// such a message. After the newer process has died, fresh messages with the old incarnation are accepted again: a third
// process may be reusing that incarnation.
func isSuperseded(p *state.Peer, incarnation string, sent time.Time, alive bool) bool {
	if !IsEarlierIncarnation(p, incarnation) {
		return false
	}
	return alive && p.Status != model.StatusTerminated || !sent.IsZero() && !sent.After(p.RestartStamp)
}

// IsEarlierIncarnation reports whether an incarnation belongs to a process that a newer one has replaced.
func IsEarlierIncarnation(p *state.Peer, incarnation string) bool {
	return p != nil && incarnation != "" && slices.Contains(p.Earlier, incarnation)
}

// recordIDConflict records a heartbeat from a replaced process while the current one is alive. A single heartbeat may
// have been in transit during the restart. A second one, or one sent after the restart, proves that two processes use
// the id.
func (r Rules) recordIDConflict(d *state.Draft, old *state.Peer, hb *model.Heartbeat) {
	p := *old
	now := d.Now.UTC()
	again := HasIDConflict(old, now, r.Timeout(d, p.Group))
	late := hb.Timestamp.IsZero() || !p.RestartStamp.IsZero() && hb.Timestamp.After(p.RestartStamp)
	confirmed := again && old.IDConflict.Confirmed
	p.IDConflict = &state.IDConflict{Incarnation: hb.Incarnation, LastSeen: now, Confirmed: confirmed || late || again}
	putPeer(d, &p)
	if p.IDConflict.Confirmed && !confirmed {
		d.Emit(model.EventPeerIDConflict, model.EventData{
			Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation,
			Incarnations: []string{hb.Incarnation, p.Incarnation},
		})
	}
}

// HasIDConflict reports whether a replaced process has sent a heartbeat under the peer's id within the timeout.
func HasIDConflict(p *state.Peer, now time.Time, timeout time.Duration) bool {
	return p.IDConflict != nil && now.Sub(p.IDConflict.LastSeen) <= timeout
}

// supersede makes an incarnation the current one after the peer has restarted under the same id.
func supersede(p *state.Peer, incarnation string, sent time.Time) {
	earlier := slices.DeleteFunc(slices.Clone(p.Earlier), func(e string) bool { return e == incarnation })
	if p.Incarnation != "" {
		earlier = append(earlier, p.Incarnation)
	}
	p.Earlier = earlier[max(0, len(earlier)-maxEarlier):]
	p.Incarnation = incarnation
	p.RestartStamp = sent
	p.IDConflict = nil
	p.Retiring = nil
	p.Replaced = slices.DeleteFunc(slices.Clone(p.Replaced),
		func(r state.ReplacedProcess) bool { return r.Incarnation == incarnation })
}
