package placement

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A checkpoint is often replaced several times by the same mistake, as when a person repeats a wrong command, or a job
// runs it every night. The value worth keeping is then the one from before the first replacement.
const (
	// A subscription keeps maxEarlier values for each cause, which always include the newestKept.
	maxEarlier = 5
	newestKept = 2
	// sameSeries is the longest time between two replacements that count as the same series.
	sameSeries = 26 * time.Hour
)

func archiveSuperseded(d *state.Draft, f state.FormerCheckpoint) {
	if f.Value == "" || f.Cause == model.LostByRollout {
		return
	}
	f.Earlier = true
	if outdated := setAsideValueOfRun(&d.State, &f); outdated != nil {
		d.DeleteFormer(outdated)
	}
	// All writes of one ledger entry have the same time, but the keys must differ.
	for d.EarlierFormerValues.Get(f.Name()) != nil {
		f.LostAt = f.LostAt.Add(time.Nanosecond)
	}
	putFormer(d, &f)
	var all []*state.FormerCheckpoint
	for _, earlier := range d.EarlierFormerValues.All(f.Group, f.Subscription, string(f.Cause)) {
		all = append(all, earlier)
	}
	if len(all) > maxEarlier {
		d.DeleteFormer(leastUseful(all[:len(all)-newestKept]))
	}
}

// leastUseful returns the newest value that only continues a series, or else the oldest.
func leastUseful(oldestFirst []*state.FormerCheckpoint) *state.FormerCheckpoint {
	for _, f := range slices.Backward(oldestFirst) {
		if f.Repeated {
			return f
		}
	}
	return oldestFirst[0]
}

// importFormer stores a previous checkpoint value from another store, unless this store has it already. It skips values
// that were kept for a rollout, because this store does not know that rollout.
func importFormer(d *state.Draft, f state.FormerCheckpoint) {
	for known := range d.AllFormerCheckpoints(f.Group, f.Subscription) {
		if known.Cause == f.Cause && known.Value == f.Value && known.LostAt.Sub(f.LostAt).Abs() < time.Second {
			return
		}
	}
	if f.Cause != model.LostByRollout {
		f.LostAt = model.Earlier(f.LostAt, d.Now.UTC())
		addFormer(d, &f)
	}
}
