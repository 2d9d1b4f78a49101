//go:build clients && faults

package faults

import (
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// quiet is a fault that does nothing, for as long as the checks of processes need.
var quiet = workerFault{row: "nothing happens", promise: unnoticed, play: func(*slot, *rand.Rand) {
	hold((warmUp + 2*window) * sampleEvery)
}}

// pauseInSecret stands for a worker that stops sending heartbeats for no reason.
var pauseInSecret = workerFault{row: "nothing happens", promise: silent, play: func(s *slot, _ *rand.Rand) {
	s.signalAll(syscall.SIGSTOP)
	hold(heartbeatTimeout + time.Second)
	s.signalAll(syscall.SIGCONT)
}}

func TestEachCheckFindsAPlantedDefect(t *testing.T) {
	programs := buildPrograms(t)
	for name, c := range map[string]struct {
		// defect is one of testdata/goworker, and spoil one of the service's events.
		defect string
		spoil  func(*history)
		fault  workerFault
		checks []string
	}{
		"one token":         {defect: "uses one token", fault: terminate, checks: []string{"token", "api"}},
		"lingering work":    {defect: "works after it has returned", fault: terminate, checks: []string{"overlap"}},
		"a silent end":      {defect: "gives up in silence", fault: quiet, checks: []string{"recovery"}},
		"a late start":      {defect: "starts late", fault: terminate, checks: []string{"gap"}},
		"needless restarts": {defect: "keeps restarting", fault: quiet, checks: []string{"restart"}},
		"an exit":           {defect: "ends by itself", fault: quiet, checks: []string{"exit"}},
		"a busy loop":       {defect: "spins", fault: quiet, checks: []string{"spin"}},
		"leaked files":      {defect: "leaks files", fault: quiet, checks: []string{"leak"}},
		"no heartbeats":     {fault: pauseInSecret, checks: []string{"stale"}},
		"a dropped event": {
			spoil: func(h *history) { h.streamed = slices.Delete(h.streamed, 1, 2) },
			fault: terminate, checks: []string{"events"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, programs, setting{
				seed: 3, languages: []string{"go", "go"}, defect: c.defect, recovery: heartbeatTimeout,
			})
			w.play(round{workers: map[string]workerFault{stopping: c.fault}}, rand.New(rand.NewPCG(1, 1)))
			w.collectEvents()
			if c.spoil != nil {
				w.edit(c.spoil)
			}
			assert.Subset(t, checksOf(w.allFindings()), c.checks)
		})
	}
}
