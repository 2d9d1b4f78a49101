package sim

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/state"
)

// newFleet declares so many subscriptions, on replicas without faults.
func newFleet(t *testing.T, seed uint64, subscriptions int, adjust func(*model.Workload)) *fleet {
	t.Helper()
	f := &fleet{
		world: newWorld(t, seed), workload: model.DefaultWorkload("g"), fence: map[string]uint64{},
		grants: map[string]int{}, position: map[string]int{},
	}
	f.fleet, f.workload.Subscriptions = f, []string{fmt.Sprintf("s{1..%d}", subscriptions)}
	adjust(&f.workload)
	f.heal()
	f.declare()
	return f
}

func (f *fleet) declare() {
	f.operate(func(ctx context.Context, r *replica) error {
		_, err := r.Declare(ctx, f.workload, coordinator.DeclareOptions{})
		return err
	})
}

func (f *fleet) operate(request func(context.Context, *replica) error) {
	f.ask(&worker{}, request)
	f.turn()
}

func (f *fleet) remedy(kind model.RemedyKind, sub string) {
	f.operate(func(ctx context.Context, r *replica) error {
		_, err := r.Remedy(ctx, "g", []string{sub}, model.Remedy{Kind: kind, Reason: "a test"})
		return err
	})
}

func (f *fleet) leaderView() *state.State { return f.leader().View() }

func (w *world) leader() *replica {
	leads := func(r *replica) bool { return r.term.get() == w.store.leader.get() }
	return w.replicas[slices.IndexFunc(w.replicas[:], leads)]
}

// step is one thing that happens to a process or on the network.
func (f *fleet) step() {
	f.collect()
	living := f.living()
	if len(living) < 3 {
		f.spawn(fmt.Sprint("w", len(f.processes)), fmt.Sprint("v", f.rnd.IntN(2)))
		return
	}
	p := living[f.rnd.IntN(len(living))]
	switch n := f.rnd.IntN(1000); {
	case n < 560 && len(f.letters) > 0:
		f.deliver(f.rnd.IntN(min(len(f.letters), 4)))
	case p.real != nil:
		f.stepReal(p)
	case n >= 985:
		p.frozen, p.everFroze = !p.frozen && f.chance(30), p.everFroze || !p.frozen
	case p.frozen:
	case n < 800:
		f.send(p)
	case n < 810 && f.steered:
		f.steer(p)
	case n < 812 && f.steered:
		f.checkOwners()
	case n < 930:
		f.work(p, 60)
	case n < 945:
		p.cut = !p.cut && f.chance(40)
	case n < 951:
		f.kill(p)
	case n < 959:
		f.announce(p, false)
	case n < 965 && len(living) < 6:
		f.spawn(fmt.Sprint("w", len(f.processes)), fmt.Sprint("v", f.rnd.IntN(2)))
	case n < 969: // a second process under the same id
		f.spawn(p.ID, p.version)
	case n < 977 && len(p.running) > 0:
		sub := slices.Sorted(maps.Keys(p.running))[0]
		if h := p.running[sub]; !h.stopping {
			p.cannot[sub] = h.token
		}
		delete(p.running, sub)
	case f.open != nil && f.chance(60):
		f.editMember()
	default:
		names := []string{fmt.Sprint("s", 1+f.rnd.IntN(3))}
		if f.open != nil {
			names = append(names, f.someMember())
		}
		kinds := []model.RemedyKind{model.RemedyPause, model.RemedyResume}
		if f.chance(25) {
			kinds = []model.RemedyKind{model.RemedyRestart, model.RemedyRetry}
		}
		remedy := model.Remedy{Kind: kinds[f.rnd.IntN(2)], Reason: "a test"}
		f.ask(&worker{}, func(ctx context.Context, r *replica) error {
			_, err := r.Remedy(ctx, "g", names, remedy)
			return err
		})
	}
}

// loads counts what each living process runs, in ascending order.
func (f *fleet) loads() (loads []int) {
	for _, p := range f.living() {
		loads = append(loads, len(p.running))
	}
	slices.Sort(loads)
	return loads
}

// checkServed: each subscription runs once, as it is recorded, and the database accepts that owner.
func (f *fleet) checkServed() {
	s := f.stored()
	for _, sub := range append(ranges.Expand(f.workload.Subscriptions), f.checkMembers(s)...) {
		x := s.Placements.Get(state.Name("g", sub))
		by := slices.DeleteFunc(f.living(), func(p *process) bool { return p.running[sub] == nil })
		if x == nil || len(by) != 1 || x.Phase != model.PhaseServing || x.Owner != by[0].Process ||
			x.Token != by[0].running[sub].token || x.Token != f.fence[sub] || x.Condition() != state.Served {
			f.failf("%d processes run %s, whose record is %+v", len(by), sub, x)
		}
	}
	for _, p := range f.living() {
		if len(p.loading) > 0 {
			f.failf("%v still prepares %v", p.Process, slices.Sorted(maps.Keys(p.loading)))
		}
	}
	for _, p := range s.Peers.All("g") {
		if p.HasOrphans() && slices.ContainsFunc(p.Episode.Orphans, f.isNeedless) {
			f.failf("%s has the orphans %+v", p.ID, p.Episode.Orphans)
		}
	}
}

// isNeedless is false for the orphan of a member that a restore has lost. That orphan tells the operator of the loss.
func (f *fleet) isNeedless(o state.Orphan) bool {
	lost := f.restoredAt > 0 && !f.stored().Declared("g", o.Subscription)
	return o.State != model.OrphanResolved && !lost
}

// useFeatures chooses by the seed whether workers prepare, members change, and an operator steers.
func (f *fleet) useFeatures() {
	f.staged = []int{0, 70, 100}[f.seed/8%3]
	f.steered = f.seed%11 < 7
	if f.seed%7 < 4 {
		f.open = []string{"m{..}"}
	}
}

func TestWhateverHappensEachSubscriptionHasOneOwner(t *testing.T) {
	eachSeed(t, 8, func(t *testing.T, seed uint64) uint64 {
		t.Helper()
		subscriptions := 12
		if seed%16 == 0 { // more than one entry holds
			subscriptions = 130
		}
		f := newFleet(t, seed, subscriptions, func(w *model.Workload) {
			w.StopWhenCutOff, w.ReturnWithin = seed%3 == 0, time.Duration(seed%5/4)*timeout
		})
		f.useFeatures()
		if f.open == nil && seed%2 == 1 {
			f.capacity = subscriptions / 2
		}
		f.faults.Store(true)
		for range 3000 {
			f.world.step()
		}
		f.recover()
		w := f.watch(f.drawTrouble())
		w.play((troublesEnd + 1) * time.Second)
		w.checkNoScar()
		f.checkServed()
		f.checkAtRest()
		f.checkOwners() // time passes in it, so a deadline may end the rest
		f.checkCordonEmpties()
		return f.end()
	})
}

// scenario starts a fleet and lets it settle. Grants are counted from there.
func scenario(t *testing.T, workers, subscriptions int, adjust func(*model.Workload), play func(*testing.T, *fleet)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 1, subscriptions, adjust)
		for i := range workers {
			f.spawn(fmt.Sprint("w", i), "old")
			f.pass(time.Millisecond)
		}
		f.pass(6 * time.Second)
		f.checkServed()
		assert.Equal(t, subscriptions, f.moves(), "a cold start places each once")
		assert.Equal(t, subscriptions/workers, f.loads()[0])
		play(t, f)
		f.end()
	})
}

func (f *fleet) moves() (n int) {
	for _, grants := range f.grants {
		n += grants
	}
	clear(f.grants)
	return n
}

func defaults(*model.Workload) {}

func TestScenarioARolloutTakesTheLeastPossibleMoves(t *testing.T) {
	for name, c := range map[string]struct {
		surge, sameID bool
		moves         int
		// The history of runs must add no entry.
		entries uint64
	}{
		"new worker first":  {surge: true, moves: 100, entries: 51},
		"old worker first":  {moves: 120, entries: 53},
		"under the same id": {sameID: true, moves: 100, entries: 51}, // each gets its work back, with a new token
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			adjust := func(w *model.Workload) {
				if c.sameID {
					w.ReturnWithin = time.Minute
				}
			}
			scenario(t, 10, 100, adjust, func(t *testing.T, f *fleet) {
				before := f.store.newest
				for i, old := range f.living() {
					id, had := fmt.Sprint("n", i), slices.Sorted(maps.Keys(old.running))
					if c.surge {
						f.spawn(id, "new")
						f.pass(time.Second)
					}
					f.announce(old, false)
					f.pass(3 * time.Second)
					assert.True(t, old.dead, "it has handed everything over")
					if c.sameID {
						next := f.spawn(old.ID, "new")
						f.pass(2 * time.Second)
						assert.Equal(t, had, slices.Sorted(maps.Keys(next.running)))
					} else if !c.surge {
						f.spawn(id, "new")
						f.pass(time.Second)
					}
				}
				f.pass(70 * time.Second)
				f.checkServed()
				assert.Equal(t, c.moves, f.moves())
				assert.Equal(t, c.entries, f.store.newest-before)
				assert.Equal(t, slices.Repeat([]int{10}, 10), f.loads())
			})
		})
	}
}

func TestScenarioTheFirstOfANewVersionGetsAtMostTwiceItsShare(t *testing.T) {
	scenario(t, 12, 60, defaults, func(t *testing.T, f *fleet) {
		old, first := f.living(), f.spawn("n", "new")
		f.pass(time.Second)
		for _, p := range old[:4] {
			f.announce(p, false)
		}
		f.pass(3 * time.Second)
		assert.Len(t, first.running, 10)
	})
}

func TestScenarioBalanceWaitsAndMovesATenthAtATime(t *testing.T) {
	scenario(t, 2, 40, defaults, func(t *testing.T, f *fleet) {
		f.spawn("a", "old")
		f.spawn("b", "old")
		f.pass(29 * time.Second)
		assert.Zero(t, f.moves())
		for range 40 {
			f.pass(time.Millisecond)
			assert.LessOrEqual(t, f.stored().Placements.InTransition("g"), 4)
		}
		assert.Equal(t, 20, f.moves())
		assert.Equal(t, []int{10, 10, 10, 10}, f.loads())
	})
}

func TestScenarioAnAnswerThatWasOvertakenStartsNothing(t *testing.T) {
	scenario(t, 1, 2, defaults, func(t *testing.T, f *fleet) {
		f.send(f.processes[0])
		f.deliver(0)
		f.turn()
		f.collect()
		late := f.letters[0]
		f.letters = nil
		assert.Len(t, late.list.Grants, 2)
		f.spawn("n", "old")
		f.pass(35 * time.Second)
		f.receive(late)
		assert.Equal(t, []int{1, 1}, f.loads())
	})
}

func TestScenarioAnOwnerThatIsCutOffWritesOnAndIsRefused(t *testing.T) {
	scenario(t, 2, 2, defaults, func(t *testing.T, f *fleet) {
		old, next := f.processes[0], f.processes[1]
		sub := slices.Collect(maps.Keys(old.running))[0]
		old.cut = true
		f.pass(3 * timeout)
		assert.Less(t, old.running[sub].position, f.position[sub])
		assert.Equal(t, f.position[sub], next.running[sub].position)
	})
}

func TestScenarioTwoVersionsThatStayComeToRest(t *testing.T) {
	scenario(t, 2, 12, defaults, func(t *testing.T, f *fleet) {
		f.spawn("canary", "new")
		f.pass(119 * time.Second)
		assert.Zero(t, f.moves())
		f.pass(10 * time.Second)
		assert.Equal(t, 4, f.moves())
		assert.Equal(t, []int{4, 4, 4}, f.loads())
	})
}
