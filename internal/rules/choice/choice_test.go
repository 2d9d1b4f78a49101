package choice

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

var now = time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)

// group is a draft with workers that offer the subscriptions s1 to s9, and started an hour ago.
type group struct{ *state.Draft }

func newGroup(ids ...string) group {
	g := group{&state.Draft{State: state.New()}}
	g.Open(now)
	g.PutOffer(state.NewOffer("g", []string{"s{1..9}"}))
	g.PutFleet("g", &state.Fleet{Group: "g"})
	for _, id := range ids {
		g.PutPeer(&state.Peer{
			Group: "g", ID: id, Status: model.StatusHealthy, StartedAt: now.Add(-time.Hour),
			Placement: &state.PlacedWorker{OfferID: state.OfferID([]string{"s{1..9}"}), Capacity: 5},
		})
	}
	return g
}

func (g group) worker(id string) *state.Peer { return g.Peers.Get(state.Name("g", id)) }

func (g group) edit(id string, change func(*state.Peer)) {
	p := *g.worker(id)
	p.Placement = new(*p.Placement)
	change(&p)
	g.PutPeer(&p)
}

func free(sub string) *state.Placement {
	return &state.Placement{Group: "g", Subscription: sub, Phase: model.PhaseFree}
}

func TestRefusal_NamesWhatKeepsAWorkerFromAMove(t *testing.T) {
	t.Parallel()
	for words, change := range map[string]func(*state.Peer){
		"":                     func(*state.Peer) {},
		"is stale":             func(p *state.Peer) { p.Status = model.StatusStale },
		"is cordoned":          func(p *state.Peer) { p.Cordon = &state.Cordon{} },
		"is stuck":             func(p *state.Peer) { p.Stuck = &state.Stuck{} },
		"does not offer it":    func(p *state.Peer) { p.Placement = nil },
		"refuses it: no table": func(p *state.Peer) { p.Placement.Refusals = map[string]string{"s1": "no table"} },
		"is full":              func(p *state.Peer) { p.Placement.Capacity = 0 },
	} {
		g := newGroup("a")
		g.edit("a", change)
		assert.Equal(t, words, For(&g.State, now, free("s1"), ToObey).Refusal(g.worker("a")))
	}
}

//nolint:paralleltest // it counts the allocations of the process
func TestBest_AllocatesNothingForEachWorker(t *testing.T) {
	allocations := func(workers int) float64 {
		var ids []string
		for i := range workers {
			ids = append(ids, fmt.Sprint("a-worker-with-the-long-name-of-a-pod-", i))
		}
		g, x := newGroup(ids...), free("s1")
		for _, id := range ids { // no worker is flawless, so all are ranked
			g.edit(id, func(p *state.Peer) { p.StartedAt = now })
		}
		x.BadRuns = []failures.BadRun{{At: now, Failed: true}, {At: now, Failed: true}}
		x.Streak = 2
		return testing.AllocsPerRun(10, func() { For(&g.State, now, x, ToRun).Best() })
	}
	assert.InDelta(t, allocations(2), allocations(100), 0)
}

// serve gives a worker a subscription that has run for an hour.
func (g group) serve(id, sub string) {
	x := free(sub)
	x.Phase, x.Since, x.Owner = model.PhaseServing, now.Add(-time.Hour), g.worker(id).Process()
	g.PutPlacement(x.Name(), x)
}

// failed returns a free subscription whose streak has had a run on each of the workers, a minute ago.
func (g group) failed(sub string, ids ...string) *state.Placement {
	x := free(sub)
	for _, id := range ids {
		p := g.worker(id)
		x.BadRuns = append(x.BadRuns, failures.BadRun{
			Process: p.Process(), Version: p.Version(), At: now.Add(-time.Minute), Failed: true,
		})
		x.Streak++
	}
	g.PutPlacement(x.Name(), x)
	return x
}

func (g group) label(id, version string) {
	g.edit(id, func(p *state.Peer) { p.Labels = map[string]string{model.VersionLabel: version} })
}

// In each case a has one subscription, and b, c and d have two. A case returns the subscription to place.
func TestBest_FollowsThePreferencesInOrder(t *testing.T) {
	t.Parallel()
	young := func(p *state.Peer) { p.StartedAt = now.Add(-29 * time.Second) }
	for name, c := range map[string]struct {
		arrange func(group) *state.Placement
		want    string
	}{
		"the least load": {func(group) *state.Placement { return free("s1") }, "a"},
		"a new worker":   {func(g group) *state.Placement { g.edit("a", young); return free("s1") }, "a"},
		"but not for a retry": {
			func(g group) *state.Placement { g.edit("a", young); return g.failed("s1", "b") }, "c",
		},
		"not one of the last three": {func(g group) *state.Placement { return g.failed("s1", "a", "b", "c") }, "d"},
		"but the one before them": {
			func(g group) *state.Placement { return g.failed("s1", "a", "b", "b", "b") }, "a",
		},
		"an untried version": {func(g group) *state.Placement {
			g.label("d", "v2")
			g.edit("d", young)
			return g.failed("s1", "b", "c")
		}, "d"},
		"an ended streak is forgotten": {func(g group) *state.Placement {
			x := *g.failed("s1", "a", "a")
			x.Streak = 0
			return &x
		}, "a"},
	} {
		g := newGroup("a", "b", "c", "d")
		for i, id := range []string{"a", "b", "b", "c", "c", "d", "d"} {
			g.serve(id, fmt.Sprint("s", i+2))
		}
		x := c.arrange(g)
		assert.Equal(t, c.want, For(&g.State, now, x, ToRun).Best().ID, name)
	}
}

func TestBest_JudgesOneWorkerOfAnOpenRangeWhateverElseTheyOffer(t *testing.T) {
	t.Parallel()
	g := newGroup("a", "b", "c", "d")
	g.PutWorkload("g", &state.Workload{Workload: model.Workload{Group: "g", Subscriptions: []string{"t-1"}}})
	offerOf := func(id string) *state.Offer { return state.NewOffer("g", []string{"t-{..}", "inbox-" + id}) }
	g.PutOffer(offerOf("b")) // before its worker, unlike the others
	for _, id := range []string{"b", "c", "d"} {
		g.edit(id, func(p *state.Peer) { p.Placement.OfferID = offerOf(id).ID })
	}
	g.PutOffer(offerOf("c"))
	g.PutOffer(offerOf("d"))
	best := func(sub string) string {
		c := For(&g.State, now, free(sub), ToRun)
		c.Comparisons = new(int)
		to := c.Best()
		assert.Equal(t, 1, *c.Comparisons)
		return to.ID
	}
	assert.Equal(t, "d", best("inbox-d"))
	assert.Equal(t, "b", best("t-1"))
	g.edit("b", func(p *state.Peer) { p.Placement.Capacity = 0 })
	assert.Equal(t, "c", best("t-1"))
	g.ForgetOffer(offerOf("c"))
	assert.Equal(t, "d", best("t-1"))
	assert.Nil(t, For(&g.State, now, free("t-2"), ToRun).Best(), "it is not declared")
}
