package failures

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// NewVersion says which processes a rollout brings.
type NewVersion struct {
	// Version is their label "version".
	Version string `json:"version,omitempty"`
	// Since is set in a group without that label. The processes that started from then on are the new version.
	Since time.Time `json:"since,omitzero"`
}

// Includes reports whether a process with this label and start belongs to the new version.
func (v NewVersion) Includes(version string, startedAt time.Time) bool {
	return version == v.Version && !startedAt.Before(v.Since)
}

// Marks are a subscription's bad runs on the new version of a rollout.
type VersionFailures struct {
	// Rollout is the Number of that rollout, and NewVersion a copy of its field.
	Rollout uint64 `json:"rollout"`
	NewVersion
	// At has their times, the oldest first. It is never empty.
	At []time.Time `json:"at"`
	// Proof is how long a run on the new version must last to clear them.
	Proof time.Duration `json:"proof_ns"`
	// Rested is true if those runs have made the subscription rest. Others lasted meanwhile, so it was no outage.
	Rested bool `json:"rested,omitempty"`
	// Unconfirmed is how many more marks must follow a successful step of the group, to rule out an outage.
	Unconfirmed int `json:"unconfirmed,omitempty"`
	// Reshaped is true if an old version has failed from a value whose form the new one had changed.
	Reshaped bool `json:"reshaped,omitempty"`
}

// Severity says how much the marks of one subscription weigh against a version.
type Severity string

// Each severity includes the earlier ones.
const (
	// Marked keeps balancing from the version.
	Marked Severity = "marked"
	// Pausing makes its workers unready.
	Pausing Severity = "pausing"
	// Failing makes the verdict "failing".
	Failing Severity = "failing"
)

// failingMarks over failingSpan or more make a version failing. A shorter outage can cause as many.
const (
	pausingMarks = 2
	failingMarks = 3
	failingSpan  = 20 * time.Second
)

// Last returns the time of the newest mark.
func (m *VersionFailures) Last() time.Time { return m.At[len(m.At)-1] }

// Pausing reports whether the marks pause the rollout.
func (m *VersionFailures) Pausing() bool { return len(m.At) >= pausingMarks }

// Failing reports whether the marks make the version failing.
func (m *VersionFailures) Failing() bool {
	// Retries come quickly, so a brief outage could cause enough marks; they must span some time too.
	return len(m.At) >= failingMarks && (m.Rested || m.Unconfirmed == 0 && m.Last().Sub(m.At[0]) >= failingSpan)
}

// PausedAt is the time of the mark that has made them Pausing.
func (m *VersionFailures) PausedAt() time.Time { return m.At[pausingMarks-1] }

// A subscription tries a failing version again after as long as it has had marks, from firstTry to longestTry.
const (
	firstTry   = 30 * time.Second
	longestTry = 10 * time.Minute
)

// TryAt returns when a subscription that is BackOnOld tries the new version again. The wait for a failing version
// counts from the start of that run, and anew from each step of an undo.
func (s Status) RetryNewVersionAt(versionFailing bool, undoneAt time.Time) time.Time {
	if !versionFailing {
		return s.Since.Add(MinHealthyRun)
	}
	from := model.Later(s.VersionFailures.Last(), model.Later(s.Since, undoneAt))
	// Wait longer the longer the version has been failing.
	return from.Add(min(max(firstTry, from.Sub(s.VersionFailures.At[0])), longestTry))
}

// ProbeWait returns how long after TryAt a subscription waits for the result of another, the rollout's probe. When a
// probe has lost its marks, as the last one did at probedAt, each subscription gets a try of its own.
func (m *VersionFailures) ProbeWait(probe *VersionFailures, probedAt time.Time) time.Duration {
	switch {
	// The probe has worked since this mark, so the version may be repaired.
	case !m.Last().After(probedAt):
		return 0
	// The probe still fails there, so the others need not try.
	case probe.Pausing():
		return longestTry
	}
	return m.Proof // the probe's failure may have been transient, and the rollout goes on meanwhile
}
