package rules

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// A rollout's counts are checked every sampleEvery, and its chart gets a sample if they have changed. To save writes,
// the samples are stored with the next ledger entry that is written anyway, or else after storeAloneEvery.
const sampleEvery, storeAloneEvery = 250 * time.Millisecond, 5 * time.Second

// logRollouts adds a chart sample to the log of each current rollout, and stores the logs that have changed.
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

// markUncertain marks the rollouts that are under way just after a restart or a failover. Nobody knows what their
// workers have done meanwhile.
func markUncertain(d *state.Draft) {
	if !d.Now.Before(d.QuietUntil) || !d.Terms.HasEarlier() {
		return
	}
	for _, old := range slices.Collect(d.CurrentRollouts()) {
		if old.Uncertain || d.Full() {
			continue
		}
		r := *old
		r.Uncertain = true
		if d.WatchedRollouts.Contains(old) {
			d.PutWatchedRollout(&r)
		} else {
			d.PutRollout(&r)
		}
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
