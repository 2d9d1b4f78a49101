package sim

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestWhateverHappensASuccessorGetsTheLastConfirmedCheckpoint(t *testing.T) {
	eachSeed(t, 16, func(t *testing.T, seed uint64) uint64 {
		t.Helper()
		f := newFleet(t, seed, 5, func(w *model.Workload) { w.StopWhenCutOff = seed%2 == 0 })
		f.saves = &saveLog{
			confirmed: map[string][]saved{}, granted: map[string]map[int64]saved{},
			ran:        map[*process]map[string]uint64{},
			unreported: map[string][]uint64{}, confirmedAtEnd: map[model.Grant]int{},
		}
		f.onPlacement = f.saves.notePlacement
		f.staged = int(seed%3) * 50
		f.pass(3 * time.Second)
		f.faults.Store(true)
		for range 1500 {
			f.world.step()
		}
		f.recover()
		f.pass(3 * time.Second)
		for _, p := range f.living() {
			f.announce(p, false)
		}
		f.spawn("last", "old")
		f.pass(15 * time.Second)
		assert.Positive(t, f.checkNoSaveWasLost())
		return f.end()
	})
}

// withSteps lets real workers run one handler for each of so many subscriptions.
func withSteps(t *testing.T, names int, adjust func(*client.Options), h client.Handler, play func(*fleet)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 1, names, defaults)
		f.realShare = 100
		f.adjustReal = func(o *client.Options) {
			o.Handlers = map[string]client.Handler{f.workload.Subscriptions[0]: h}
			adjust(o)
		}
		f.spawn("first", "old")
		play(f)
		f.end()
	})
}

func asItIs(*client.Options) {}

// replaceWorker starts a worker, and lets the oldest drain.
func (f *fleet) replaceWorker(id string) {
	old := f.living()[0]
	f.spawn(id, "old")
	f.passFinely(time.Second)
	f.announce(old, false)
}

// notes are what handlers tell a test.
type notes[T any] struct {
	mu  sync.Mutex
	all []T
}

func (n *notes[T]) add(note T) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.all = append(n.all, note)
}

func (n *notes[T]) get() []T {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.all)
}

func TestScenarioAPeriodicStepKeepsItsPeriodThroughHandoversAndFailovers(t *testing.T) {
	var starts notes[time.Time]
	job := func(ctx context.Context, _ *client.Share, last int) (int, error) {
		assert.Len(t, starts.get(), last, "no step is repeated")
		starts.add(time.Now())
		time.Sleep(4 * time.Second)
		return last + 1, ctx.Err()
	}
	withSteps(t, 1, asItIs, client.Step(client.StepOptions{Every: 30 * time.Second}, job), func(f *fleet) {
		for i := range 20 {
			f.replaceWorker(fmt.Sprint("w", i))
			if i%4 == 3 {
				f.elect()
			}
			f.passFinely(12 * time.Second)
		}
		all := starts.get()
		require.Greater(t, len(all), 7)
		for i := range all[1:] {
			assert.InDelta(t, 30, all[i+1].Sub(all[i]).Seconds(), 3)
		}
	})
}

func TestScenarioAFailingPeriodicStepStaysFailingUntilAStepSucceeds(t *testing.T) {
	var mended, tries notes[bool]
	job := func(context.Context, *client.Share, int) (int, error) {
		works := len(mended.get()) > 0
		tries.add(works)
		if len(tries.get()) > 4 { // its calls are refused at first, and time out later
			time.Sleep(45 * time.Second)
		}
		if !works {
			return 0, assert.AnError
		}
		return 0, nil
	}
	withSteps(t, 1, asItIs, client.Step(client.StepOptions{Every: 2 * time.Minute}, job), func(f *fleet) {
		failing := func() bool { return f.leaderView().Placements.Get(state.Name("g", "s1")).Failing() }
		for began := time.Now(); f.leaderView().Placements.Get(state.Name("g", "s1")).Streak == 0; f.pass(time.Second) {
			require.Less(t, time.Since(began), 5*time.Minute, "a period, and three tries")
		}
		f.pass(10 * time.Second)
		for range 150 {
			require.True(t, failing())
			f.pass(time.Second)
		}
		mended.add(true)
		f.pass(5 * time.Minute)
		assert.False(t, failing())
	})
}

func TestScenarioAHandlerLearnsWhyItMustStopAndByWhen(t *testing.T) {
	const grace = 9 * time.Second
	for name, c := range map[string]struct {
		cause  func(*fleet)
		reason string
		intent client.Intent
		left   time.Duration
	}{
		"a pause": {func(f *fleet) { f.remedy(model.RemedyPause, "s1") }, "paused", "", grace},
		"a drain": {func(f *fleet) { f.replaceWorker("next") }, "drained", client.Graceful, grace},
		"the last worker": { // it has waited for a successor for 3 of its drain's 10 seconds
			func(f *fleet) { f.announce(f.living()[0], false) }, "drained", client.Graceful, 7 * time.Second,
		},
		"a second process": {func(f *fleet) { f.spawn("first", "old") }, client.StopLost, "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			var stops notes[client.Stop]
			var left notes[time.Duration]
			handler := func(ctx context.Context, share *client.Share) error {
				share.Sleep(ctx, time.Hour)
				stop, _ := share.Stop()
				stops.add(stop)
				left.add(time.Until(stop.Deadline))
				<-ctx.Done()
				left.add(time.Until(stop.Deadline))
				return nil
			}
			withSteps(t, 1, func(o *client.Options) { o.Grace = grace }, handler, func(f *fleet) {
				f.passFinely(5 * time.Second)
				c.cause(f)
				f.passFinely(grace + 2*time.Second)
				require.Len(t, left.get(), 2)
				assert.Equal(t, c.reason, stops.get()[0].Reason)
				assert.Equal(t, c.intent, stops.get()[0].Intent)
				assert.InDelta(t, c.left.Seconds(), left.get()[0].Seconds(), 0.5)
				assert.Zero(t, left.get()[1], "the context ends at the deadline")
			})
		})
	}
}

func TestScenarioAFlushWaitsThroughAnOutageAndFailsForAReplacedOwner(t *testing.T) {
	var results notes[error]
	var asked chan bool
	handler := func(ctx context.Context, share *client.Share) error {
		for {
			select {
			case <-asked:
				results.add(cmp.Or(share.Save(len(results.get())+1), share.Flush(context.WithoutCancel(ctx))))
			case <-ctx.Done():
				return nil
			}
		}
	}
	withSteps(t, 1, asItIs, handler, func(f *fleet) {
		asked = make(chan bool, 1)
		f.passFinely(5 * time.Second)
		flushWhileCutOff := func(length time.Duration) {
			before := len(results.get())
			f.setWeather(f.processes[0], cutOff)
			asked <- true
			f.passFinely(length)
			require.Len(t, results.get(), before)
			f.setWeather(f.processes[0], calm)
			f.passFinely(5 * time.Second)
		}
		flushWhileCutOff(time.Second)
		assert.Equal(t, []error{nil}, results.get())
		f.adjustReal = nil
		f.spawn("next", "old")
		flushWhileCutOff(3 * timeout)
		assert.ErrorIs(t, results.get()[1], client.ErrLost)
		assert.Equal(t, "1", f.leaderView().Checkpoints.Get(state.Name("g", "s1")).Value)
	})
}

func TestScenarioAllCheckpointsOfAFullWorkerReachItsSuccessor(t *testing.T) {
	const names = 400 // more than one heartbeat carries
	var resumed notes[string]
	handler := func(ctx context.Context, share *client.Share) error {
		var value string
		if found, _ := share.Checkpoint(&value); found {
			resumed.add(value[:4])
		}
		<-ctx.Done()
		assert.ErrorContains(t, share.Save(fmt.Sprintf("%1023s", "")), "it may have 1024")
		return share.Save(fmt.Sprintf("%-1022s", "last"))
	}
	withSteps(t, names, asItIs, handler, func(f *fleet) {
		f.passFinely(5 * time.Second)
		f.replaceWorker("next")
		f.passFinely(10 * time.Second)
		assert.Equal(t, slices.Repeat([]string{"last"}, names), resumed.get())
	})
}

func TestScenarioStepResultOverridesEarlierSave(t *testing.T) {
	var starts notes[string]
	scan := func(_ context.Context, share *client.Share, page string) (string, error) {
		starts.add(page)
		return "", share.Save("page 2")
	}
	withSteps(t, 1, asItIs, client.Step(client.StepOptions{Every: 2 * time.Second}, scan), func(f *fleet) {
		f.passFinely(15 * time.Second)
		assert.Equal(t, []string{"", ""}, starts.get()[:2])
	})
}

func TestScenarioAStepThatWasCutShortLeavesItsPeriodToTheSuccessor(t *testing.T) {
	var starts notes[bool]
	job := func(ctx context.Context, _ *client.Share, _ int) (int, error) {
		starts.add(true)
		<-ctx.Done()
		return 0, nil
	}
	withSteps(t, 1, asItIs, client.Step(client.StepOptions{Every: time.Minute}, job), func(f *fleet) {
		for len(starts.get()) == 0 {
			f.pass(time.Second)
		}
		f.replaceWorker("next")
		f.passFinely(client.DefaultStepGrace + 2*time.Second)
		assert.Len(t, starts.get(), 2)
	})
}

func TestScenarioARolloutWaitsForAPeriodicStep(t *testing.T) {
	for name, c := range map[string]struct {
		version        string
		every, decided time.Duration
		onNew          error
		verdict        model.Verdict
	}{
		"it works":        {"new", time.Minute, 70 * time.Second, nil, model.VerdictComplete},
		"it fails":        {"new", time.Minute, 130 * time.Second, assert.AnError, model.VerdictFailing},
		"it is due later": {"new", 4 * time.Minute, 130 * time.Second, nil, model.VerdictComplete},
		"no new label":    {"old", time.Minute, 70 * time.Second, nil, model.VerdictComplete},
	} {
		var steps notes[bool]
		job := func(_ context.Context, _ *client.Share, last int) (int, error) {
			steps.add(true)
			if last > 0 {
				return last + 1, c.onNew
			}
			return 1, nil
		}
		withSteps(t, 1, asItIs, client.Step(client.StepOptions{Every: c.every}, job), func(f *fleet) {
			for len(steps.get()) == 0 {
				f.pass(time.Second)
			}
			began := time.Now()
			old := f.living()[0]
			f.spawn("second", c.version)
			f.passFinely(time.Second)
			f.announce(old, false)
			f.pass(50 * time.Second)
			assert.Equal(t, model.VerdictProgressing, f.rollout(c.version).Verdict, name)
			f.pass(time.Until(began.Add(c.decided)))
			assert.Equal(t, c.verdict, f.rollout(c.version).Verdict, name)
		})
	}
}
