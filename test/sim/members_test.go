package sim

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func (f *fleet) someMember() string { return fmt.Sprint("m", f.rnd.IntN(4)) }

func (f *fleet) editMember() {
	e := model.MemberEdit{Remove: []string{f.someMember()}}
	if f.chance(70) {
		config := []string{"", "1", "2"}[f.rnd.IntN(3)]
		e = model.MemberEdit{Put: []model.Member{{Subscription: f.someMember(), Config: config}}}
	}
	f.logf("members: %+v", e)
	f.ask(&worker{}, editing(e))
}

func editing(e model.MemberEdit) func(context.Context, *replica) error {
	return func(ctx context.Context, r *replica) error {
		_, err := r.EditMembers(ctx, "g", e)
		return err
	}
}

// checkMembers: each runs with its stored config, and nothing is left of a removed one. It returns their names.
func (f *fleet) checkMembers(s *state.State) (names []string) {
	for _, m := range s.Members.All() {
		names = append(names, m.Subscription)
	}
	for name, x := range s.Placements.All() {
		if strings.HasPrefix(x.Subscription, "m") && s.Members.Get(name) == nil {
			f.failf("the removed member %s has the record %+v", x.Subscription, x)
		}
	}
	for _, p := range f.living() {
		for sub, h := range p.running {
			m := s.Members.Get(state.Name("g", sub))
			if strings.HasPrefix(sub, "m") && (m == nil || m.Config != h.config) {
				f.failf("%v runs %s with the config %q, but its member is %+v", p.Process, sub, h.config, m)
			}
		}
	}
	return names
}

// withMembers is a scenario with two workers, and the members m0 to m119 with the config 1.
func withMembers(t *testing.T, play func(*testing.T, *fleet)) {
	t.Helper()
	scenario(t, 2, 2, defaults, func(t *testing.T, f *fleet) {
		f.open = []string{"m{..}"}
		for _, p := range f.living() {
			p.canServe = append(p.canServe, f.open...)
		}
		var e model.MemberEdit
		for i := range 120 {
			e.Put = append(e.Put, model.Member{Subscription: fmt.Sprint("m", i), Config: "1"})
		}
		f.operate(editing(e))
		f.pass(3 * time.Second)
		f.checkServed()
		assert.Equal(t, 120, f.moves())
		play(t, f)
	})
}

func TestScenarioEditingOneMemberRestartsNoOther(t *testing.T) {
	withMembers(t, func(t *testing.T, f *fleet) {
		owner := f.stored().Placements.Get(state.Name("g", "m1")).Owner
		f.operate(editing(model.MemberEdit{
			Put: []model.Member{
				{Subscription: "m1", Config: "2"},
				{Subscription: "m2", Config: "1"},
				{Subscription: "mx"},
			},
			Remove: []string{"m3", "m4", "m5", "m6", "m7", "m8"},
		}))
		f.pass(3 * time.Second)
		f.checkServed()
		assert.Equal(t, map[string]int{"m1": 1, "mx": 1}, f.grants)
		assert.Equal(t, owner, f.stored().Placements.Get(state.Name("g", "m1")).Owner)
	})
}

func TestScenarioNothingIsLeftOfMembersWhoseOwnersCrashed(t *testing.T) {
	withMembers(t, func(t *testing.T, f *fleet) {
		var before, after model.MemberEdit
		for i := range 60 {
			before.Remove = append(before.Remove, fmt.Sprint("m", i))
			after.Remove = append(after.Remove, fmt.Sprint("m", 60+i))
		}
		for _, p := range f.living() {
			f.kill(p)
		}
		f.operate(editing(before))
		f.pass(2 * timeout)
		f.operate(editing(after))
		f.spawn("next", "old")
		f.pass(3 * timeout)
		f.checkServed()
		assert.Equal(t, 2, f.stored().Placements.CountIn("g", ""))
	})
}
