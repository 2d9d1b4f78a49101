package state

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
)

// A replica that runs an older release may become the leader at any time. So a placement keeps the fields that older
// releases read, although the current rules no longer use them.

// fillLegacyFields derives the fields that only older releases read. Release e4b7771 reads Losses. Release 3a8643e
// considers a version failing if two bad runs have Convicts set, and ignores those with Redeemed.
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

// afterLoad fills in BadRuns from Losses, for a record that version e4b7771 of coordsvc wrote. If the subscription is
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
