package rules

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// clockTolerance is the skew up to which a sender's deadline is taken as it is.
const clockTolerance = 2 * time.Second

// skewOf is the offset where it is more than two clocks may differ.
func skewOf(c *model.Clock) time.Duration {
	if c.Offset <= clockTolerance && c.Offset >= -clockTolerance {
		return 0
	}
	return c.Offset
}

// Shutdown takes a notification in. What belongs to the past is recognised in the sender's own clock, before any shift.
func (r *Rules) Shutdown(
	d *state.Draft, n *model.Shutdown, lives bool, clock model.Clock,
) (model.Outcome, error) {
	old := r.peer(d, state.Name(n.Group, n.InstanceID))
	if old == nil {
		if err := r.admit(d, n.Group); err != nil {
			return "", err
		}
		old = &state.Peer{
			Group: n.Group, ID: n.InstanceID, FirstSeen: d.Now, Status: model.StatusUnknown,
			Reported: n.Subscriptions,
		}
	}
	if isRepeat(old, n) {
		return model.OutcomeAccepted, nil
	}
	p := *old
	drain := newDrain(d, &p, n, clock)
	if r.isPast(&p, n, drain, lives, clock) {
		return model.OutcomeIgnoredStale, nil
	}
	// Validation cannot bound this deadline: initiated_at may be absent, or as far away as the end.
	drain.Deadline = model.Representable(earlier(deadline(d, n, drain, clock), r.latestDeadline(d))).UTC()
	// Without an incarnation, a notification right after a start may be the previous process's.
	drain.Unconfirmed = n.OnBehalf || n.Incarnation == "" && d.Now.Sub(p.StartedAt) < r.Timeout(p.Group)
	finished := finishes(&p, n, drain)
	outcome := model.OutcomeMerged
	switch live := p.Drain; {
	case live != nil && sameProcess(live, drain) && (n.Finished || r.overtaken(d, &p, n)):
		drain = closing(live, drain)
	case live != nil && sameProcess(live, drain) && p.Status == model.StatusDraining:
		drain = merged(live, drain)
	default:
		outcome = model.OutcomeAccepted
		p.Drains++
	}
	p.LastSeen = later(p.LastSeen, clock.LastSeen.UTC())
	if n.HasSubscriptions && (len(n.Subscriptions) > 0 || !n.Finished) {
		var due time.Time // an empty list retires the subscriptions
		if p.Serves = n.Subscriptions; len(p.Serves) > 0 {
			due = d.Now.Add(r.Timeout(p.Group))
		}
		if !old.Gone() {
			drop(d, &p, without(old.Serves, p.Serves), due)
		}
	}
	if p.Incarnation == "" {
		p.Incarnation = n.Incarnation
	}
	p.Drain = drain
	if finished {
		markFinished(d, &p)
	}
	// A heartbeat from before the notification may lack what the peer has begun since, so it hands nothing over.
	p.WorkFinished, p.Overdue, p.HandsOver = !drain.FinishedAt.IsZero(), false, false
	if outcome == model.OutcomeMerged { // that it drains was told
		r.reviseEpisode(d, &p, p.Serves)
	} else {
		r.leave(d, &p, model.StatusDraining, model.EventPeerDraining)
	}
	r.endDrain(d, p.Name())
	return outcome, nil
}

// isRepeat: the notification is sent again because its answer was lost.
func isRepeat(p *state.Peer, n *model.Shutdown) bool {
	return !n.ReceivedAt.IsZero() &&
		slices.ContainsFunc([]*state.Drain{p.Drain, p.Undone}, func(known *state.Drain) bool {
			return known != nil && known.ReceivedAt.Equal(n.ReceivedAt)
		})
}

func newDrain(d *state.Draft, p *state.Peer, n *model.Shutdown, clock model.Clock) *state.Drain {
	drain := &state.Drain{
		Intent: n.Intent, InitiatedAt: n.InitiatedAt, ExpectedCompletionAt: n.ExpectedCompletionAt,
		ReceivedAt: d.Now.UTC(), InFlightCount: n.InFlightCount, Metadata: n.Metadata, Incarnation: n.Incarnation,
	}
	if !n.ReceivedAt.IsZero() {
		drain.ReceivedAt = n.ReceivedAt
	}
	if drain.InitiatedAt.IsZero() {
		drain.InitiatedAt = d.Now.Add(-skewOf(&clock)).UTC() // as the sender's clock reads now
	}
	if n.HasDrainTimeout {
		drain.ExpectedCompletionAt = model.Representable(drain.InitiatedAt.Add(n.DrainTimeout))
	}
	if drain.Incarnation == "" {
		drain.Incarnation = p.Incarnation
	}
	return drain
}

// isPast: a notification that came before, one of a superseded incarnation, or one whose window ended more than one
// timeout before the peer's newest heartbeat was sent.
func (r *Rules) isPast(p *state.Peer, n *model.Shutdown, drain *state.Drain, lives bool, clock model.Clock) bool {
	if superseded(p, n.Incarnation, n.InitiatedAt, lives) || predates(p, n, clock) {
		return true
	}
	// The last notification of a drain may repeat initiated_at, and may come long after the window.
	if open := cmp.Or(p.Drain, p.Undone); n.Finished && open != nil && (open == p.Drain || open.FinishedAt.IsZero()) &&
		open.Incarnation == p.Incarnation && open.InitiatedAt.Equal(n.InitiatedAt) {
		return false
	}
	if live := p.Drain; live != nil && !n.InitiatedAt.IsZero() && live.InitiatedAt.Equal(n.InitiatedAt) &&
		sameProcess(live, drain) {
		return true
	}
	if undone := p.Undone; undone != nil && !n.InitiatedAt.IsZero() && !n.InitiatedAt.After(undone.InitiatedAt) &&
		(n.Incarnation == "" || n.Incarnation == undone.Incarnation) {
		return true
	}
	return !n.HasDrainTimeout && !clock.Newest.IsZero() &&
		clock.Newest.Sub(drain.ExpectedCompletionAt) > r.Timeout(p.Group)
}

func sameProcess(a, b *state.Drain) bool {
	return a.Incarnation == b.Incarnation || a.Incarnation == "" || b.Incarnation == ""
}

// deadline is the window's end in our clock.
func deadline(d *state.Draft, n *model.Shutdown, drain *state.Drain, clock model.Clock) time.Time {
	switch {
	case n.Finished:
		return d.Now
	case n.HasDrainTimeout:
		return d.Now.Add(n.DrainTimeout)
	case !drain.ExpectedCompletionAt.After(drain.InitiatedAt):
		return d.Now
	case clock.Known:
		return drain.ExpectedCompletionAt.Add(skewOf(&clock))
	}
	return drain.ExpectedCompletionAt
}

// latestDeadline is the end of the longest drain that could begin now.
func (r *Rules) latestDeadline(d *state.Draft) time.Time {
	return d.Now.Add(cmp.Or(r.MaxDrain, model.DefaultLimits().MaxDrain)).UTC()
}

// shortenEndlessDrains repairs the records of version e4b7771, which stored any deadline. It leaves alone what some
// value of --max-drain allows, so that a lower setting shortens no drain that was acknowledged.
func (r *Rules) shortenEndlessDrains(d *state.Draft) {
	beyondAnySetting := d.Now.Add(model.MaxDrainSetting + 24*time.Hour)
	for old := range state.WhileRoom(d, d.Peers.DrainingBeyond(beyondAnySetting)) {
		p := *old
		p.Drain = new(*old.Drain)
		p.Drain.Deadline = r.latestDeadline(d)
		r.reviseEpisode(d, &p, nil)
	}
}

// merged folds a notification into the drain that is live: the newest sets window and counts, the most
// urgent intent stays.
func merged(live, drain *state.Drain) *state.Drain {
	newest := *drain
	if drain.InitiatedAt.Before(live.InitiatedAt) {
		newest = *live
	}
	for _, other := range []*state.Drain{live, drain} {
		if other.Intent.Urgency() > newest.Intent.Urgency() {
			newest.Intent = other.Intent
		}
	}
	newest.Unconfirmed = live.Unconfirmed && drain.Unconfirmed
	return &newest
}

// Cancel takes a drain back that is not over.
func (r *Rules) Cancel(d *state.Draft, name string) error {
	old := r.peer(d, name)
	switch {
	case old == nil:
		return model.NotFound("peer", strings.Join(state.Parts(name), "/"))
	case old.Status == model.StatusTerminated:
		return model.ErrPeerTerminated
	case old.Status != model.StatusDraining:
		return model.ErrNotDraining
	}
	p := *old
	p.Undone, p.Drain = p.Drain, nil
	r.comeBack(d, &p, model.EventPeerRecovered)
	return nil
}

// peer is one as it is now: a drain whose time is up is over, though nobody concluded it yet.
func (r *Rules) peer(d *state.Draft, name string) *state.Peer {
	if p := d.Peers.Get(name); p == nil || p.Status != model.StatusDraining {
		return p
	}
	r.endDrain(d, name)
	return d.Peers.Get(name)
}

// expireDrains ends the drains whose time is up.
func (r *Rules) expireDrains(d *state.Draft) {
	for p := range state.WhileRoom(d, d.Peers.DrainExpired(d.Now)) {
		r.endDrain(d, p.Name())
	}
}

// endDrain ends a drain if its time is up, or its process said that nothing is left.
func (r *Rules) endDrain(d *state.Draft, name string) {
	old := d.Peers.Get(name)
	if old.Status != model.StatusDraining || old.Drain.FinishedAt.IsZero() && d.Now.Before(old.Drain.Deadline) {
		return
	}
	p := *old
	p.WorkFinished = !p.Drain.FinishedAt.IsZero()
	r.leave(d, &p, model.StatusTerminated, model.EventPeerTerminated)
}

func busy(hb *model.Heartbeat) bool { return finishing(hb) || len(hb.Subscriptions) > 0 }

func finishing(hb *model.Heartbeat) bool { return hb.InFlightCount > 0 || len(hb.Pending) > 0 }

// idle: the heartbeat says that nothing is left. Only keys that are present count.
func idle(hb *model.Heartbeat) bool { return hb.HasInFlight && hb.HasSubscriptions && !busy(hb) }

// inTransit is how long after "finished" earlier heartbeats may still arrive. Work in a later one is probably that of
// the next process, so new claims wait until the peer rejoins or is silent.
const inTransit = time.Second

// drainOn takes in a heartbeat of a peer that leaves, or left.
func (r *Rules) drainOn(d *state.Draft, old, p *state.Peer, hb *model.Heartbeat, seen *model.Seen) {
	over := p.Status == model.StatusTerminated
	if seen.Newest && idle(hb) && (over || seen.Worked) && p.Drain.FinishedAt.IsZero() {
		drain := *p.Drain
		drain.FinishedAt = d.Now.UTC()
		p.Drain = &drain
	}
	if over && seen.Newest {
		done := p.Drain.FinishedAt
		p.WorkFinished = !done.IsZero() && (!busy(hb) || p.Drain.Final && d.Now.Sub(done) < inTransit)
		p.Overdue = done.IsZero() && (finishing(hb) || !hb.HasInFlight && len(hb.Subscriptions) > 0)
	}
	if begun := begunInDrain(old, p); len(begun) > 0 {
		r.reviseEpisode(d, p, begun)
	} else {
		putChanged(d, old, p)
	}
	r.endDrain(d, p.Name())
}

// begunInDrain lists what a leaving peer reports for the first time: it may have begun a claim just as it was told to
// stop. The next owner must wait for that, too.
func begunInDrain(old, p *state.Peer) []string {
	if !p.Drain.FinishedAt.IsZero() {
		return nil
	}
	room := roomIn(&state.Peer{Drops: p.Drops, Episode: p.Episode}) // what it serves counts too
	return slices.DeleteFunc(without(p.Reported, old.Reported, p.Serves),
		func(sub string) bool { return !room.take(sub) })
}

// putChanged writes a record that says more than that its peer was heard again.
func putChanged(d *state.Draft, old, p *state.Peer) {
	before := *old
	before.LastSeen = p.LastSeen
	if !reflect.DeepEqual(&before, p) {
		d.PutPeer(p)
	}
}

// isAnother: a heartbeat is of another process than the one that said that it leaves.
func isAnother(drain *state.Drain, hb *model.Heartbeat) bool {
	return hb.Incarnation != "" && hb.Incarnation != drain.Incarnation
}

// rejoins reports whether a heartbeat ends a drain: another process sends it, there is work again a while after the
// drain finished, or the process has outlived its announcement. An incarnation may span restarts, as a pod's UID does.
func (r *Rules) rejoins(d *state.Draft, p *state.Peer, hb *model.Heartbeat, seen *model.Seen) bool {
	if isAnother(p.Drain, hb) {
		return true
	}
	if p.Status != model.StatusTerminated {
		return false
	}
	third := r.Timeout(p.Group) / 3
	if !busy(hb) { // a spare worker has no work to show, and gets none before it rejoins
		return p.Drain.Final && d.Now.Sub(p.Drain.FinishedAt) >= r.Timeout(p.Group) ||
			p.Drain.Unconfirmed && len(p.Serves) == 0 && d.Now.Sub(p.Drain.Deadline) >= third
	}
	if done := p.Drain.FinishedAt; !done.IsZero() { // its last heartbeats may be under way for a while
		return d.Now.Sub(done) >= third
	}
	if p.Drain.Unconfirmed && len(hb.Subscriptions) > 0 && len(hb.Pending) == 0 {
		return d.Now.Sub(p.Since) >= third
	}
	if finishing(hb) || seen.IdleSince.IsZero() {
		return false
	}
	return d.Now.Sub(seen.IdleSince) >= third && (seen.BusyAt.IsZero() || d.Now.Sub(seen.BusyAt) >= third)
}
