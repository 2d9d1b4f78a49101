package conformance

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/coordsvc/coordsvc/internal/model"
)

func theFirstWins(t *testing.T, b ElectorBackend) {
	first := b.New(t, "replica-a", nil)
	second := b.New(t, "replica-b", nil)
	fence := acquire(t, first)
	changed := second.Changed()
	leads, err := second.TryAcquire(t.Context())
	if leads || err != nil {
		t.Fatalf("the second acquire: %t, %v; want false without an error", leads, err)
	}
	wantNotLeading(t, second)
	eventually(t, b.Within, "the follower knows who leads", func() bool {
		return second.CurrentLeader() == "replica-a" && second.Epoch() == fence.Epoch
	})
	if !first.IsLeader() {
		t.Error("the leader lost by another's attempt")
	}
	if second.Address() != first.Address() {
		t.Error("the follower does not know the leader's address")
	}
	receive(t, b.Within, "the follower's waiters wake", changed)
	release(t, first)
}

// replicas makes n electors.
func replicas(t *testing.T, b ElectorBackend, n int) []Candidate {
	t.Helper()
	electors := make([]Candidate, n)
	for i := range electors {
		electors[i] = b.New(t, fmt.Sprintf("replica-%d", i), nil)
	}
	return electors
}

func onlyOneOfManyLeads(t *testing.T, b ElectorBackend) {
	electors := replicas(t, b, 8)
	won := make([]bool, len(electors))
	errs := race(len(electors), func(i int) error {
		var err error
		won[i], err = electors[i].TryAcquire(t.Context())
		return err
	})
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	leaders := 0
	for i, e := range electors {
		if won[i] != e.IsLeader() {
			t.Errorf("%s was told %t and says %t", e.Identity(), won[i], e.IsLeader())
		}
		if won[i] {
			leaders++
		}
	}
	if leaders != 1 {
		t.Fatalf("%d of %d lead", leaders, len(electors))
	}
	release(t, electors[slices.Index(won, true)])
}

func theNextLeaderTakesOverAfterARelease(t *testing.T, b ElectorBackend) {
	electors := replicas(t, b, 3)
	for _, e := range electors {
		background(t, func(ctx context.Context) { _ = e.Run(ctx) })
	}
	last := ""
	for range 4 {
		var leader Candidate
		eventually(t, b.Within, "somebody else leads", func() bool {
			for _, e := range electors {
				if e.IsLeader() && e.Identity() != last {
					leader = e
					return true
				}
			}
			return false
		})
		last = leader.Identity()
		// A former leader stands back until it has seen a successor. If all did so at once, any could win.
		eventually(t, b.Within, "all replicas know the leader", func() bool {
			return !slices.ContainsFunc(electors, func(e Candidate) bool { return e.CurrentLeader() != last })
		})
		release(t, leader)
	}
}

// neverTwoLeaders looks at all electors while leadership keeps changing hands. To see a second leader beside a
// first, the first is asked before and after: a term never resumes, so that the same term twice was held in between.
func neverTwoLeaders(t *testing.T, b ElectorBackend) {
	electors := replicas(t, b, 4)
	var stops []func()
	for _, e := range electors {
		stops = append(stops, background(t, func(ctx context.Context) { _ = e.Run(ctx) }))
	}
	stops = append(stops, background(t, func(ctx context.Context) {
		for ctx.Err() == nil {
			if pair := twoLeaders(electors); pair != "" {
				t.Errorf("two leaders at once: %s", pair)
				return
			}
		}
	}))
	terms := changeHands(t, b, electors)
	for _, stop := range stops {
		stop()
	}
	checkTerms(t, terms, b.Rounds)
}

func twoLeaders(electors []Candidate) string {
	for i, e := range electors {
		first, leading := e.Fence()
		if !leading {
			continue
		}
		for j, other := range electors {
			if i == j {
				continue
			}
			second, otherLeads := other.Fence()
			if again, still := e.Fence(); otherLeads && still && again == first {
				return fmt.Sprintf("%s %+v and %s %+v", e.Identity(), first, other.Identity(), second)
			}
		}
	}
	return ""
}

func changeHands(t *testing.T, b ElectorBackend, electors []Candidate) (terms []model.Fence) {
	t.Helper()
	for round := range b.Rounds {
		var leader Candidate
		eventually(t, b.Within, "somebody leads", func() bool {
			return slices.ContainsFunc(electors, func(e Candidate) bool {
				fence, leads := e.Fence()
				if leads {
					leader = e
					terms = append(terms, fence)
				}
				return leads
			})
		})
		if round%2 == 0 {
			release(t, leader)
		} else {
			revoke(t, b, leader)
		}
	}
	return terms
}

func checkTerms(t *testing.T, terms []model.Fence, atLeast int) {
	t.Helper()
	if len(terms) < atLeast {
		t.Errorf("%d terms for %d changes", len(terms), atLeast)
	}
	epochs := map[uint64]bool{}
	sessions := map[string]bool{}
	for _, f := range terms {
		if epochs[f.Epoch] || sessions[f.Session] {
			t.Fatalf("term %+v repeats an epoch or a session", f)
		}
		epochs[f.Epoch] = true
		sessions[f.Session] = true
	}
}
