package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

// jobSteps are what one run of a job, with the id "a", can send or suffer.
var jobSteps = map[string]func(*world){
	"heartbeat": func(w *world) {
		hb := heartbeatOf(0)
		hb.Transient = true
		w.beat(hb)
	},
	"next run": func(w *world) {
		hb := heartbeatOf(0)
		hb.Transient = true
		hb.Incarnation = "two"
		w.beat(hb)
	},
	"drain":   func(w *world) { w.endJob(model.IntentGraceful, false) },
	"finish":  func(w *world) { w.endJob(model.IntentGraceful, true) },
	"fail":    func(w *world) { w.endJob(model.IntentHealthFailure, true) },
	"silence": func(w *world) { w.status(timeout+1, "a") },
}

func (w *world) endJob(intent model.Intent, finished bool) {
	w.announce(&model.Shutdown{
		Group: model.DefaultGroup, InstanceID: "a", Incarnation: "one", Intent: intent, Transient: true,
		DrainTimeout: time.Second, HasDrainTimeout: true, Finished: finished,
	})
}

func TestEmitStatus_ATransientPeerEmitsEventsOnlyInTrouble(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		steps, events []string
		kept          bool
	}{
		"succeeds":                 {steps: []string{"heartbeat", "drain", "finish"}},
		"its heartbeat comes last": {steps: []string{"finish", "heartbeat", "finish"}},
		"fails": {
			[]string{"heartbeat", "fail"}, []string{"peer.draining a", "peer.terminated a"}, true,
		},
		"fails in its drain":   {[]string{"heartbeat", "drain", "fail"}, []string{"peer.terminated a"}, true},
		"crashes":              {[]string{"heartbeat", "silence"}, []string{"peer.stale a"}, true},
		"crashes in its drain": {[]string{"heartbeat", "drain", "silence"}, []string{"peer.terminated a"}, true},
		"recovers": {
			[]string{"heartbeat", "silence", "heartbeat"}, []string{"peer.stale a", "peer.recovered a"}, true,
		},
		"runs again after a crash": {
			[]string{"heartbeat", "silence", "next run"}, []string{"peer.stale a", "peer.recovered a"}, true,
		},
		"runs again under its id": {[]string{"heartbeat", "finish", "next run"}, nil, true},
	} {
		w := newWorld(t, start, timeout)
		var events []string
		for _, step := range c.steps {
			jobSteps[step](w)
			events = append(events, w.says()...)
		}
		assert.Equal(t, c.events, events, name)
		assert.Equal(t, c.kept, w.status(time.Minute, "a") != "", name)
	}
}

func TestForgetTransient_DeletesTheRecordWithoutAnEvent(t *testing.T) {
	t.Parallel()
	around(t, transientRetention, [3]model.Status{model.StatusTerminated, "", ""},
		func(w *world, at time.Duration) model.Status {
			w.endJob(model.IntentGraceful, true)
			status := w.status(at, "a")
			assert.Empty(t, w.says())
			return status
		})
}
