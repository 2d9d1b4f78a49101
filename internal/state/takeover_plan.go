package state

import (
	"iter"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Plan proposes a healthy peer for each orphaned subscription. Applying the plan creates the assignments. Plans are a
// frozen feature: they keep working, but new features go into placement.
type Plan struct {
	ID       string         `json:"id"`
	Group    string         `json:"group"`
	Strategy model.Strategy `json:"strategy"`
	Choices  []model.Choice `json:"choices"`
	// Omitted counts the orphaned subscriptions that did not fit into this plan.
	Omitted   int       `json:"omitted,omitempty"`
	CreatedAt time.Time `json:"created_at"`
	ExpiresAt time.Time `json:"expires_at"`
	// Basis is a hash of the candidate peers and their loads. If it has changed, the plan cannot be applied.
	Basis string `json:"basis"`

	AppliedAt time.Time `json:"applied_at,omitzero"`
	// AssignmentIDs are the ids of the applied plan's assignments, one for each target peer. Assigned counts those that
	// exist so far, because a large plan takes several ledger entries.
	AssignmentIDs []string `json:"assignment_ids,omitempty"`
	Assigned      int      `json:"assigned,omitempty"`
}

// Plans is the table of recent plans, keyed by id.
type Plans struct {
	Table[*Plan]

	newestFirst, toAssign table.Index
}

func newPlans() Plans {
	t := Plans{Table: newTable[Plan]("plan", timesMove)}
	t.newestFirst = addIndex(&t.Table, func(p *Plan, keys *table.Keys) { keys.Add(SortKey(p.ID)) })
	t.toAssign = addIndex(&t.Table, func(p *Plan, keys *table.Keys) {
		if p.Assigned < len(p.AssignmentIDs) {
			keys.Add()
		}
	})
	return t
}

// Newest yields all plans, newest first.
func (t *Plans) Newest() iter.Seq2[string, *Plan] {
	return listOf(t.Span(t.newestFirst), t.ReadSortKey).From("")
}

// Oldest returns the oldest plan, or nil.
func (t *Plans) Oldest() *Plan {
	last, some := t.Span(t.newestFirst).Last("\xff")
	if !some {
		return nil
	}
	_, name, _ := strings.Cut(last, sep)
	return t.Get(name)
}

// ToAssign returns the applied plans that still have assignments to create.
func (t *Plans) ToAssign() (plans []*Plan) {
	for name := range t.KeysUnder(t.toAssign) {
		plans = append(plans, t.Get(name))
	}
	return plans
}

// PutPlan writes a plan's record.
func (d *Draft) PutPlan(p *Plan) { put(d, &d.Plans.Table, p.ID, p) }

// ForgetPlan removes a plan's record.
func (d *Draft) ForgetPlan(id string) { put(d, &d.Plans.Table, id, nil) }
