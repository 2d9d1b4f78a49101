package query

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestWake_WakesOnlyTheChangedGroup(t *testing.T) {
	t.Parallel()
	d := &state.Draft{State: state.New()}
	rd := New(Options{View: d.View})
	waiting := map[string]wakeup{"election": rd.signals.elections.on(state.Name("troubled", "e"))}
	for _, group := range []string{"calm", "troubled", ""} {
		waiting["takeovers/"+group] = rd.signals.takeovers.on(group)
		waiting["events/"+group] = rd.signals.events.on(group)
	}
	d.Open(time.Time{})
	r := rules.Rules{Config: model.DefaultConfig()}
	_, err := r.Peers().ApplyShutdown(d, &model.Shutdown{
		Group: "troubled", InstanceID: "a", Intent: model.IntentGraceful, Subscriptions: []string{"s"},
		HasSubscriptions: true,
	}, false, model.Clock{})
	require.NoError(t, err)
	rd.Wake(d)
	var woken []string
	for name, changed := range waiting {
		select {
		case <-changed.fired:
			woken = append(woken, name)
		default:
		}
	}
	assert.ElementsMatch(t, []string{"takeovers/troubled", "events/troubled", "takeovers/", "events/"}, woken)
}

func TestWakeup_RateLimitsEachSlotSeparately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s signal
		var all sync.WaitGroup
		began, crowd, neighbour := time.Now(), s.on("crowded"), s.on("calm")
		s.fireAll()
		for range 1000 {
			all.Go(func() { crowd.wait(t.Context()) })
		}
		synctest.Wait()
		neighbour.wait(t.Context())
		assert.Zero(t, time.Since(began))
		all.Wait()
		assert.Equal(t, 498*time.Millisecond, time.Since(began))
	})
}
