package takeover

import (
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// planTTL is how long a plan can be applied.
	planTTL = 15 * time.Minute
	// maxPlans is how many plans are kept. The oldest are deleted first.
	maxPlans = 100
	// maxPlanned limits the subscriptions of one plan, because a plan is stored as one record.
	maxPlanned = 500
)

// AwaitedAssignment returns an assignment whose target peer may still start the given subscription, or nil. A peer that
// has acknowledged an assignment gets one heartbeat timeout to start its subscriptions.
func (r Rules) AwaitedAssignment(s *state.State, now time.Time, group, subscription string) *state.Assignment {
	for id := range s.Assignments.Of(group, subscription) {
		a := s.Assignments.Get(id)
		if !a.Open() && now.Sub(a.EndedAt) >= r.Timeout(s, group) {
			continue
		}
		if target := s.Peers.Get(state.Name(group, a.Target)); target == nil && a.Open() ||
			target != nil && !target.Gone() && !IgnoresAssignments(s, target.Key()) {
			return a
		}
	}
	return nil
}

// isVacant reports whether a plan may still assign an orphan. It may not if the subscription is claimed or assigned, or
// has a newer orphan.
func (r Rules) isVacant(s *state.State, now time.Time, group string, v *model.Vacancy) bool {
	return s.Peers.IsClaimable(group, v.Subscription, v.OrphanID) &&
		claimObstacle(s, model.SubscriptionKey{Group: group, Subscription: v.Subscription}) == nil &&
		!s.Claims.Get(state.Name(group, v.Subscription)).Active() &&
		r.AwaitedAssignment(s, now, group, v.Subscription) == nil
}

// findVacancies returns the oldest orphans of a group that a plan may assign, up to maxPlanned. It skips orphans that
// are younger than minAge. The second result estimates how many more there are.
func (r Rules) findVacancies(
	s *state.State, now time.Time, group string, minAge time.Duration,
) (found []model.Vacancy, omitted int) {
	open := s.OldestOrphans(group, func(o state.OrphanRef) bool {
		return o.State == model.OrphanOpen && !s.IsClaimed(o) && !s.IsPlanned(o)
	})
	unseen := open.Len
	for _, o := range open.From("") {
		if minAge > 0 && now.Sub(o.OpenedAt) < minAge {
			break
		}
		if omitted == maxPlanned {
			return found, omitted + unseen
		}
		unseen--
		v := model.Vacancy{Subscription: o.Subscription, OrphanID: o.ID, OpenedAt: o.OpenedAt}
		if o.Dropped {
			v.DroppedBy = o.InstanceID
		}
		if c := s.Claims.Get(state.Name(group, o.Subscription)); c != nil {
			v.LastHolder = c.Holder
		}
		switch {
		case !r.isVacant(s, now, group, &v):
		case len(found) < maxPlanned:
			found = append(found, v)
		default:
			omitted++
		}
	}
	return found, omitted
}

// CanTakeOver reports whether it makes sense to ask a peer to take an orphan. It must be healthy, and pick its own
// subscriptions. A job's run will end, and a peer without work that stands in an election runs only what that gives it.
func CanTakeOver(s *state.State, p *state.Peer) bool {
	switch {
	case p == nil, p.Status != model.StatusHealthy, p.Stuck != nil, p.Placement != nil, p.IsReplacement(),
		p.IsJobRun(), p.Transient, len(p.Serves) == 0 && s.Elections.HasCandidate(p.Group, p.ID):
		return false
	}
	return s.Directives.Get(state.Name(p.Group, p.ID, string(model.DirectiveDrain))) == nil
}

// Candidates lists the peers of a group to which a plan may assign subscriptions.
func Candidates(s *state.State, group string) (able []model.Candidate) {
	for _, p := range s.Peers.All(group) {
		if !CanTakeOver(s, p) {
			continue
		}
		n := len(p.Serves)
		for id := range s.Assignments.For(group, p.ID) {
			for _, sub := range s.Assignments.Get(id).Subscriptions {
				if !slices.Contains(p.Serves, sub) {
					n++
				}
			}
		}
		able = append(able, model.Candidate{InstanceID: p.ID, Subscriptions: n})
	}
	return able
}

// ProposePlan builds a plan that distributes a group's orphans over its healthy peers. That is slow, so it runs on a
// snapshot and does not block writes.
func (r Rules) ProposePlan(s *state.State, now time.Time, group string, by model.Strategy) *state.Plan {
	vacant, omitted := r.findVacancies(s, now, group, 0)
	able := Candidates(s, group)
	return &state.Plan{
		Group: group, Strategy: by, Basis: model.CandidateDigest(by, able), Omitted: omitted,
		Choices: model.Distribute(by, vacant, able),
	}
}

// StorePlan gives a proposed plan its id and expiry time, and stores it. No assignment is created until the plan is
// applied.
func StorePlan(d *state.Draft, proposal *state.Plan) *state.Plan {
	p := *proposal
	p.ID = d.ID("pln")
	p.CreatedAt = d.Now.UTC()
	p.ExpiresAt = d.Now.Add(planTTL).UTC()
	d.PutPlan(&p)
	return &p
}

// CurrentBasis returns a hash of the current candidate peers and their loads, for the plan with the given id. The plan
// is outdated if this hash differs from the one that it was created with.
func CurrentBasis(s *state.State, id string) string {
	p := s.Plans.Get(id)
	if p == nil {
		return ""
	}
	return model.CandidateDigest(p.Strategy, Candidates(s, p.Group))
}

// ApplyPlan accepts a plan if its orphans and candidates are unchanged. AssignPlanned then creates the assignments,
// over several ledger entries if necessary. Repeating the call changes nothing.
func (r Rules) ApplyPlan(d *state.Draft, id, currentBasis string) (*state.Plan, error) {
	old := d.Plans.Get(id)
	switch {
	case old == nil:
		return nil, model.ErrNotFound
	case !old.AppliedAt.IsZero():
		return old, nil
	}
	if err := r.checkPlan(d, old, currentBasis); err != nil {
		return nil, err
	}
	p := *old
	p.AppliedAt = d.Now.UTC()
	for range groupByTarget(p.Choices) {
		p.AssignmentIDs = append(p.AssignmentIDs, d.ID("asg"))
	}
	d.PutPlan(&p)
	return &p, nil
}

// checkPlan returns an error if a plan has expired, or if its orphans or candidates have changed.
func (r Rules) checkPlan(d *state.Draft, p *state.Plan, currentBasis string) error {
	if !d.Now.Before(p.ExpiresAt) {
		return &model.ChangedError{What: "it could be applied until " + p.ExpiresAt.Format(time.RFC3339)}
	}
	for i := range p.Choices {
		if what := r.whyOutdated(d, p.Group, &p.Choices[i]); what != "" {
			return &model.ChangedError{What: what}
		}
	}
	if currentBasis != p.Basis {
		return &model.ChangedError{What: "workers joined or left, or their number of subscriptions changed"}
	}
	return nil
}

// target is a peer and the subscriptions that a plan assigns to it.
type target struct {
	id   string
	subs []string
}

// groupByTarget groups a plan's choices by their target peer, in the order of first appearance.
func groupByTarget(choices []model.Choice) (all []target) {
	for _, c := range choices {
		i := slices.IndexFunc(all, func(t target) bool { return t.id == c.TargetInstanceID })
		if i < 0 {
			i = len(all)
			all = append(all, target{id: c.TargetInstanceID})
		}
		all[i].subs = append(all[i].subs, c.Subscription)
	}
	return all
}

// AssignPlanned creates the assignments of applied plans until the ledger entry is full.
func (r Rules) AssignPlanned(d *state.Draft) {
	for old := range state.WhileRoom(d, slices.Values(d.Plans.ToAssign())) {
		p := *old
		for _, to := range groupByTarget(p.Choices)[p.Assigned:] {
			r.assign(d, p.AssignmentIDs[p.Assigned], &model.Assignment{
				Group: p.Group, TargetInstanceID: to.id, Subscriptions: to.subs,
				SourceInstanceID: model.PlanSource,
				AssignedAt:       p.AppliedAt,
			})
			d.EnqueuePeer(state.Name(p.Group, to.id), nil) // the target may have left since the plan was applied
			p.Assigned++
			if d.Full() {
				break
			}
		}
		d.PutPlan(&p)
	}
}

// whyOutdated checks whether one assignment of a plan can still be made. It returns "" if so, and the reason if not.
func (r Rules) whyOutdated(d *state.Draft, group string, c *model.Choice) string {
	switch {
	case !r.isVacant(&d.State, d.Now, group, &c.Vacancy):
		return fmt.Sprintf("subscription %q is running, claimed, assigned or orphaned again", c.Subscription)
	case !CanTakeOver(&d.State, d.Peers.Get(state.Name(group, c.TargetInstanceID))):
		return fmt.Sprintf("worker %q cannot take work over any more", c.TargetInstanceID)
	}
	return ""
}

// ChooseVacant chooses a target peer for each unclaimed orphan that is older than minAge. The choice is slow, so it
// runs on a snapshot and does not block writes.
func (r Rules) ChooseVacant(
	s *state.State, now time.Time, group string, by model.Strategy, minAge time.Duration,
) []model.Choice {
	if s.Peers.CountWithStatus(group, model.StatusHealthy) == 0 {
		return nil
	}
	vacant, _ := r.findVacancies(s, now, group, minAge)
	if len(vacant) == 0 {
		return nil
	}
	return model.Distribute(by, vacant, Candidates(s, group))
}

// AssignVacant turns the result of ChooseVacant into assignments, until the ledger entry is full. It skips choices that
// have become outdated meanwhile, and work whose worker may only be cut off.
func (r Rules) AssignVacant(d *state.Draft, group string, choices []model.Choice) {
	choices = slices.DeleteFunc(choices, func(c model.Choice) bool {
		k := model.SubscriptionKey{Group: group, Subscription: c.Subscription}
		return r.whyOutdated(d, group, &c) != "" || r.untilReturnIsDue(d, k) > 0
	})
	for _, to := range groupByTarget(choices) {
		if d.Full() {
			return
		}
		r.assign(d, d.ID("asg"), &model.Assignment{
			Group: group, TargetInstanceID: to.id, Subscriptions: to.subs, SourceInstanceID: model.PlanSource,
			AssignedAt: d.Now.UTC(),
		})
	}
}

// ForgetPlans deletes the plans that expired long ago, and the oldest ones beyond maxPlans.
func ForgetPlans(d *state.Draft) {
	for oldest := range state.Consume(d, d.Plans.Oldest) {
		if d.Plans.Len() <= maxPlans && d.Now.Before(oldest.ExpiresAt.Add(planTTL)) {
			return
		}
		d.ForgetPlan(oldest.ID)
	}
}
