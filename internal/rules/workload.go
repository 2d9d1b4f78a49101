package rules

import (
	"cmp"
	"fmt"
	"reflect"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A short range such as "s-{0..9999}" creates many records, so these limits count the expanded names.
const (
	maxNamesInGroup = 100_000
	maxNames        = 500_000
	maxWorkloads    = 10_000
)

func roomForNames(d *state.Draft, group string, more int) error {
	if more > 0 && (d.ListedNames(group)+more > maxNamesInGroup || d.ListedNames("")+more > maxNames) {
		return fmt.Errorf("%w: workloads, members and different can_serve lists may have %d names in a group, and %d in all",
			model.ErrLimit, maxNamesInGroup, maxNames)
	}
	return nil
}

// roomToDeclare also asks for memory. A worker's can_serve list needs no such check: a refusal would turn it stale.
func (r *Rules) roomToDeclare(d *state.Draft, group string, more int) error {
	if more <= 0 {
		return nil
	}
	return cmp.Or(roomForNames(d, group, more), r.CheckMemory())
}

// Declare replaces a group's workload. Declaring the same workload again changes nothing.
func (r *Rules) Declare(d *state.Draft, w *model.Workload) error {
	old := d.Workloads.Get(w.Group)
	switch {
	case old != nil && reflect.DeepEqual(&old.Workload, w):
		return nil
	case old == nil && d.Workloads.Len() >= maxWorkloads:
		return fmt.Errorf("%w: there are %d workloads", model.ErrLimit, maxWorkloads)
	}
	more := ranges.Count(w.Subscriptions) - ranges.Count(d.Workloads.Of(w.Group).Subscriptions)
	if err := r.roomToDeclare(d, w.Group, more); err != nil {
		return err
	}
	d.PutWorkload(w.Group, &state.Workload{Workload: *w, UpdatedAt: d.Now.UTC()})
	return nil
}

// Undeclare removes a group's workload. Subscriptions that workers offer keep running, with the default settings.
func Undeclare(d *state.Draft, group string) error {
	if d.Workloads.Get(group) == nil {
		return model.NotFound("workload", group)
	}
	d.PutWorkload(group, nil)
	return nil
}

// claimObstacle returns an error if a claim would interfere with the service's own placement. A subscription cannot be
// claimed while it is paused, is on hold after crashes, has a healthy owner, or is being handed over.
func claimObstacle(s *state.State, k model.SubscriptionKey) error {
	x := s.Placements.Get(state.Name(k.Group, k.Subscription))
	switch {
	case x == nil:
		return nil
	case x.Pause != nil || x.Resting:
		return &model.ClaimRefusedError{Reason: model.ErrClaimDelayed, RetryAfter: 30 * time.Second}
	case x.Next != "":
		return &model.ClaimRefusedError{Reason: model.ErrClaimTaken, Holder: x.Next}
	}
	if p := s.Peers.Get(state.Name(k.Group, x.Owner.ID)); x.Owned() && p != nil && !p.Gone() {
		return &model.ClaimRefusedError{Reason: model.ErrClaimTaken, Holder: p.ID}
	}
	return nil
}

// withdrawal returns why a subscription should not run: it is paused, or no longer needed. It returns "" if it should
// run.
func withdrawal(d *state.Draft, former *state.Peer, sub string) model.Resolution {
	switch x := d.Placements.Get(state.Name(former.Group, sub)); {
	case x == nil && former.Worker != nil && wasMember(&d.State, former.Group, sub):
		return model.ResolvedRetired // a worker that was frozen or cut off reports it after its removal
	case x == nil || x.Owned():
	case x.Pause != nil:
		return model.ResolvedPaused
	case x.Retired:
		return model.ResolvedRetired
	}
	return ""
}

// wasMember reports whether a name without a placement was removed. A member that a restore has lost has no runs, and
// its orphan tells the operator of that loss.
func wasMember(s *state.State, group, sub string) bool {
	return s.InOpenRange(group, sub) && len(s.Runs.Of(group, sub)) > 0
}

// resolveWithdrawn resolves a peer's orphans whose subscriptions are paused or no longer needed.
func resolveWithdrawn(d *state.Draft, p *state.Peer, dirty func(string) bool) (changed bool) {
	if p.Episode == nil || p.Worker == nil && d.Placements.In(p.Group, "") == 0 {
		return false
	}
	for _, how := range []model.Resolution{model.ResolvedPaused, model.ResolvedRetired} {
		withdrawn := func(o *state.Orphan) bool {
			return dirty(o.Subscription) && withdrawal(d, p, o.Subscription) == how
		}
		if resolve(d, p, how, "", withdrawn) {
			changed = true
		}
	}
	return changed
}
