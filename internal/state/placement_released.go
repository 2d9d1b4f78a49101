package state

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
)

// A released leader may take over at any time. So a placement keeps the fields that such a leader reads, although no
// rule reads them any more.

// fillReleasedFields derives those fields. Version e4b7771 reads Losses. Version 3a8643e finds a version failing if two
// bad runs have Convicts, and ignores those that are Redeemed.
func (x *Placement) fillLegacyFields() {
	x.Losses = x.newestCrashes()
	x.FirstFailing = nil
	var marks []time.Time
	if x.VersionFailures != nil {
		marks = x.VersionFailures.At
		if x.Streak > 0 && x.VersionFailures.Pausing() {
			x.FirstFailing = &x.VersionFailures.Version
		}
	}
	x.BadRuns = slices.Clone(x.BadRuns) // readers share the old record's slice
	for i := range x.BadRuns {
		run := &x.BadRuns[i]
		run.Convicts = slices.ContainsFunc(marks, run.At.Equal) && run.Version == x.VersionFailures.Version
		run.Redeemed = !run.Convicts && i < len(x.BadRuns)-x.Streak
	}
}

// newestCrashes returns the last three crashes in BadRuns, in the form in which Placement.Losses stores them.
func (x *Placement) newestCrashes() (crashes []failures.BadRun) {
	const kept = 3
	for _, run := range x.BadRuns {
		if !run.Failed {
			crashes = append(crashes, failures.BadRun{Process: run.Process, At: run.At, Version: run.Version})
		}
	}
	return crashes[max(0, len(crashes)-kept):]
}

// loaded fills in BadRuns from Losses, for a record that version e4b7771 of coordsvc wrote. If the subscription is
// resting, all those crashes count as its streak.
func (x *Placement) afterLoad() {
	if len(x.BadRuns) > 0 {
		return
	}
	x.BadRuns = x.Losses
	if x.Resting {
		x.Streak = len(x.BadRuns)
	}
}
