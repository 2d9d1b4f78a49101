package placement

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Placement waits for more workers after the first one joins, so that the first does not get every subscription. The
// wait ends gatherFor after the latest worker joined, and at most gatherAtMost after the first. After a crash of the
// whole group, the number of workers is known, and the wait also ends when so many are back.
const (
	gatherFor    = 3 * time.Second
	gatherAtMost = 10 * time.Second
)

// reconcileFleets updates each group's Fleet record after workers have joined or left, or after its wait has
// ended. It also deletes unused can_serve lists. It returns false if the ledger entry is full.
func (r Rules) reconcileFleets(d *state.Draft) (done bool) {
	for !d.Full() {
		c, found := d.PopFleetChange()
		if !found {
			break
		}
		applyFleetChangeToRollout(d, c)
		r.changeFleet(d, c)
	}
	for f := range state.WhileRoom(d, d.Fleets.Due(d.Now)) {
		putFleet(d, *f)
	}
	if d.Full() {
		return false
	}
	for o := range d.UnusedOffers() {
		d.ForgetOffer(o)
		if d.Full() {
			return false
		}
	}
	return true
}

func (r Rules) changeFleet(d *state.Draft, c state.FleetChange) {
	if d.Peers.Workers(c.Group) == 0 {
		d.PutFleet(c.Group, nil)
		return
	}
	now := d.Now.UTC()
	old := d.Fleets.Get(c.Group)
	f := *cmp.Or(old, &state.Fleet{Group: c.Group, GatheringSince: now})
	if old == nil {
		// A group that has crashed need not wait for more workers than it had.
		f.Expected = r.sizeBeforeCrash(d, c.Group)
		r.doubtLifelines(d, c)
	}
	if d.Peers.HasMixedVersions(c.Group) {
		f.MixedSince = cmp.Or(f.MixedSince, now)
	} else {
		f.MixedSince = time.Time{}
	}
	if d.Terms.FollowsRestore() {
		r.awaitUnknownWorkers(d, &f, d.Terms.BeganAt())
	}
	if c.Before == nil && c.After == nil && old != nil && f == *old {
		d.EnqueueGroup(c.Group)
		return
	}
	f.ChangedAt = now
	f.Relaxed = false
	if c.BecameAvailable() {
		if f.GatheringSince.IsZero() && (f.JoinsSince.IsZero() || now.Sub(f.JoinedAt) >= choice.SettleTime) {
			f.JoinsSince = now
		}
		f.JoinedAt = now
	}
	if c.Drained() {
		f.DrainedAt = now
	}
	if c.Joined() {
		f.NewestVersion = c.After.Version()
		for x := range d.Placements.BackingOff(c.Group) {
			d.EnqueuePlacement(x.Name())
		}
	}
	if !f.GatheringSince.IsZero() && c.Joined() && isForgotten(c.After) {
		r.awaitUnknownWorkers(d, &f, f.GatheringSince)
	}
	putFleet(d, f)
}

// sizeBeforeCrash returns how many workers a group had shortly before it lost its last one, or 0 unless that one has
// just crashed.
func (r Rules) sizeBeforeCrash(d *state.Draft, group string) int {
	var last *state.Peer
	for _, p := range d.Peers.All(group) {
		if last == nil || leftAt(p).After(leftAt(last)) {
			last = p
		}
	}
	if last.Drain != nil || d.Now.Sub(leftAt(last)) >= r.Timeout(d, group) {
		return 0
	}
	var joins, leaves []time.Time
	for _, p := range d.Peers.All(group) {
		left := leftAt(p)
		if !p.Gone() && p.FirstSeen.Before(leftAt(last)) { // it is the first worker to return after a network outage
			left = leftAt(last)
		}
		if p.Placement != nil && leftAt(last).Sub(left) < r.Timeout(d, group) {
			joins = append(joins, p.FirstSeen)
			leaves = append(leaves, left)
		}
	}
	return maxAtOnce(joins, leaves)
}

// leftAt returns when a peer left. If its id is back, that is known only after a crash, and otherwise zero.
func leftAt(p *state.Peer) time.Time {
	if p.Gone() {
		return p.Since
	}
	return p.DisconnectedAt
}

// maxAtOnce returns the highest number of workers that ran at the same time. So a worker and its replacement under a
// new id count as one.
func maxAtOnce(joins, leaves []time.Time) (limit int) {
	slices.SortFunc(joins, time.Time.Compare)
	slices.SortFunc(leaves, time.Time.Compare)
	for i, at := range joins {
		left, _ := slices.BinarySearchFunc(leaves, at, time.Time.Compare)
		limit = max(limit, i+1-left)
	}
	return limit
}

// awaitUnknownWorkers postpones the placement of subscriptions that no worker has reported, until every worker that was
// running at the given time has either sent a heartbeat or timed out.
func (r Rules) awaitUnknownWorkers(d *state.Draft, f *state.Fleet, since time.Time) {
	if until := since.Add(r.silenceBeforeStop(d, f.Group)).UTC(); d.Now.Before(until) {
		f.GatherUntil = model.Later(f.GatherUntil, until)
	}
}

// isForgotten reports whether a worker is new to this store, but has already acknowledged a subscription list. That
// means that the store was emptied or restored. The group's other workers may then be running subscriptions of which
// the store has no record.
func isForgotten(joined *state.Peer) bool {
	return joined.Placement.SeenRevision > 0 && joined.FirstSeen.Equal(joined.Since)
}

// putFleet stores a group's Fleet record, and schedules its next check. A new group first waits for more workers to
// join. Once that wait is over, putFleet queues the group's subscriptions for placement.
func putFleet(d *state.Draft, f state.Fleet) {
	if !d.Now.Before(f.GatherUntil) {
		f.GatherUntil = time.Time{}
	}
	f.Due = f.GatherUntil
	if !f.GatheringSince.IsZero() {
		end := model.Earlier(f.ChangedAt.Add(gatherFor), f.GatheringSince.Add(gatherAtMost))
		complete := f.Expected > 0 && d.Peers.Workers(f.Group) >= f.Expected
		// Wait for more workers, so that the first does not get all the work.
		if d.Now.Before(end) && !complete {
			f.Due = end
		} else {
			f.GatheringSince = time.Time{}
			f.Expected = 0
			for x := range d.Placements.Waiting(f.Group) {
				d.EnqueuePlacement(x.Name())
			}
		}
	}
	d.PutFleet(f.Group, &f)
}
