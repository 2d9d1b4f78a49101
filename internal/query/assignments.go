package query

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// AssignmentQuery filters and pages assignments.
type AssignmentQuery struct {
	model.Page
	Team             model.Team
	Group            string
	TargetInstanceID string
	State            []model.AssignmentState
}

// AssignmentByID returns one assignment, or ErrNotFound.
func (rd *Reader) AssignmentByID(id string) (state.Assignment, error) {
	if r := rd.view().Assignments.Get(id); r != nil {
		return *r, nil
	}
	return state.Assignment{}, model.NotFound("assignment", id)
}

// Assignments returns one page of assignments, newest first.
func (rd *Reader) Assignments(q AssignmentQuery) (model.List[state.Assignment], error) {
	v := rd.view()
	ofGroup := func(group string) state.List[*state.Assignment] {
		return v.Assignments.Newest(state.NarrowestScope(group, "", ""), q.State...)
	}
	list := listing[*state.Assignment, state.Assignment]{
		kind: "a",
		show: func(r *state.Assignment) state.Assignment { return *r },
	}
	if q.TargetInstanceID != "" {
		list.of = v.Assignments.Newest(state.NarrowestScope("", q.TargetInstanceID, ""), q.State...)
		list.matches = func(r *state.Assignment) bool {
			return (q.Group == "" || q.Group == r.Group) && q.Team.Has(r.Group)
		}
	} else {
		list.of = mergeTeamLists(v, q.Team, q.Group, ofGroup)
	}
	return list.page(q.Page)
}

// PlanByID returns one plan, or ErrNotFound.
func (rd *Reader) PlanByID(id string) (state.Plan, error) {
	if r := rd.view().Plans.Get(id); r != nil {
		return *r, nil
	}
	return state.Plan{}, model.NotFound("plan", id)
}

// Plans returns the plans of a group ("" for all), newest first.
func (rd *Reader) Plans(group string) []state.Plan {
	plans := []state.Plan{}
	for _, r := range rd.view().Plans.Newest() {
		if group == "" || group == r.Group {
			plans = append(plans, *r)
		}
	}
	return plans
}

// IgnoresAssignments reports whether a peer ignores assignments, because it is a placed worker in a group where the
// service places work.
func (rd *Reader) IgnoresAssignments(k model.PeerKey) bool {
	return takeover.IgnoresAssignments(rd.view(), k)
}
