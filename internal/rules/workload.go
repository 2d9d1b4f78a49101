package rules

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A few bytes of ranges stand for many records, so workloads and offers are bounded by their names.
const maxNamesInGroup, maxNames, maxWorkloads = 100_000, 500_000, 10_000

func roomForNames(d *state.Draft, group string, more int) error {
	if more > 0 && (d.ListedNames(group)+more > maxNamesInGroup || d.ListedNames("")+more > maxNames) {
		return fmt.Errorf("%w: workloads and different can_serve lists may have %d names in a group, and %d in all",
			model.ErrLimit, maxNamesInGroup, maxNames)
	}
	return nil
}

// Declare replaces a group's workload. Declaring the same again changes nothing.
func (*Rules) Declare(d *state.Draft, w *model.Workload) error {
	old := d.Workloads.Get(w.Group)
	switch {
	case old != nil && reflect.DeepEqual(&old.Workload, w):
		return nil
	case old == nil && d.Workloads.Len() >= maxWorkloads:
		return fmt.Errorf("%w: there are %d workloads", model.ErrLimit, maxWorkloads)
	}
	more := ranges.Count(w.Subscriptions) - ranges.Count(d.Workloads.Of(w.Group).Subscriptions)
	if err := roomForNames(d, w.Group, more); err != nil {
		return err
	}
	d.PutWorkload(w.Group, &state.Workload{Workload: *w, UpdatedAt: d.Now.UTC()})
	return nil
}

// Undeclare removes a group's workload. What workers offer goes on, with the default settings.
func (*Rules) Undeclare(d *state.Draft, group string) error {
	if d.Workloads.Get(group) == nil {
		return model.NotFound("workload", group)
	}
	d.PutWorkload(group, nil)
	return nil
}

// editPlacement changes the record of a subscription that should run.
func editPlacement(d *state.Draft, k model.SubscriptionKey, change func(*state.Placement) error) error {
	old := placementOf(d, k.Group, k.Subscription)
	if old == nil {
		return model.NotFound("declared or offered subscription", k.Group+"/"+k.Subscription)
	}
	x := *old
	if err := change(&x); err != nil {
		return err
	}
	d.PutPlacement(x.Name(), &x)
	return nil
}

// Pause has the owner stop a subscription, and turns its alarm off. A zero until is no end.
func (*Rules) Pause(d *state.Draft, k model.SubscriptionKey, reason string, until time.Time) error {
	return editPlacement(d, k, func(x *state.Placement) error {
		since := d.Now.UTC()
		if x.Pause != nil {
			since = x.Pause.Since
		}
		x.Pause = &state.Pause{Reason: reason, Since: since, Until: until.UTC()}
		d.Emit(model.EventSubscriptionPaused, model.EventData{
			Group: k.Group, Subscriptions: []string{k.Subscription}, Reason: reason, Deadline: optional(until),
		})
		return nil
	})
}

// Resume ends a pause, a rest, and the wait after a failure.
func (*Rules) Resume(d *state.Draft, k model.SubscriptionKey) error {
	return editPlacement(d, k, func(x *state.Placement) error {
		if x.Pause != nil || x.Resting {
			d.Emit(model.EventSubscriptionResumed, model.EventData{
				Group: k.Group, Subscriptions: []string{k.Subscription}, Reason: "operator",
			})
		}
		x.Pause, x.Resting, x.Rests, x.Losses = nil, false, 0, nil
		x.Failures, x.FailedOn, x.Failure = 0, "", ""
		x.NotBefore, x.Returns = time.Time{}, false
		return nil
	})
}

// maxAbandoned bounds the record. An older process that still hangs then counts as running the subscription again.
const maxAbandoned = 10

// ForceHandover frees a subscription whose owner does not stop. The fencing token then has to protect the data.
func (*Rules) ForceHandover(d *state.Draft, k model.SubscriptionKey) error {
	return editPlacement(d, k, func(x *state.Placement) error {
		if x.Phase != model.PhaseStopping {
			return fmt.Errorf("%w, but %s. Pause it, or drain its owner", model.ErrNotStopping, x.Phase)
		}
		earlier := x.Abandoned[max(0, len(x.Abandoned)-maxAbandoned+1):]
		x.Abandoned, x.StoppedBy = append(slices.Clone(earlier), x.Owner), time.Time{}
		x.Phase, x.Since, x.Owner = model.PhaseFree, d.Now.UTC(), state.Process{}
		return nil
	})
}

// workerOf is what a heartbeat says for placement; nil without can_serve.
func (r *Rules) workerOf(hb *model.Heartbeat) *state.Worker {
	if hb.CanServe == nil {
		return nil
	}
	w := &state.Worker{
		Offer: state.OfferID(hb.CanServe), Capacity: r.maxServed(), Cannot: hb.Cannot, Follows: uint64(hb.Follows),
	}
	if hb.Capacity > 0 {
		w.Capacity = int(min(hb.Capacity, int64(w.Capacity)))
	}
	return w
}

// maxServed is what one heartbeat can report.
func (r *Rules) maxServed() int {
	if r.MaxSubscriptions > 0 {
		return r.MaxSubscriptions
	}
	return model.DefaultLimits().Subscriptions
}

// OfferKnown is Known for the keys of placement. A newer revision is news only if it confirms a start or a stop,
// or proves a restore.
func (r *Rules) OfferKnown(s *state.State, p *state.Peer, hb *model.Heartbeat) bool {
	w := r.workerOf(hb)
	if w == nil || !w.Same(p.Worker) {
		return w == p.Worker
	}
	if _, revealed := revealedRestore(s, hb); revealed {
		return false
	}
	return (p.Gone() || s.Offers.Get(state.Name(p.Group, w.Offer)) != nil) &&
		!s.Placements.Confirms(p.Group, p.ID, p.Worker.Follows, w.Follows)
}

// newOffer is the record that a heartbeat's can_serve needs; nil if there is one already.
func newOffer(d *state.Draft, hb *model.Heartbeat) (*state.Offer, error) {
	if hb.CanServe == nil {
		return nil, nil
	}
	o := &state.Offer{Group: hb.Group, ID: state.OfferID(hb.CanServe), CanServe: hb.CanServe}
	if d.Offers.Get(state.Name(o.Group, o.ID)) != nil {
		return nil, nil
	}
	return o, roomForNames(d, o.Group, ranges.Count(o.CanServe))
}

// Serve is the whole list of a process. It is nil if placement is off, and while the rules have yet to look at what
// the process runs already: a list without that would stop it. It is also nil while they have yet to replace a token.
func (r *Rules) Serve(s *state.State, now time.Time, who model.PeerKey, incarnation string) *model.ServeList {
	w, p := s.Workloads.Of(who.Group), s.Peers.Get(state.Name(who.Group, who.InstanceID))
	if w.WatchOnly || p == nil {
		return nil
	}
	list := &model.ServeList{Revision: s.NewestEntry(), StopWhenCutOff: w.StopWhenCutOff}
	if !p.Placed() || p.Incarnation != incarnation {
		return list
	}
	unowned := state.Set(p.Reported)
	for _, x := range s.Placements.OwnedBy(p.Group, p.ID) {
		if x.Owner != p.Process() {
			continue
		}
		reported := unowned[x.Subscription]
		delete(unowned, x.Subscription)
		if needsNewToken(s, x, p, reported) {
			return nil
		}
		list.Changed = max(list.Changed, x.Listed)
		if x.Phase != model.PhaseStopping {
			list.Grants = append(list.Grants, model.Grant{Subscription: x.Subscription, Token: x.Token})
		}
	}
	for sub := range unowned {
		if r.willAdopt(s, now, p, sub) {
			return nil
		}
	}
	return list
}

func (r *Rules) willAdopt(s *state.State, now time.Time, p *state.Peer, sub string) bool {
	x := s.Placements.Get(state.Name(p.Group, sub))
	if x == nil {
		return s.Offers.Has(p.Group, p.Worker.Offer, sub)
	}
	return !x.Owned() && r.adopter(s, now, x, runnersOf(s, x)) == p
}

// claimObstacle refuses a claim on a subscription that placement has plans for.
func claimObstacle(s *state.State, k model.SubscriptionKey) error {
	x := s.Placements.Get(state.Name(k.Group, k.Subscription))
	switch {
	case x == nil:
		return nil
	case x.Pause != nil || x.Resting:
		return &model.ClaimRefusedError{Reason: model.ErrHeld, RetryAfter: 30 * time.Second}
	case x.Next != "":
		return &model.ClaimRefusedError{Reason: model.ErrClaimHeld, Holder: x.Next}
	}
	if p := s.Peers.Get(state.Name(k.Group, x.Owner.ID)); x.Owned() && p != nil && !p.Gone() {
		return &model.ClaimRefusedError{Reason: model.ErrClaimHeld, Holder: p.ID}
	}
	return nil
}

// withdrawal is how the orphans of a subscription end that should not run; "" for any other.
func withdrawal(d *state.Draft, group, sub string) model.Resolution {
	switch x := d.Placements.Get(state.Name(group, sub)); {
	case x == nil || x.Owned():
	case x.Pause != nil:
		return model.ResolvedPaused
	case x.Retired:
		return model.ResolvedRetired
	}
	return ""
}

// withdraw resolves the orphans of a peer whose subscriptions are paused or retired.
func withdraw(d *state.Draft, p *state.Peer, dirty func(string) bool) (changed bool) {
	if p.Episode == nil || d.Placements.In(p.Group, "") == 0 {
		return false
	}
	for _, how := range []model.Resolution{model.ResolvedPaused, model.ResolvedRetired} {
		changed = resolve(d, p, how, "", func(o *state.Orphan) bool {
			return dirty(o.Subscription) && withdrawal(d, p.Group, o.Subscription) == how
		}) || changed
	}
	return changed
}
