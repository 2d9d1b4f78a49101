package state

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Rollout is one attempt to bring a version into a group. The table of its transitions is at the top of
// rules/placement/rollout.go.
type Rollout struct {
	InIncident

	Group string `json:"group"`
	// Number is the number of the ledger entry in which the rollout began.
	Number uint64 `json:"number"`
	failures.NewVersion
	// From has the versions that it replaces.
	From    []string  `json:"from,omitempty"`
	BeganAt time.Time `json:"began_at"`
	// EndedAt and End are zero while it is the group's current rollout.
	EndedAt time.Time  `json:"ended_at,omitzero"`
	End     RolloutEnd `json:"end,omitempty"`
	// UndoneAt is when a worker of the new version last began to drain, which suggests a rollback. It is reset when
	// another worker drains, or a new one joins.
	UndoneAt time.Time `json:"undone_at,omitzero"`
	// LostAt is when a new worker crashed, if none has joined or drained since.
	LostAt time.Time `json:"lost_at,omitzero"`
	// OutageAt is when a retry last failed on an old version too, which indicates an outage rather than a bad version.
	OutageAt time.Time `json:"outage_at,omitzero"`
	// Probe is the one failed subscription that retries the new version on behalf of the others, or "". ProbedAt is
	// when the previous probe's failures stopped counting.
	Probe    string    `json:"scout,omitempty"`
	ProbedAt time.Time `json:"scouted_at,omitzero"`
	// FailingSince is when subscription.rollout_failing was emitted. It is zero while that alarm is not open.
	FailingSince time.Time `json:"failing_since,omitzero"`
	// HasStepped is true once a step has succeeded on the new version.
	HasStepped bool `json:"has_stepped,omitempty"`
	// MovedAt is when a run last began on the new version, or ended on an old one.
	MovedAt time.Time `json:"moved_at,omitzero"`
	// Uncertain is true if heartbeats could not arrive for a part of the rollout, so that its times may be wrong.
	Uncertain bool `json:"uncertain,omitempty"`
	// Moves counts the grants of subscriptions that had an owner before.
	Moves int `json:"moves,omitempty"`
	// LongestGap is the longest time for which a subscription did not run, until a start in this rollout.
	LongestGap time.Duration `json:"longest_gap_ns,omitempty"`
	// LongestOverlap is the longest time for which two watched workers ran one subscription.
	LongestOverlap time.Duration `json:"longest_overlap_ns,omitempty"`

	// The remaining fields are set only for a rollout of watched workers. See rules/peers/rollout.go.

	// ReplacedAt is when a run last ended on an old version, or zero.
	ReplacedAt time.Time `json:"replaced_at,omitzero"`
	// LastSignAt is when its last worker was last heard, which is before LostAt if that worker has timed out.
	LastSignAt time.Time `json:"last_sign_at,omitzero"`
	// FirstDrainAt is the first drain whose work the new version took over, if that began before BeganAt.
	FirstDrainAt time.Time `json:"first_drain_at,omitzero"`
	// Left says why the rollout ended without completing.
	Left string `json:"left,omitempty"`
	// RolledBack is true if it has ended because other versions took its work.
	RolledBack bool `json:"rolled_back,omitempty"`
	// Fault says why it is failing, or is "" for a crash loop. RetriedAt is when workers of its version came back after
	// such a fault, or zero.
	Fault     Fault     `json:"fault,omitempty"`
	RetriedAt time.Time `json:"retried_at,omitzero"`
	// OldMessages and NewMessages are the last shares of failures that the versions have reported. HasSucceeded is true
	// once most messages have succeeded on the new one.
	OldMessages  model.MessageCounts `json:"old_messages,omitzero"`
	NewMessages  model.MessageCounts `json:"new_messages,omitzero"`
	HasSucceeded bool                `json:"has_succeeded,omitempty"`
	// ReplacedBy is the version whose watched rollout has ended this one, or "".
	ReplacedBy string `json:"replaced_by,omitempty"`
}

// Fault is a way in which a version fails without a crash.
type Fault string

// The faults.
const (
	FaultMessages Fault = "messages"
	FaultNoWork   Fault = "no_work"
)

// AttemptBegan returns since when the messages of the new version count.
func (r *Rollout) AttemptBegan() time.Time { return cmp.Or(r.RetriedAt, r.BeganAt) }

// These limits apply to rollouts of both placed and watched workers.
const (
	// RolloutsKept limits the rollouts of a group, and RolloutsKeptFor their age.
	RolloutsKept    = 20
	RolloutsKeptFor = 90 * 24 * time.Hour
	// MaxFrom limits the versions that a rollout remembers as old.
	MaxFrom = 8
)

// RolloutEnd says how a rollout has ended.
type RolloutEnd string

// The ways in which a rollout can end. It is abandoned if it is rolled back or superseded while it is not failing.
const (
	RolloutComplete  RolloutEnd = "complete"
	RolloutFailing   RolloutEnd = "failing"
	RolloutAbandoned RolloutEnd = "abandoned"
)

// Start returns the time from which the rollout's duration and its chart count.
func (r *Rollout) Start() time.Time { return cmp.Or(r.FirstDrainAt, r.BeganAt) }

// Reopened returns a copy of an ended rollout that goes on.
func (r *Rollout) Reopened() *Rollout {
	again := *r
	again.End = ""
	again.EndedAt = time.Time{}
	again.Left = ""
	again.ReplacedBy = ""
	again.RolledBack = false
	return &again
}

// ForFailureRules returns the fields that package failures needs, or the zero value if r is nil.
func (r *Rollout) ForFailureRules() failures.Rollout {
	if r == nil {
		return failures.Rollout{}
	}
	return failures.Rollout{NewVersion: r.NewVersion, Number: r.Number, BeganAt: r.BeganAt, OutageAt: r.OutageAt}
}

// OnNewVersion reports whether a worker runs the new version. It is false if r is nil.
func (r *Rollout) OnNewVersion(p *Peer) bool { return r != nil && r.Includes(p.Version(), p.StartedAt) }

// Unlabelled is true if the group's workers have no label "version".
func (r *Rollout) Unlabelled() bool { return r != nil && !r.Since.IsZero() }

// name returns the record's key. The current rollout is keyed by its group alone, and the ended ones sort after it, the
// newest first.
func (r *Rollout) name() string {
	if r.End == "" {
		return r.Group
	}
	return Name(r.Group, descending(r.Number))
}

// Rollouts is the table of current and ended rollouts.
type Rollouts struct {
	Table[*Rollout]

	byEnd, current table.Index
}

func newRollouts(family string) Rollouts {
	t := Rollouts{Table: newTable[Rollout](extensionPrefix+family, timesMove)}
	t.current = addIndex(&t.Table, func(r *Rollout, keys *table.Keys) {
		if r.End == "" {
			keys.Add()
		}
	})
	t.byEnd = addIndex(&t.Table, func(r *Rollout, keys *table.Keys) {
		if r.End != "" {
			keys.Add(timeKey(r.EndedAt))
		}
	})
	return t
}

// Current returns a group's rollout that has not ended, or nil.
func (t *Rollouts) Current(group string) *Rollout { return t.Get(group) }

// Failing returns a group's current rollout if its alarm is open, and otherwise nil.
func (t *Rollouts) Failing(group string) *Rollout {
	if r := t.Current(group); r != nil && !r.FailingSince.IsZero() {
		return r
	}
	return nil
}

// Of yields a group's rollouts, the newest first.
func (t *Rollouts) Of(group string) iter.Seq[*Rollout] {
	return func(yield func(*Rollout) bool) {
		if r := t.Current(group); r != nil && !yield(r) {
			return
		}
		t.All(group)(func(_ string, r *Rollout) bool { return yield(r) })
	}
}

// Newest returns a group's most recent rollout, or nil.
func (t *Rollouts) Newest(group string) *Rollout {
	for r := range t.Of(group) {
		return r
	}
	return nil
}

// IsOnProbation reports whether a rollout was complete less than an hour ago, so that the crashes of its version still
// count. The receiver may be nil.
func (r *Rollout) IsOnProbation(now time.Time) bool {
	return r != nil && r.End == RolloutComplete && now.Sub(r.EndedAt) < time.Hour
}

// Before returns the rollout that came before r in its group, or nil.
func (t *Rollouts) Before(r *Rollout) *Rollout {
	for other := range t.Of(r.Group) {
		if other.Number < r.Number {
			return other
		}
	}
	return nil
}

// LastForward returns a group's newest rollout that was not a rollback of the one before it, or nil.
func (t *Rollouts) LastForward(group string) (forward *Rollout) {
	undone := true
	for _, r := range slices.Backward(slices.Collect(t.Of(group))) {
		undone = !undone && r.undoes(forward)
		if !undone {
			forward = r
		}
	}
	return forward
}

func (r *Rollout) undoes(before *Rollout) bool {
	if r.Unlabelled() {
		return before.End != RolloutComplete
	}
	return slices.Contains(before.From, r.Version)
}

// EndedBy yields the rollouts that had ended by a time.
func (t *Rollouts) EndedBy(at time.Time) iter.Seq[*Rollout] { return due(&t.Table, t.byEnd, at) }

// Contains reports whether the rollout is stored in this table. Placed and watched rollouts have separate tables.
func (t *Rollouts) Contains(r *Rollout) bool {
	stored := t.Get(r.name())
	return stored != nil && stored.Number == r.Number && stored.Version == r.Version
}

// AllCurrent yields the rollouts that have not ended.
func (t *Rollouts) AllCurrent() iter.Seq[*Rollout] {
	return func(yield func(*Rollout) bool) {
		for name := range t.Span(t.current).From("") {
			if !yield(t.Get(name)) {
				return
			}
		}
	}
}

// PutRollout writes the record of a rollout of placed workers.
func (d *Draft) PutRollout(r *Rollout) {
	d.putRollout(&d.Rollouts, r)
	if r.End != "" {
		delete(d.rolloutCursor, r.Group)
		delete(d.lastSuccess, r.Group)
	}
	d.EnqueueGroup(r.Group)
}

// putRollout writes a rollout's record. Current and ended rollouts have different keys, so it also deletes the record
// under the other key.
func (d *Draft) putRollout(t *Rollouts, r *Rollout) {
	d.trackBeginOrEnd(t, r)
	other := Name(r.Group, descending(r.Number))
	if r.End != "" {
		other = r.Group
		d.RecordSample(r)
	} else {
		d.startGapsAnew(t.Get(other))
	}
	put(d, &t.Table, other, nil)
	put(d, &t.Table, r.name(), r)
}

func (p *Peer) availableKeys(keys *table.Keys) {
	if p.IsAvailable() {
		keys.Add(p.Group, p.Version(), timeKey(p.StartedAt))
	}
}

// CountAvailableOn counts a group's placed workers of one version that can get work.
func (t *Peers) CountAvailableOn(group, version string) int {
	return t.Span(t.byAvailable, group, version).Count()
}

// HasMixedAvailable reports whether the placed workers that can get work run more than one version.
func (t *Peers) HasMixedAvailable(group string) bool {
	open := t.Span(t.byAvailable, group)
	first, _ := open.First("")
	version, _ := SplitName(first)
	_, more := open.First(table.After(version))
	return more
}

// Versions yields the versions of a group's workers.
func (t *Peers) Versions(group string) iter.Seq[string] {
	return t.CountedKeys(t.workerCounts).Under(group, versions).Parts()
}

// AnyOnNewVersion reports whether any worker of the rollout's new version can get work.
func (t *Peers) AnyOnNewVersion(r *Rollout) bool {
	_, found := t.Span(t.byAvailable, r.Group, r.Version).First(timeKey(r.Since))
	return found
}

// AnyOldAfter reports whether a version that a rollout replaces has a worker that has started after a time, and can get
// work.
func (t *Peers) AnyOldAfter(r *Rollout, after time.Time) bool {
	return slices.ContainsFunc(r.From, func(version string) bool {
		_, found := t.Span(t.byAvailable, r.Group, version).First(timeKey(after.Add(time.Nanosecond)))
		return found
	})
}

// AnyOnOldVersion reports whether any worker of another version than the rollout's can get work.
func (t *Peers) AnyOnOldVersion(r *Rollout) bool {
	open := t.Span(t.byAvailable, r.Group)
	first, found := open.First("")
	_, later := open.First(table.After(r.Version))
	return later || found && first < Name(r.Version, timeKey(r.Since))
}

// RolloutCursor returns the key of the group's first placement that may not have run on the rollout's new version yet,
// or "".
func (d *Draft) RolloutCursor(group string) string { return d.rolloutCursor[group] }

// SetRolloutCursor stores the position at which the next search for such a placement resumes.
func (d *Draft) SetRolloutCursor(group, name string) {
	if d.rolloutCursor == nil {
		d.rolloutCursor = map[string]string{}
	}
	d.rolloutCursor[group] = name
}

// LastSuccess returns when a step last succeeded in a rollout, on any version. It is zero after a failover.
func (d *Draft) LastSuccess(r *Rollout) time.Time { return d.lastSuccess[r.Group] }

// SetLastSuccess records that a step has succeeded during a rollout.
func (d *Draft) SetLastSuccess(r *Rollout, at time.Time) {
	if d.lastSuccess == nil {
		d.lastSuccess = map[string]time.Time{}
	}
	d.lastSuccess[r.Group] = model.Later(d.lastSuccess[r.Group], at)
}

// BeginRollout stores a rollout of placed work that begins now. The group must have no current one.
func (d *Draft) BeginRollout(r *Rollout) {
	r.Number = d.Number
	r.BeganAt = d.Now.UTC()
	r.MovedAt = r.BeganAt
	d.PutRollout(r)
	d.ForgetExcessRollouts(&d.Rollouts, r.Group)
}
