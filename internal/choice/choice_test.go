package choice

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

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
			Worker: &state.Worker{OfferID: state.OfferID([]string{"s{1..9}"}), Capacity: 5},
		})
	}
	return g
}

func (g group) worker(id string) *state.Peer { return g.Peers.Get(state.Name("g", id)) }

func (g group) edit(id string, change func(*state.Peer)) {
	p := *g.worker(id)
	p.Worker = new(*p.Worker)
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
		"does not offer it":    func(p *state.Peer) { p.Worker = nil },
		"refuses it: no table": func(p *state.Peer) { p.Worker.Refusals = map[string]string{"s1": "no table"} },
		"is full":              func(p *state.Peer) { p.Worker.Capacity = 0 },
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
		x.BadRuns = []state.BadRun{{At: now, Failed: true}, {At: now, Failed: true}}
		x.Streak = 2
		return testing.AllocsPerRun(10, func() { For(&g.State, now, x, ToRun).Best() })
	}
	assert.InDelta(t, allocations(2), allocations(100), 0)
}
