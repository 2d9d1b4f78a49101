package peers

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A new process may take the instance id of one that is still running, as in a reload. If the old process is still
// connected, the rules wait for it to stop its subscriptions before they grant them again. The service sends the old
// process an empty subscription list, which makes it stop them. This table shows the states of the old process.
//
//	from       to         when
//	---------  ---------  ------------------------------------------------------------------
//	(none)     notified   a new process takes the id of a connected owner
//	(none)     stopping   a replaced owner that counts as cut off sends a heartbeat (when_cut_off: stop)
//	notified   stopping   the old process sends a heartbeat
//	any        stopped    the old process has seen its empty list and runs nothing, or has finished
//
// If the old process sends no heartbeat before its Deadline, the rules treat it as crashed. Under
// when_cut_off: stop, the next owner waits until the old process has stopped, or was silent for two timeouts and 2 s.

// respondWithin is how long a replaced process has for its first heartbeat. A connected one needs milliseconds.
const respondWithin = 3 * time.Second

// awaitReplaced makes the subscriptions of a replaced process wait for it, unless they already do. p is a copy of the
// new process's record.
func awaitReplaced(d *state.Draft, p *state.Peer, incarnation string) {
	if p.FindReplaced(incarnation) != nil {
		return
	}
	owns := map[string]bool{}
	for _, x := range d.Placements.OwnedBy(p.Group, p.ID) {
		owns[x.Owner.Incarnation] = true
	}
	all := append(slices.Clone(p.Replaced), state.ReplacedProcess{
		Incarnation: incarnation, Revision: d.Number, Deadline: d.Now.Add(respondWithin).UTC(),
	})
	all = slices.DeleteFunc(all,
		func(r state.ReplacedProcess) bool {
			return !owns[r.Incarnation] || d.Now.After(ReplacedDeadline(d, &r))
		})
	p.Replaced = all[:min(len(all), maxEarlier)] // keep the processes that have been awaited longest
}

// ReplacedDeadline returns when a replaced process counts as crashed. After an outage of the service, that is no
// earlier than QuietUntil, because the process could not deliver heartbeats.
func ReplacedDeadline(d *state.Draft, r *state.ReplacedProcess) time.Time {
	return model.Later(r.Deadline, model.Later(d.QuietUntil, d.UnheardUntil))
}

// RecordReplacedDisconnect records that the connection of a replaced process has broken. It counts as crashed unless it
// reconnects within the disconnect timeout.
func (r Rules) RecordReplacedDisconnect(d *state.Draft, who model.PeerKey, incarnation string) {
	within := r.Settings(d, who.Group).DisconnectTimeout
	if within > 0 && !d.Workloads.Of(who.Group).StopWhenCutOff {
		editReplaced(d, d.Peers.Get(state.PeerName(who)), incarnation, func(replaced *state.ReplacedProcess) {
			replaced.Deadline = model.Earlier(replaced.Deadline, d.Now.Add(within)).UTC()
		})
	}
}

// recordReplacedHeartbeat records whether a replaced process has stopped its subscriptions, and extends its deadline.
func (r Rules) recordReplacedHeartbeat(d *state.Draft, hb *model.Heartbeat) {
	p := *d.Peers.Get(state.PeerName(hb.Key()))
	// The process still gets responses, so it does not stop by itself as a cut-off worker would, and may need longer
	// than StoppedBy.
	if d.Workloads.Of(hb.Group).StopWhenCutOff {
		awaitReplaced(d, &p, hb.Incarnation)
	}
	editReplaced(d, &p, hb.Incarnation, func(replaced *state.ReplacedProcess) {
		informed := uint64(hb.Follows) >= replaced.Revision
		replaced.Stopping = true
		replaced.Stopped = informed && len(hb.Subscriptions)+len(hb.Pending) == 0
		replaced.Deadline = d.Now.Add(r.Timeout(d, hb.Group)).UTC()
	})
}

// recordReplacedShutdown records that a replaced process has finished its drain.
func recordReplacedShutdown(d *state.Draft, n *model.Shutdown) {
	if n.Finished {
		p := d.Peers.Get(state.Name(n.Group, n.InstanceID))
		editReplaced(d, p, n.Incarnation, func(replaced *state.ReplacedProcess) { replaced.Stopped = true })
	}
}

// editReplaced changes the record of a replaced process, if the rules still wait for that process.
func editReplaced(d *state.Draft, old *state.Peer, incarnation string, change func(*state.ReplacedProcess)) {
	if replaced := old.FindReplaced(incarnation); replaced == nil || replaced.Stopped {
		return
	}
	p := *old
	p.Replaced = slices.Clone(old.Replaced)
	change(p.FindReplaced(incarnation))
	putPeer(d, &p)
}
