package rules

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// A sample is taken soon after a change, but it waits for a ledger entry that is written anyway.
const sampleEvery, storeAloneEvery = 250 * time.Millisecond, 5 * time.Second

// logRollouts samples the current rollouts, and stores what the other rules have added to their logs.
func logRollouts(d *state.Draft) {
	if d.Now.Sub(d.SampledAt).Abs() >= sampleEvery {
		d.SampledAt = d.Now
		for r := range d.CurrentRollouts() {
			d.RecordSample(r)
		}
	}
	if !d.IsEmpty() || d.Now.Sub(d.LogsStoredAt).Abs() >= storeAloneEvery {
		d.StoreLogs()
	}
}

// forgetRollouts deletes the rollouts that ended long ago.
func forgetRollouts(d *state.Draft) {
	for _, t := range []*state.Rollouts{&d.Rollouts, &d.WatchedRollouts} {
		for r := range state.WhileRoom(d, t.EndedBy(d.Now.Add(-state.RolloutsKeptFor))) {
			d.ForgetRollout(t, r)
		}
	}
}
