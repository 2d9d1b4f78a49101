package state

import (
	"iter"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Plan is a distribution of what nobody serves over who could.
type Plan struct {
	ID       string         `json:"id"`
	Group    string         `json:"group"`
	Strategy model.Strategy `json:"strategy"`
	Choices  []model.Choice `json:"choices"`
	// Omitted counts the subscriptions beyond what one plan takes.
	Omitted   int       `json:"omitted,omitempty"`
	CreatedAt time.Time `json:"created_at"`
	ExpiresAt time.Time `json:"expires_at"`
	// Basis is what the choices rest on.
	Basis string `json:"basis"`

	AppliedAt time.Time `json:"applied_at,omitzero"`
	// AssignmentIDs are what it was turned into, one for each target. The first Assigned of them are made.
	AssignmentIDs []string `json:"assignment_ids,omitempty"`
	Assigned      int      `json:"assigned,omitempty"`
}

// Plans are those that are kept, by id.
type Plans struct{ Table[Plan] }

const (
	plansByPlace = iota
	plansToAssign
)

func newPlans() Plans {
	t := newTable[Plan]("plan")
	t.by(func(p *Plan, list func(key ...string)) { list(Place(p.ID)) }) // plansByPlace
	t.by(func(p *Plan, list func(key ...string)) {                      // plansToAssign
		if p.Assigned < len(p.AssignmentIDs) {
			list()
		}
	})
	return Plans{t}
}

// Newest are the plans, the newest first.
func (t *Plans) Newest() iter.Seq2[string, *Plan] {
	return listOf(t.span(plansByPlace), t.byPlace).From("")
}

// Oldest is the plan that was made first; nil for none.
func (t *Plans) Oldest() *Plan {
	last, some := t.indexes[plansByPlace].set.Max()
	if !some {
		return nil
	}
	_, name, _ := strings.Cut(last, sep)
	return t.Get(name)
}

// ToAssign lists the plans that were applied, and of which assignments are still to be made.
func (t *Plans) ToAssign() (plans []*Plan) {
	for name := range t.listed(plansToAssign) {
		plans = append(plans, t.Get(name))
	}
	return plans
}

// PutPlan writes a plan's record.
func (d *Draft) PutPlan(p *Plan) { put(d, &d.Plans.Table, p.ID, p) }

// ForgetPlan removes a plan's record.
func (d *Draft) ForgetPlan(id string) { put(d, &d.Plans.Table, id, nil) }
