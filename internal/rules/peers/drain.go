package peers

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// CancelDrain ends a drain that has not reached its deadline, and makes the peer healthy again.
func (r Rules) CancelDrain(d *state.Draft, name string) error {
	old := r.CurrentPeer(d, name)
	switch {
	case old == nil:
		return model.NotFound("worker", strings.Join(state.Parts(name), "/"))
	case old.Status == model.StatusTerminated:
		return model.ErrPeerTerminated
	case old.Status != model.StatusDraining:
		return model.ErrNotDraining
	}
	p := *old
	p.UndoneDrain = p.Drain
	p.Drain = nil
	r.makeHealthy(d, &p, model.EventPeerRecovered)
	return nil
}

// CurrentPeer returns a peer's record. If its drain deadline has just passed, it first terminates the peer, so that no
// rule sees an expired drain.
func (r Rules) CurrentPeer(d *state.Draft, name string) *state.Peer {
	if p := d.Peers.Get(name); p == nil || p.Status != model.StatusDraining {
		return p
	}
	r.endDrain(d, name)
	return d.Peers.Get(name)
}

// ExpireDrains terminates the draining peers whose deadline has passed.
func (r Rules) ExpireDrains(d *state.Draft) {
	for p := range state.WhileRoom(d, d.Peers.DrainExpired(d.Now)) {
		r.endDrain(d, p.Name())
	}
}

// endDrain terminates a draining peer if its deadline has passed, or if it has reported that no work is left.
func (r Rules) endDrain(d *state.Draft, name string) {
	old := d.Peers.Get(name)
	if old.Status != model.StatusDraining || old.Drain.FinishedAt.IsZero() && d.Now.Before(old.Drain.Deadline) {
		return
	}
	p := *old
	p.WorkFinished = !p.Drain.FinishedAt.IsZero()
	r.markDeparted(d, &p, model.StatusTerminated, model.EventPeerTerminated)
}

func hasWork(hb *model.Heartbeat) bool { return hasWorkInFlight(hb) || len(hb.Subscriptions) > 0 }

func hasWorkInFlight(hb *model.Heartbeat) bool { return hb.InFlightCount > 0 || len(hb.Pending) > 0 }

// isBusy is for a heartbeat in a drain. A worker that sends pending has promised to list only what it still works on.
func isBusy(hb *model.Heartbeat) bool { return hasWorkInFlight(hb) || hb.HasPending && hasWork(hb) }

// reportsNoWork reports whether a heartbeat says that no work is left. An absent in_flight_count or subscriptions field
// does not count as zero.
func reportsNoWork(hb *model.Heartbeat) bool {
	return hb.HasInFlight && hb.HasSubscriptions && !hasWork(hb)
}

// inTransit is how long a process's heartbeats may still arrive after it has reported that it finished. A heartbeat
// with work that arrives later is probably from a new process.
const inTransit = time.Second

// heartbeatInDrain applies a heartbeat from a draining or terminated peer. The caller has checked that the heartbeat
// does not make the peer healthy again.
func (r Rules) heartbeatInDrain(d *state.Draft, old, p *state.Peer, hb *model.Heartbeat, seen *model.Seen) {
	if seen.Newest && p.Drain.Busy != isBusy(hb) {
		drain := *p.Drain
		drain.Busy = isBusy(hb)
		p.Drain = &drain
	}
	if seen.Newest && old.Vanished() && p.IsWatched() && hasWork(hb) && d.Now.Before(p.Drain.Deadline) {
		p.WorkFinished = false // it was only cut off
		r.markDeparted(d, p, model.StatusDraining, model.EventPeerDraining)
		return
	}
	over := p.Status == model.StatusTerminated
	if seen.Newest && reportsNoWork(hb) && (over || seen.Worked) && p.Drain.FinishedAt.IsZero() {
		drain := *p.Drain
		drain.FinishedAt = d.Now.UTC()
		p.Drain = &drain
	}
	if over && seen.Newest {
		done := p.Drain.FinishedAt
		p.WorkFinished = !done.IsZero() && (!hasWork(hb) || p.Drain.Final && d.Now.Sub(done) < inTransit)
		p.Overdue = done.IsZero() && (hasWorkInFlight(hb) || !hb.HasInFlight && len(hb.Subscriptions) > 0)
	}
	if seen.Newest {
		trackStopInDrain(d, old, p, hb)
	}
	if begun := startedDuringDrain(old, p); len(begun) > 0 {
		reviseEpisode(d, p, begun)
	} else {
		putIfChanged(d, old, p)
	}
	r.endDrain(d, p.Name())
}

// trackStopInDrain records since when a peer has reported no work after its drain deadline. Such a peer may keep
// sending heartbeats for ever, for example after a deploy has told it to go quiet and has then failed.
func trackStopInDrain(d *state.Draft, old, p *state.Peer, hb *model.Heartbeat) {
	drain := *p.Drain
	switch {
	case hasWork(hb):
		if !drain.StoppedAt.IsZero() {
			drain.ResumedAt = d.Now.UTC()
		}
		drain.StoppedAt = time.Time{}
	case p.Status == model.StatusDraining || !drain.StoppedAt.IsZero() || !drain.FinishedAt.IsZero():
		return
	case old.Overdue:
		drain.StoppedAt = d.Now.UTC()
	default:
		drain.StoppedAt = p.Since
	}
	p.Drain = &drain
}

// stoppedBefore returns when a peer had stopped working before a notification, or zero. A final notification proves
// that its sender has lived until now, even if its heartbeats had timed out.
func stoppedBefore(old *state.Peer, n *model.Shutdown) time.Time {
	switch {
	case old.Drain != nil && !old.Drain.StoppedAt.IsZero():
		return old.Drain.StoppedAt
	case n.Finished || old.LastSeen.IsZero():
		return time.Time{}
	case old.Status == model.StatusStale:
		return old.Since
	case old.WorkFinished:
		return cmp.Or(old.Drain.FinishedAt, model.Later(old.Since, old.LastSeen))
	}
	return time.Time{}
}

// startedDuringDrain returns the subscriptions that a draining peer reports for the first time. The peer may have
// started them just as its shutdown began. Their next owners must wait until this peer has stopped them.
func startedDuringDrain(old, p *state.Peer) []string {
	if !p.Drain.FinishedAt.IsZero() || p.IsReplacement() {
		return nil
	}
	// Compute how many more orphans fit into the peer's record.
	room := remainingRoom(&state.Peer{Drops: p.Drops, Episode: p.Episode})
	return slices.DeleteFunc(state.Without(p.Reported, old.Reported, p.Serves),
		func(sub string) bool { return !room.take(sub) })
}

// putIfChanged writes a peer's record unless only LastSeen has changed.
func putIfChanged(d *state.Draft, old, p *state.Peer) {
	before := *old
	before.LastSeen = p.LastSeen
	if !reflect.DeepEqual(&before, p) {
		putPeer(d, p)
	}
}

// isFromAnotherProcess reports whether a heartbeat comes from a different process than the one that announced the
// shutdown.
func isFromAnotherProcess(drain *state.Drain, hb *model.Heartbeat) bool {
	return hb.Incarnation != "" && hb.Incarnation != drain.Incarnation
}

// shouldRejoin reports whether a heartbeat makes a draining or terminated peer healthy again. It does if the heartbeat
// has a new incarnation. It also does if the peer is still active well after its drain ended, because a restarted
// process can reuse its incarnation.
func (r Rules) shouldRejoin(d *state.Draft, p *state.Peer, hb *model.Heartbeat, seen *model.Seen) bool {
	if isFromAnotherProcess(p.Drain, hb) {
		return true
	}
	if p.Status != model.StatusTerminated {
		return false
	}
	arrived := d.Now.Add(-seen.Waited)
	third := r.Timeout(d, p.Group) / 3
	// An idle peer becomes healthy again if it is still sending heartbeats well after its drain ended. A standby worker
	// is always idle, so the rules cannot wait for it to report work.
	if !hasWork(hb) {
		outlivedFinish := p.Drain.Final && arrived.Sub(p.Drain.FinishedAt) >= r.Timeout(d, p.Group)
		outlivedNotice := p.Drain.Unconfirmed && len(p.Serves) == 0 && arrived.Sub(p.Drain.Deadline) >= third
		return outlivedFinish || outlivedNotice
	}
	// The old process's last heartbeats may still be in transit.
	if done := p.Drain.FinishedAt; !done.IsZero() {
		return arrived.Sub(done) >= third
	}
	if p.Drain.Unconfirmed && len(hb.Subscriptions) > 0 && len(hb.Pending) == 0 {
		return arrived.Sub(p.Since) >= third
	}
	if hasWorkInFlight(hb) || seen.IdleSince.IsZero() {
		return false
	}
	return arrived.Sub(seen.IdleSince) >= third && (seen.BusyAt.IsZero() || arrived.Sub(seen.BusyAt) >= third)
}

// emitStatus emits the event for a change of a peer's status. p already has the new status.
func emitStatus(d *state.Draft, t model.EventType, p *state.Peer, from model.Status) {
	if p.Transient || p.IsJobRun() {
		return
	}
	data := model.EventData{
		Group: p.Group, InstanceID: p.ID, Status: p.Status, PreviousStatus: from, Incarnation: p.Incarnation,
		Subscriptions: p.Serves, LastSeen: model.OptionalTime(p.KnownLastSeen()),
	}
	if n := p.Drain; n != nil {
		inFlight := n.InFlightCount
		data.Intent, data.HandsBack = n.Intent, p.HandsBack()
		data.Deadline = model.OptionalTime(n.Deadline)
		data.InFlightCount = &inFlight
		data.Metadata = n.Metadata
	}
	d.Emit(t, data)
}
