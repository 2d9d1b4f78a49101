package model

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"
)

func drawVacancies(t *rapid.T) []Vacancy {
	names := rapid.SliceOfNDistinct(rapid.StringMatching(`[a-z]{1,6}`), 0, 40,
		rapid.ID[string]).Draw(t, "subscriptions")
	vacancies := make([]Vacancy, len(names))
	for i, name := range names {
		vacancies[i] = Vacancy{
			Subscription: name, OrphanID: "orp_" + name,
			LastHolder: rapid.SampledFrom([]string{"", "w0", "w3", "gone"}).Draw(t, "last"),
		}
	}
	return vacancies
}

func drawCandidates(t *rapid.T, limit int) []Candidate {
	candidates := make([]Candidate, rapid.IntRange(0, 12).Draw(t, "candidates"))
	for i := range candidates {
		candidates[i] = Candidate{
			InstanceID: fmt.Sprint("w", i), Subscriptions: rapid.IntRange(0, limit).Draw(t, "load"),
		}
	}
	return candidates
}

func TestDistribute_APlanDependsOnItsInputOnly(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		vacancies, candidates := drawVacancies(t), drawCandidates(t, 5)
		strategy := rapid.SampledFrom(Strategies()).Draw(t, "strategy")
		first := Distribute(strategy, vacancies, candidates)
		rng := rand.New(rand.NewPCG(1, uint64(len(vacancies))))
		rng.Shuffle(len(vacancies), func(i, j int) { vacancies[i], vacancies[j] = vacancies[j], vacancies[i] })
		rng.Shuffle(len(candidates), func(i, j int) { candidates[i], candidates[j] = candidates[j], candidates[i] })
		if again := Distribute(strategy, vacancies, candidates); !slices.Equal(first, again) {
			t.Fatalf("%v became %v", first, again)
		}
		if len(candidates) > 0 && len(first) != len(vacancies) {
			t.Fatalf("%d choices for %d vacancies", len(first), len(vacancies))
		}
		for _, choice := range first {
			if !slices.ContainsFunc(candidates,
				func(c Candidate) bool { return c.InstanceID == choice.TargetInstanceID }) {
				t.Fatalf("%q is no candidate", choice.TargetInstanceID)
			}
			if choice.Reason == "" {
				t.Fatalf("no reason for %v", choice)
			}
		}
	})
}

func TestDistribute_EqualLoadsEndWithinOneOfOneAnother(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		vacancies, candidates := drawVacancies(t), drawCandidates(t, 0)
		if len(candidates) == 0 {
			return
		}
		given := map[string]int{}
		for _, c := range candidates {
			given[c.InstanceID] = 0
		}
		for _, choice := range Distribute(StrategyLeastLoaded, vacancies, candidates) {
			given[choice.TargetInstanceID]++
		}
		least, limit := len(vacancies), 0
		for _, n := range given {
			least, limit = min(least, n), max(limit, n)
		}
		if limit-least > 1 {
			t.Fatalf("from %d to %d a peer: %v", least, limit, given)
		}
	})
}

func TestDistribute_RendezvousMovesOnlyWhatTheOneWhoLeftHad(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		vacancies, candidates := drawVacancies(t), drawCandidates(t, 5)
		if len(candidates) < 2 {
			return
		}
		before := Distribute(StrategyRendezvous, vacancies, candidates)
		left := rapid.IntRange(0, len(candidates)-1).Draw(t, "leaves")
		who := candidates[left].InstanceID
		after := Distribute(StrategyRendezvous, vacancies, slices.Delete(slices.Clone(candidates), left, left+1))
		for i := range before {
			if before[i].TargetInstanceID != who && before[i].TargetInstanceID != after[i].TargetInstanceID {
				t.Fatalf("%s moved from %s to %s though %s left", before[i].Subscription, before[i].TargetInstanceID,
					after[i].TargetInstanceID, who)
			}
		}
	})
}

func TestDistribute_StickyGivesBackToWhoHadItLast(t *testing.T) {
	candidates := []Candidate{{"w0", 9}, {"w1", 0}}
	choices := Distribute(StrategySticky,
		[]Vacancy{{Subscription: "a", LastHolder: "w0"}, {Subscription: "b", LastHolder: "gone"}, {Subscription: "c"}},
		candidates)
	assert.Equal(t, []string{"w0", "w1", "w1"},
		[]string{choices[0].TargetInstanceID, choices[1].TargetInstanceID, choices[2].TargetInstanceID})
	assert.Equal(t, "it had the subscription last", choices[0].Reason)
	assert.Equal(t, "it runs 0 subscriptions, the next, w0, runs 10", choices[1].Reason)
}

func TestBasis_TheBasisOfAPlanIsWhatItsStrategyLooksAt(t *testing.T) {
	a, b := []Candidate{{"w0", 1}, {"w1", 2}}, []Candidate{{"w1", 2}, {"w0", 2}}
	assert.NotEqual(t, CandidateDigest(StrategyLeastLoaded, a), CandidateDigest(StrategyLeastLoaded, b))
	assert.Equal(t, CandidateDigest(StrategyRendezvous, a), CandidateDigest(StrategyRendezvous, b))
	assert.NotEqual(t, CandidateDigest(StrategyRendezvous, a), CandidateDigest(StrategyRendezvous, a[:1]))
}

func TestDistributeCountsOneSubscriptionInTheSingular(t *testing.T) {
	choices := Distribute(StrategyLeastLoaded, []Vacancy{{Subscription: "s"}}, []Candidate{{"a", 1}, {"b", 2}})
	assert.Equal(t, "it runs 1 subscription, the next, b, runs 2", choices[0].Reason)
}
