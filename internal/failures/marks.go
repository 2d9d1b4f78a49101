package failures

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// NewVersion identifies the processes that belong to the new version of a rollout.
type NewVersion struct {
	// Version is the value of their "version" label.
	Version string `json:"version,omitempty"`
	// Since is set in a group without that label. The processes that started from then on are the new version.
	Since time.Time `json:"since,omitzero"`
}

// Includes reports whether a process with this label and start belongs to the new version.
func (v NewVersion) Includes(version string, startedAt time.Time) bool {
	return version == v.Version && !startedAt.Before(v.Since)
}

// VersionFailures records a subscription's failures and crashes on the new version of a rollout. Each of them is called
// a mark.
type VersionFailures struct {
	// Rollout is the number of the rollout, and NewVersion identifies its new version.
	Rollout uint64 `json:"rollout"`
	NewVersion
	// At has the time of each failure, the oldest first. It is never empty.
	At []time.Time `json:"at"`
	// Proof is how long a run on the new version must last to clear these failures.
	Proof time.Duration `json:"proof_ns"`
	// Rested is true if these failures have put the subscription into quarantine. Other subscriptions kept running
	// meanwhile, so the cause was not an outage.
	Rested bool `json:"rested,omitempty"`
	// Unconfirmed is how many more failures must each follow a successful step elsewhere in the group, to rule out an
	// outage.
	Unconfirmed int `json:"unconfirmed,omitempty"`
	// Reshaped is true if an old version has failed on a checkpoint whose JSON structure the new version had changed.
	Reshaped bool `json:"reshaped,omitempty"`
}

// Severity says how seriously one subscription's failures count against a rollout's new version.
type Severity string

// Each severity includes the earlier ones.
const (
	// Marked stops rebalancing from moving work to the new version.
	Marked Severity = "marked"
	// Pausing makes the new version's workers report that they are not ready, which pauses the deploy.
	Pausing Severity = "pausing"
	// Failing makes the rollout's verdict "failing".
	Failing Severity = "failing"
)

// A version is failing after failingMarks failures that span at least failingSpan. The span is needed because a brief
// outage can cause as many failures.
const (
	pausingMarks = 2
	failingMarks = 3
	failingSpan  = 20 * time.Second
)

// Last returns the time of the newest failure.
func (m *VersionFailures) Last() time.Time { return m.At[len(m.At)-1] }

// Pausing reports whether there are enough failures to pause the rollout.
func (m *VersionFailures) Pausing() bool { return len(m.At) >= pausingMarks }

// Failing reports whether there are enough failures, over a long enough time, to declare the version failing.
func (m *VersionFailures) Failing() bool {
	// Retries come quickly, so a brief outage could cause enough failures. They must therefore span some time too.
	return len(m.At) >= failingMarks && (m.Rested || m.Unconfirmed == 0 && m.Last().Sub(m.At[0]) >= failingSpan)
}

// PausedAt returns the time of the failure that paused the rollout.
func (m *VersionFailures) PausedAt() time.Time { return m.At[pausingMarks-1] }

// A subscription waits before it retries a failing version. The delay equals the time since its first failure there,
// but is at least firstTry and at most longestTry.
const (
	firstTry   = 30 * time.Second
	longestTry = 10 * time.Minute
)

// RetryNewVersionAt returns when a subscription that has moved back to an old version tries the new version again. For
// a failing version, the delay counts from the start of the current run, and restarts with each step of a rollback.
func (s Status) RetryNewVersionAt(versionFailing bool, undoneAt time.Time) time.Time {
	if !versionFailing {
		return s.Since.Add(MinHealthyRun)
	}
	from := model.Later(s.VersionFailures.Last(), model.Later(s.Since, undoneAt))
	// Wait longer the longer the version has been failing.
	return from.Add(min(max(firstTry, from.Sub(s.VersionFailures.At[0])), longestTry))
}

// ProbeWait returns how much longer a subscription postpones its retry of the new version, to await the result of the
// rollout's probe: the one subscription that retries first. probedAt is when the last probe's failures stopped
// counting.
func (m *VersionFailures) ProbeWait(probe *VersionFailures, probedAt time.Time) time.Duration {
	switch {
	// A probe was cleared since this subscription's last failure, so the version may be repaired.
	case !m.Last().After(probedAt):
		return 0
	// The probe still fails on the new version, so the others need not try it.
	case probe.Pausing():
		return longestTry
	}
	return m.Proof // the probe's failure may have been transient, and the rollout goes on meanwhile
}
