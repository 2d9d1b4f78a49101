package peers

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A stall ends when a report no longer shows it, because the position has advanced or the backlog is gone. A restart
// alone does not end it. So a stall outlives its run until the next run advances or stalls too, or until the
// subscription is paused, removed or unserved.

// StandsStill reports whether a subscription has a backlog, and has not advanced from the given position.
func StandsStill(w model.Work, position int64) bool {
	return w.HasPosition && w.Position == position && w.BehindSeconds > 0
}

// StallLasts reports whether a subscription's newest report shows that it is still stalled.
func StallLasts(s *state.Stall, w model.Work) bool {
	if s.Reports != 0 {
		return w.Reports == s.Reports
	}
	return StandsStill(w, s.Position)
}

// EarlierStallLasts is like StallLasts, for a stall that began in an earlier run. young is true until the current run
// has had time to report a position.
func EarlierStallLasts(s *state.Stall, w model.Work, young bool) bool {
	if s.Postponed {
		return true
	}
	if s.Reports != 0 {
		return w.Reports == model.NoReport || StallLasts(s, w)
	}
	// A position that counts messages restarts at 0.
	return !w.HasPosition && young || StallLasts(s, w) || StandsStill(w, 0)
}

func isRunExpected(x *state.Placement) bool {
	return x != nil && !x.Retired && x.Pause == nil && !x.IsUnserved()
}

// EndLingeringStall ends a stall from an earlier run if no further run is expected, because then nothing else would end
// it.
func EndLingeringStall(d *state.Draft, group, sub string) {
	if d.Stalls.Len() == 0 {
		return
	}
	if s := d.Stalls.FromEndedRun(group, sub); s != nil && !isRunExpected(d.Placements.Get(state.Name(group, sub))) {
		EndStall(d, s)
	}
}

func mayStall(p *state.Peer, sub string) bool {
	return p != nil && (!p.Gone() || p.Leaving()) && slices.Contains(p.Reported, sub)
}

// MarkStalled records that a subscription has not advanced or reported for too long.
func MarkStalled(d *state.Draft, s *state.Stall) {
	if d.Stalls.Get(s.Name()) != nil || d.Stalls.OfWork(s.Group, s.Subscription) != nil ||
		!mayStall(d.Peers.Get(state.Name(s.Group, s.InstanceID)), s.Subscription) {
		return
	}
	if x := d.Placements.Get(state.Name(s.Group, s.Subscription)); x != nil && x.Pause != nil {
		return // a watched worker keeps running a paused subscription, which needs no alarm
	}
	if earlier := d.Stalls.FromEndedRun(s.Group, s.Subscription); earlier != nil {
		EndStall(d, earlier)
		s.Since = earlier.Since
	}
	beginStall(d, s)
}

// MarkPostponed records a stall for a step that has failed, and whose next attempt is far in the future.
func MarkPostponed(d *state.Draft, x *state.Placement, failedAt time.Time) {
	if isRunExpected(x) && !d.Stalls.Any(x.Group, x.Subscription) {
		beginStall(d, &state.Stall{
			Group: x.Group, InstanceID: x.Last, Subscription: x.Subscription, Since: failedAt, RunEnded: true,
			Postponed: true,
		})
	}
}

func beginStall(d *state.Draft, s *state.Stall) {
	s.NoticedAt = d.Now.UTC()
	d.PutStall(s.Name(), s)
}

// StallsBySubscription returns the names of a group's stalls, by their subscription.
func StallsBySubscription(d *state.Draft, group string) map[string][]string {
	names := map[string][]string{}
	for name, s := range d.Stalls.All(group) {
		names[s.Subscription] = append(names[s.Subscription], name)
	}
	return names
}

// EndStalls ends the named stalls. It returns the names that did not fit into the current ledger entry.
func EndStalls(d *state.Draft, names []string) (rest []string) {
	for i, name := range names {
		if d.Full() {
			return names[i:]
		}
		if s := d.Stalls.Get(name); s != nil {
			EndStall(d, s)
		}
	}
	return nil
}

// EndStall deletes a stall that ends now.
func EndStall(d *state.Draft, s *state.Stall) { EndStallAt(d, s, d.Now) }

// EndStallAt deletes a stall that is known to have ended at a time.
func EndStallAt(d *state.Draft, s *state.Stall, at time.Time) {
	d.PutStall(s.Name(), nil)
	if !d.Stalls.Any(s.Group, s.Subscription) {
		incidents.EndStop(d, s.Group, s.Subscription, at)
	}
	if step := d.Checkpoints.LookUp(s.Group, s.Subscription).Step(); step != nil && step.Errors > 0 && !s.Postponed {
		d.EnqueuePlacement(state.Name(s.Group, s.Subscription)) // a hang may have ended in a postponed retry
	}
}

// leftAt returns when a peer has stopped the run of a stall. A successor may have been at work since then.
func leftAt(d *state.Draft, p *state.Peer) time.Time {
	if p != nil && p.TimedOut() {
		return cmp.Or(p.LastSeen, d.Now)
	}
	return d.Now
}

// UpdateStalls handles the stalls of the subscriptions that a peer no longer runs. A stall is kept for the next run if
// one is expected, and ends otherwise. p is nil if the peer was removed.
func UpdateStalls(d *state.Draft, name string, p *state.Peer) {
	var left []*state.Stall
	for _, s := range d.Stalls.All(name) {
		if !s.RunEnded && s.Reason == "" && !mayStall(p, s.Subscription) {
			left = append(left, s)
		}
	}
	for _, s := range left {
		if d.Full() {
			d.EnqueuePeer(name, nil) // continue in the next entry
			return
		}
		x := d.Placements.Get(state.Name(s.Group, s.Subscription))
		if !isRunExpected(x) || d.Stalls.FromEndedRun(s.Group, s.Subscription) != nil {
			EndStallAt(d, s, leftAt(d, p))
			continue
		}
		lingering := *s
		lingering.RunEnded = true
		d.PutStall(s.Name(), &lingering)
	}
}
