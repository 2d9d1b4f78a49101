package rules

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// A subscription rests when it has lost restAfter owners within restWindow. Rests double from a minute, and after
	// maxRests of them it waits for an operator.
	restAfter, restWindow, maxRests = 3, 10 * time.Minute, 5
	// The wait after a failure doubles from a second. A subscription that ran for steadyAfter begins again.
	maxRetryWait, steadyAfter = 5 * time.Minute, time.Minute
	// cutOffMargin is added to the timeout after which a worker stops by itself.
	cutOffMargin = 2 * time.Second
)

// ownership is one look at one subscription. It changes a copy of the record.
type ownership struct {
	*state.Placement

	r        *Rules
	d        *state.Draft
	workload model.Workload
	wanted   bool
}

// placementOf is the record of a subscription, which may not be stored yet; nil if it should not run.
func placementOf(d *state.Draft, group, sub string) *state.Placement {
	if x := d.Placements.Get(state.Name(group, sub)); x != nil || !d.Wanted(group, sub) {
		return x
	}
	return &state.Placement{Group: group, Subscription: sub, Phase: model.PhaseFree, Since: d.Now.UTC()}
}

// reconcilePlacement moves a subscription on by at most one phase. A record that changed is marked dirty again.
func (r *Rules) reconcilePlacement(d *state.Draft, name string, events *batch) {
	key := state.Parts(name)
	old := placementOf(d, key[0], key[1])
	if old == nil {
		return
	}
	o := ownership{new(*old), r, d, d.Workloads.Of(key[0]), d.Wanted(key[0], key[1])}
	o.Waiting, o.Retired, o.Due = false, false, time.Time{}
	o.endWaits(events)
	switch {
	case o.Owned():
		o.checkOwner()
	case o.Pause != nil:
		o.Next = ""
		d.MarkOrphans(o.Group, o.Subscription)
	case o.wanted || o.Crashed && unresolved(d, o.key()) != nil:
		o.place()
	default:
		// Workers that claim may want what placed workers leave behind, so its orphans stay for them.
		o.Next, o.Retired = "", !o.Crashed && d.Peers.Choosers(o.Group) == 0 && d.MarkOrphans(o.Group, o.Subscription)
		if o.endAlarm(events, "retired"); !o.Retired {
			d.PutPlacement(name, nil)
			return
		}
	}
	o.watch(events)
	if !reflect.DeepEqual(o.Placement, d.Placements.Get(name)) {
		d.PutPlacement(name, o.Placement)
	}
}

func (o *ownership) key() model.SubscriptionKey {
	return model.SubscriptionKey{Group: o.Group, Subscription: o.Subscription}
}

// before reports whether a deadline is still to come, and then has the record looked at again.
func (o *ownership) before(deadline time.Time) bool {
	future := o.d.Now.Before(deadline)
	if future && (o.Due.IsZero() || deadline.Before(o.Due)) {
		o.Due = deadline.UTC()
	}
	return future
}

func (o *ownership) endWaits(events *batch) {
	if o.Pause != nil && !o.Pause.Until.IsZero() && !o.before(o.Pause.Until) {
		o.Pause = nil
		events.add(o.Placement, model.EventSubscriptionResumed, "expired")
	}
	if o.Resting && slices.ContainsFunc(o.Losses, o.returned) { // the owner was cut off, and did not crash
		o.Resting, o.Rests, o.NotBefore, o.Losses = false, o.Rests-1, time.Time{}, o.recentLosses()
	}
	if !o.NotBefore.IsZero() && !o.before(o.NotBefore) {
		o.NotBefore, o.Returns, o.Resting = time.Time{}, false, false
	}
}

func (o *ownership) peer(id string) *state.Peer { return o.d.Peers.Get(state.Name(o.Group, id)) }

func (o *ownership) checkOwner() {
	p := o.peer(o.Owner.ID)
	switch {
	case o.workload.WatchOnly:
		o.free(false)
		return
	case !p.Placed() || p.Process() != o.Owner:
		o.loseOwner(p)
		return
	}
	informed, reported := p.Worker.Follows >= o.Listed, slices.Contains(p.Reported, o.Subscription)
	reason, refuses := p.Worker.Cannot[o.Subscription]
	switch o.StoppedBy = (time.Time{}); {
	case o.Phase == model.PhaseStopping:
		// Lacking it is not enough: a worker with an older list may be about to start it.
		if informed && !p.Runs(o.Subscription) {
			o.free(p.Gone())
		}
	case refuses && informed:
		o.fail(reason)
	case o.Pause != nil, o.unfit(p), p.Gone() && o.Phase == model.PhaseServing && !reported:
		o.revoke("")
	case needsNewToken(&o.d.State, o.Placement, p, reported):
		o.replaceToken(p)
	case p.Gone() && o.handOver():
	case o.Phase == model.PhaseStarting && informed && reported:
		o.enter(model.PhaseServing)
	case o.Phase == model.PhaseStarting && !o.before(o.Since.Add(o.workload.StartWithin)):
		o.fail("the start took longer than start_within")
	case o.Phase == model.PhaseServing && !reported:
		o.enter(model.PhaseStarting)
	case o.Phase == model.PhaseServing && (o.Rests > 0 || o.FailedOn != "") && !o.before(o.Since.Add(restWindow)):
		o.Rests, o.Failures, o.FailedOn, o.Failure = 0, 0, "", ""
	}
}

// unfit reports whether the owner no longer offers the subscription, has too many, or a worker that chooses its own
// work serves it by right.
func (o *ownership) unfit(p *state.Peer) bool {
	offers := &o.d.Offers
	if !p.Gone() && offers.Get(state.Name(o.Group, p.Worker.Offer)) != nil &&
		!offers.Has(o.Group, p.Worker.Offer, o.Subscription) {
		return true
	}
	return o.d.Placements.Load(o.Group, p.ID) > p.Worker.Capacity ||
		o.d.Peers.Choosers(o.Group) > 0 && slices.ContainsFunc(runnersOf(&o.d.State, o.Placement),
			func(by *state.Peer) bool {
				return by.Worker == nil && serves(by, o.Subscription) && by.Yields[o.Subscription] == 0
			})
}

// handOver takes a subscription from a leaving owner, unless no worker could take it.
func (o *ownership) handOver() bool {
	if o.workload.ReturnWithin > 0 || !o.wanted || o.d.Claims.Get(o.Name()).Active() {
		o.revoke("")
	} else if to := o.r.pick(o.d, o.Placement); to != nil {
		o.revoke(to.ID)
	} else {
		o.Waiting = true
	}
	return !o.Waiting
}

// loseOwner is for an owner that finished, turned stale, or was replaced or removed. p is the record under its id.
func (o *ownership) loseOwner(p *state.Peer) {
	same := p != nil && p.Process() == o.Owner
	var drain *state.Drain
	if p != nil {
		drain = cmp.Or(p.Drain, p.Undone)
	}
	drained := drain != nil && drain.Incarnation == o.Owner.Incarnation && (!same || p.Gone() && p.Drain != nil)
	optedOut := same && !p.Gone()
	if o.StoppedBy.IsZero() {
		if o.Crashed = !drained && !optedOut; o.Crashed && p != nil && o.Phase != model.PhaseStopping {
			o.countLoss(p)
		}
		if o.workload.StopWhenCutOff && !optedOut && (!drained || drain.FinishedAt.IsZero()) {
			wait := cutOffMargin
			if !same { // else its timeout has passed already
				wait += o.r.Timeout(o.Group)
			}
			o.revoke("")
			o.StoppedBy = o.d.Now.Add(wait).UTC()
		}
	}
	if !o.before(o.StoppedBy) {
		o.free(!optedOut)
	}
}

func (o *ownership) countLoss(p *state.Peer) {
	// A worker that died unnoticed before it got the subscription says nothing about the subscription.
	if o.Phase == model.PhaseStarting && p.LastSeen.Before(o.Since.Add(-o.r.Timeout(o.Group)/2)) {
		return
	}
	o.Losses = append(o.recentLosses(), state.OwnerLoss{Process: o.Owner, At: o.d.Now.UTC(), Version: p.Version()})
	o.Losses = o.Losses[max(0, len(o.Losses)-restAfter):]
	if o.Rests == 0 && len(o.Losses) < restAfter {
		return
	}
	o.Resting, o.NotBefore = true, time.Time{}
	if o.Rests < maxRests {
		o.NotBefore = o.d.Now.Add(time.Minute << o.Rests).UTC()
	}
	o.Rests++
}

func (o *ownership) returned(l state.OwnerLoss) bool {
	p := o.peer(l.ID)
	return p.Placed() && p.Process() == l.Process
}

func (o *ownership) recentLosses() (recent []state.OwnerLoss) {
	for _, l := range o.Losses {
		if o.d.Now.Sub(l.At) <= restWindow && !o.returned(l) {
			recent = append(recent, l)
		}
	}
	return recent
}

func (o *ownership) enter(phase model.Phase) { o.Phase, o.Since = phase, o.d.Now.UTC() }

func (o *ownership) revoke(next string) {
	o.enter(model.PhaseStopping)
	o.Listed, o.Next = o.d.Number, next
}

// fail revokes the subscription: a start that is late may still succeed, so it is not free yet.
func (o *ownership) fail(reason string) {
	if o.Phase == model.PhaseServing && o.d.Now.Sub(o.Since) >= steadyAfter {
		o.Failures = 0
	}
	o.NotBefore = o.d.Now.Add(min(time.Second<<min(o.Failures, 10), maxRetryWait)).UTC()
	o.Failures, o.FailedOn, o.Failure = o.Failures+1, o.Owner.ID, reason
	o.revoke("")
}

func (o *ownership) free(ownerLeft bool) {
	if ownerLeft && o.workload.ReturnWithin > 0 && !o.Resting && o.NotBefore.IsZero() {
		o.NotBefore, o.Returns = o.d.Now.Add(o.workload.ReturnWithin).UTC(), true
	}
	o.enter(model.PhaseFree)
	o.Owner, o.StoppedBy = state.Process{}, time.Time{}
}

func (o *ownership) grant(to *state.Peer) {
	o.enter(model.PhaseStarting)
	o.Owner, o.Last, o.Listed, o.Token = to.Process(), to.ID, o.d.Number, o.d.Number
	if c := o.d.Claims.Get(o.Name()); c != nil {
		o.Token = max(o.Token, c.Token+1)
	}
	o.Abandoned = slices.DeleteFunc(slices.Clone(o.Abandoned), func(a state.Process) bool { return a == o.Owner })
	o.NotBefore, o.Returns, o.Next, o.Crashed, o.Losses = time.Time{}, false, "", false, o.recentLosses()
}

// runnersOf lists enough of the peers that run a subscription to tell none, one and several apart.
func runnersOf(s *state.State, x *state.Placement) []*state.Peer {
	return slices.DeleteFunc(s.Peers.Runners(x.Group, x.Subscription, 3+len(x.Abandoned)),
		func(p *state.Peer) bool { return slices.Contains(x.Abandoned, p.Process()) })
}

// adopter is the worker that runs a free subscription already and may keep it; nil for none.
func (r *Rules) adopter(s *state.State, now time.Time, x *state.Placement, runners []*state.Peer) *state.Peer {
	if len(runners) != 1 || x.Pause != nil || x.Resting || s.Claims.Get(x.Name()).Active() ||
		now.Before(x.NotBefore) && !x.Returns || !r.fits(s, runners[0], x) {
		return nil
	}
	return runners[0]
}

// place finds an owner for a free subscription.
func (o *ownership) place() {
	s, next := &o.d.State, o.Next
	runners := runnersOf(s, o.Placement)
	var to *state.Peer
	switch {
	case o.workload.WatchOnly:
	case len(runners) > 0:
		to = o.r.adopter(s, o.d.Now, o.Placement, runners)
		o.Waiting = runners[0].Worker != nil
	case o.Returns:
		if o.Waiting = true; o.r.fits(s, o.peer(o.Last), o.Placement) {
			to = o.peer(o.Last)
		}
	case o.Resting, !o.NotBefore.IsZero(), s.Claims.Get(o.Name()).Active():
	case o.r.Awaited(s, o.d.Now, o.Group, o.Subscription) != nil:
		o.before(o.d.Now.Truncate(5 * time.Second).Add(5 * time.Second))
	case o.r.fits(s, o.peer(next), o.Placement):
		to = o.peer(next) // choosing again would let balance and the preferred version undo one another
	default:
		to, o.Waiting = o.r.pick(o.d, o.Placement), o.d.Offers.Any(o.Group, o.Subscription)
	}
	if o.Next = ""; to != nil {
		o.grant(to)
		o.Waiting = false
	}
}
