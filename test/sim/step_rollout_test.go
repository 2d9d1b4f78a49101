package sim

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/model"
)

// replaceWhileReady replaces the workers as Kubernetes does, with a minReadySeconds.
func (f *fleet) replaceWhileReady(seconds int) (replaced int) {
	for i, old := range f.living() {
		pod := f.spawn(fmt.Sprint("new-", i), "new")
		for range seconds {
			f.pass(time.Second)
			if !pod.real.Ready() {
				return replaced
			}
		}
		f.announce(old, false)
		replaced++
	}
	return replaced
}

func TestScenarioABadVersionThatChangesItsCheckpointsFormStopsItsRollout(t *testing.T) {
	for every, minReady := range map[time.Duration]int{5 * time.Second: 30, time.Minute: 30 + 4*63} {
		t.Run(every.String(), func(t *testing.T) { rollOutAnotherForm(t, every, minReady) })
	}
}

func rollOutAnotherForm(t *testing.T, every time.Duration, minReady int) {
	t.Helper()
	var j job
	reshape := func(_ context.Context, _ *client.Share, last any) (any, error) {
		if _, isOld := last.(float64); isOld {
			return map[string]any{"page": last}, nil
		}
		return last, errPoll
	}
	byVersion := func(o *client.Options) {
		if o.Labels[model.VersionLabel] == "new" {
			step := client.Step(client.StepOptions{Every: every}, reshape)
			o.Handlers = map[string]client.Handler{"s{1..8}": step}
		}
	}
	withSteps(t, 8, byVersion, j.every(every), func(f *fleet) {
		for _, id := range []string{"b", "c", "d"} {
			f.spawn(id, "old")
		}
		f.pass(30 * time.Second)
		assert.LessOrEqual(t, f.replaceWhileReady(minReady), 1)
		f.pass(time.Minute + 3*every)
		assert.Equal(t, model.VerdictFailing, f.rollout("new").Verdict)
		assert.GreaterOrEqual(t, f.healthNow().Working, 6)
	})
}

func TestScenarioARareErrorOnTheOldVersionDoesNotExcuseABadOne(t *testing.T) {
	var hasErred sync.Map
	j := job{then: func(share *client.Share, _ int) error {
		if _, again := hasErred.LoadOrStore(fmt.Sprint(share.Subscription, share.Token), true); !again {
			return errPoll
		}
		return nil
	}}
	broken := job{then: func(*client.Share, int) error { return errPoll }}
	byVersion := func(o *client.Options) {
		if o.Labels[model.VersionLabel] == "new" {
			o.Handlers = map[string]client.Handler{"s{1..8}": broken.every(5 * time.Second)}
		}
	}
	withSteps(t, 8, byVersion, j.every(5*time.Second), func(f *fleet) {
		f.spawn("b", "old")
		f.spawn("c", "old")
		f.pass(30 * time.Second)
		assert.Equal(t, 1, f.replaceWhileReady(62))
		f.pass(time.Minute)
		for range 300 {
			require.Equal(t, model.VerdictFailing, f.rollout("new").Verdict)
			f.pass(time.Second)
		}
	})
}

func TestScenarioATenantWhoseRunsFailAfterSomeStepsFailsNoVersion(t *testing.T) {
	var broken atomic.Bool
	var firstSteps sync.Map
	j := job{then: func(share *client.Share, _ int) error {
		first, _ := firstSteps.LoadOrStore(fmt.Sprint(share.Subscription, share.Token), time.Now())
		began, _ := first.(time.Time)
		if share.Subscription == "s1" && broken.Load() && time.Since(began) > 25*time.Second {
			return errPoll
		}
		return nil
	}}
	withSteps(t, 2, asItIs, j.every(2*time.Second), func(f *fleet) {
		f.pass(10 * time.Second)
		first := f.living()[0]
		f.spawn("canary", "new")
		f.pass(time.Second)
		f.announce(first, false)
		f.pass(5 * time.Second)
		f.spawn("second", "old")
		broken.Store(true)
		for range 200 {
			f.pass(time.Second)
			assert.NotEqual(t, model.VerdictFailing, f.rollout("new").Verdict)
		}
	})
}

func TestScenarioAGoodRolloutOfStepsOutlastsAnOutageNearItsEnd(t *testing.T) {
	for name, c := range map[string]struct{ names, oldWorkersLeft int }{
		"with an old worker": {6, 1}, "without one": {6, 0}, "with one name": {1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			var down atomic.Bool
			j := job{takes: time.Second, then: func(*client.Share, int) error {
				if down.Load() {
					return errPoll
				}
				return nil
			}}
			withSteps(t, c.names, asItIs, j.every(2*time.Second), func(f *fleet) {
				f.spawn("second", "old")
				f.pass(20 * time.Second)
				old := f.living()
				f.spawn("third", "new")
				f.pass(time.Second)
				for _, p := range old[c.oldWorkersLeft:] {
					f.announce(p, false)
				}
				for !f.leaderView().Rollouts.Current("g").HasStepped {
					f.passFinely(100 * time.Millisecond)
				}
				for second := 0; second < 100 || f.rollout("new").Verdict != model.VerdictComplete; second++ {
					down.Store(second < 90)
					if second == 120 && c.oldWorkersLeft > 0 {
						f.announce(old[0], false)
					}
					require.NotEqual(t, model.VerdictFailing, f.rollout("new").Verdict, second)
					require.Less(t, second, 600)
					f.pass(time.Second)
				}
				assert.Equal(t, c.names, f.rollout("new").Stepped)
			})
		})
	}
}
