package rules

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordination"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// planTTL is how long a plan can be applied, maxPlans how many are kept; the oldest go first.
	planTTL  = 15 * time.Minute
	maxPlans = 100
	// maxPlanned bounds the subscriptions of one plan: it is one record.
	maxPlanned = 500
	// planSource is who assigns by a plan.
	planSource = "coordsvc-plan"
)

// awaited reports whether an assignment's target may still begin. After it acknowledged, it has one timeout to claim
// or report the subscriptions.
func (r *Rules) awaited(d *state.Draft, a *state.Assignment) bool {
	if !a.Open() && (a.State != coordination.AssignmentAcknowledged || d.Now.Sub(a.EndedAt) >= r.Timeout(a.Group)) {
		return false
	}
	target := d.Peers.Get(state.Name(a.Group, a.Target))
	return target == nil && a.Open() || target != nil && !target.Gone()
}

// Vacant lists what a plan for a group may give away, in the order of the names: what was left behind, and nobody
// claims or was assigned.
func (r *Rules) Vacant(d *state.Draft, group string) (vacant []coordination.Vacancy) {
	if d.Peers.Orphaned(group) == 0 {
		return nil
	}
	s, taken := &d.State, map[string]bool{}
	for _, o := range s.OrphansIn(group, "", coordination.OrphanHeld) {
		taken[o.Subscription] = true
	}
	for _, a := range s.Assignments.All() {
		if a.Group == group && r.awaited(d, a) {
			for _, sub := range a.Subscriptions {
				taken[sub] = true
			}
		}
	}
	for _, o := range s.OrphansIn(group, "", coordination.OrphanOpen) { // the newest first
		if taken[o.Subscription] {
			continue
		}
		taken[o.Subscription] = true
		v := coordination.Vacancy{Subscription: o.Subscription, OrphanID: o.ID, OpenedAt: o.OpenedAt}
		if o.Dropped {
			v.DroppedBy = o.InstanceID
		}
		if c := s.Claims.Get(state.Name(group, o.Subscription)); c.Active() {
			continue
		} else if c != nil {
			v.LastHolder = c.Holder
		}
		vacant = append(vacant, v)
	}
	slices.SortFunc(vacant, func(a, b coordination.Vacancy) int { return cmp.Compare(a.Subscription, b.Subscription) })
	return vacant
}

// Candidates lists who may take work over in a group, in the order of their ids: healthy, neither stuck nor
// asked to drain.
func Candidates(s *state.State, group string) (able []coordination.Candidate) {
	for _, p := range s.Peers.All(group) {
		if p.Status != coordination.StatusHealthy || p.Stuck != nil ||
			s.Directives.Get(state.Name(group, p.ID, string(coordination.DirectiveDrain))) != nil {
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
		able = append(able, coordination.Candidate{InstanceID: p.ID, Subscriptions: n})
	}
	return able
}

// Plan proposes who takes over what nobody serves in a group, and keeps the proposal. It assigns nothing.
func (r *Rules) Plan(d *state.Draft, group string, by coordination.Strategy) *state.Plan {
	vacant, able := r.Vacant(d, group), Candidates(&d.State, group)
	p := &state.Plan{
		ID: d.ID("pln"), Group: group, Strategy: by, CreatedAt: d.Now.UTC(), ExpiresAt: d.Now.Add(planTTL).UTC(),
		Basis: coordination.Basis(by, able),
	}
	if p.Omitted = max(len(vacant)-maxPlanned, 0); p.Omitted > 0 {
		vacant = vacant[:maxPlanned]
	}
	p.Choices = coordination.Distribute(by, vacant, able)
	d.PutPlan(p)
	return p
}

// Apply turns a plan into assignments, if what it rests on is still so; doing so again changes nothing. They are made
// as entries have room.
func (r *Rules) Apply(d *state.Draft, id string) (*state.Plan, error) {
	old := d.Plans.Get(id)
	switch {
	case old == nil:
		return nil, coordination.ErrNotFound
	case !old.AppliedAt.IsZero():
		return old, nil
	}
	if err := r.stillHolds(d, old); err != nil {
		return nil, err
	}
	p := *old
	p.AppliedAt = d.Now.UTC()
	for range targets(p.Choices) {
		p.AssignmentIDs = append(p.AssignmentIDs, d.ID("asg"))
	}
	d.PutPlan(&p)
	return &p, nil
}

// stillHolds looks at what a plan rests on.
func (r *Rules) stillHolds(d *state.Draft, p *state.Plan) error {
	if !d.Now.Before(p.ExpiresAt) {
		return &coordination.ChangedError{What: "it could be applied until " + p.ExpiresAt.Format(time.RFC3339)}
	}
	open := map[string]string{}
	for _, v := range r.Vacant(d, p.Group) {
		open[v.Subscription] = v.OrphanID
	}
	able := Candidates(&d.State, p.Group)
	for _, c := range p.Choices {
		switch {
		case open[c.Subscription] != c.OrphanID:
			return &coordination.ChangedError{
				What: fmt.Sprintf("subscription %q is served, claimed, assigned or orphaned anew", c.Subscription),
			}
		case !slices.ContainsFunc(able, func(a coordination.Candidate) bool {
			return a.InstanceID == c.TargetInstanceID
		}):
			return &coordination.ChangedError{
				What: fmt.Sprintf("peer %q cannot take work over any more", c.TargetInstanceID),
			}
		}
	}
	if coordination.Basis(p.Strategy, able) != p.Basis {
		return &coordination.ChangedError{What: "other peers came, left, or serve more or less than before"}
	}
	return nil
}

// target is who is to take some subscriptions over.
type target struct {
	id   string
	subs []string
}

// targets are the choices by who is chosen, in their order.
func targets(choices []coordination.Choice) (all []target) {
	for _, c := range choices {
		i := slices.IndexFunc(all, func(t target) bool { return t.id == c.TargetInstanceID })
		if i < 0 {
			i, all = len(all), append(all, target{id: c.TargetInstanceID})
		}
		all[i].subs = append(all[i].subs, c.Subscription)
	}
	return all
}

// assignPlanned makes the assignments of the plans that were applied.
func (r *Rules) assignPlanned(d *state.Draft) {
	for old := d.Plans.ToAssign(); old != nil && !d.Full(); old = d.Plans.ToAssign() {
		p := *old
		for _, to := range targets(p.Choices)[p.Assigned:] {
			r.assign(d, p.AssignmentIDs[p.Assigned], &coordination.Assignment{
				Group: p.Group, TargetInstanceID: to.id, Subscriptions: to.subs, SourceInstanceID: planSource,
				AssignedAt: p.AppliedAt,
			})
			if p.Assigned++; d.Full() {
				break
			}
		}
		d.PutPlan(&p)
	}
}

// AssignVacant assigns by a strategy what nobody took over for so long, as far as the entry has room.
func (r *Rules) AssignVacant(d *state.Draft, group string, by coordination.Strategy, after time.Duration) {
	vacant := slices.DeleteFunc(r.Vacant(d, group),
		func(v coordination.Vacancy) bool { return d.Now.Sub(v.OpenedAt) < after })
	if len(vacant) == 0 {
		return
	}
	choices := coordination.Distribute(by, vacant[:min(len(vacant), maxPlanned)], Candidates(&d.State, group))
	for _, to := range targets(choices) {
		if d.Full() {
			return
		}
		r.Assign(d, &coordination.Assignment{
			Group: group, TargetInstanceID: to.id, Subscriptions: to.subs, SourceInstanceID: planSource,
			AssignedAt: d.Now.UTC(),
		})
	}
}

// forgetPlans removes those that are of no use any more.
func (*Rules) forgetPlans(d *state.Draft) {
	for !d.Full() {
		oldest := d.Plans.Oldest()
		if oldest == nil || d.Plans.Len() <= maxPlans && d.Now.Before(oldest.ExpiresAt.Add(planTTL)) {
			return
		}
		d.ForgetPlan(oldest.ID)
	}
}
