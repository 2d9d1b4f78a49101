package state

import (
	"cmp"
	"fmt"
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

const (
	// SteadyAfter is the least time for which a watched worker must keep sending heartbeats to count as stable.
	SteadyAfter = time.Minute
	// SuspectWithin is how long after its start a process counts as crashed if it vanishes. Kubernetes resets the
	// delay of a container's restart after the same time.
	SuspectWithin = 10 * time.Minute
)

// Crash is the end of a process that sent no shutdown notification, or that announced a failure.
type Crash struct {
	model.Process

	Version string `json:"version,omitempty"`
	// OfReplacement is true if the process stood in for a lost worker.
	OfReplacement bool `json:"of_replacement,omitempty"`
	// SharedID is true if the process had taken its instance id from another that was still running.
	SharedID bool `json:"shared_id,omitempty"`
	// BeganAt is the process's first heartbeat. EndedAt is its last one, or its notification.
	BeganAt time.Time `json:"began_at"`
	EndedAt time.Time `json:"ended_at"`
}

// ExitKind says how a process has ended. The zero value means that it is still running.
type ExitKind int

// The ways in which a process can end.
const (
	EndedInOrder ExitKind = iota + 1
	Crashed
	// CameBack corrects an earlier Crashed: the process was only cut off.
	CameBack
)

// ProcessEnd says how a process has ended. rules/peers/process_end.go decides that.
type ProcessEnd struct {
	// Crash identifies the process and its lifetime. It is set even if the process did not crash.
	Crash

	How ExitKind
	// Lasted is how long the process may have lived. Announced is true if it has reported a failure.
	Lasted    time.Duration
	Announced bool
}

// IsShortLived reports whether the process has crashed within SteadyAfter of its start.
func (e *ProcessEnd) IsShortLived() bool { return e.How == Crashed && e.Lasted < SteadyAfter }

// CountsInStreak reports whether the end is a crash that may repeat itself, unlike the loss of a machine.
func (e *ProcessEnd) CountsInStreak() bool {
	return e != nil && e.How == Crashed && (e.Announced || e.Lasted < SuspectWithin)
}

// AnnouncedFailure reports whether a worker has announced that it leaves because of a failure.
func (p *Peer) AnnouncedFailure() bool {
	return p.Drain != nil && p.Drain.Intent == model.IntentHealthFailure && !p.Transient
}

// AnyWork is the placeholder subscription of the streak that counts all of a group's crashes by version. No real
// subscription can have this name, because it contains a control character.
const AnyWork = "\tany"

// LoopCrashes is how many crashes in a row make a crash loop.
const LoopCrashes = 3

// CrashStreak counts the successive crashes of a subscription's workers, under any ids. The table of its transitions
// is in rules/peers/crash_loop.go.
type CrashStreak struct {
	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	// Count is the number of successive crashes. It is 0 while the streak is dormant: see DormantSince.
	Count int `json:"count"`
	// Inherited is how many of them were on versions before that of Last.
	Inherited int `json:"inherited,omitempty"`
	// Since is the end of the first crashed process.
	Since time.Time `json:"since"`
	Last  Crash     `json:"last"`
	// Doubtful is true while Last may have been killed by a deploy. Withdrawn is true once it no longer counts.
	Doubtful  bool `json:"doubtful,omitempty"`
	Withdrawn bool `json:"withdrawn,omitempty"`
	// LongestRun is the life of the longest crashed process of Last's version, without the streak's first if there are
	// more.
	LongestRun time.Duration `json:"longest_run_ns,omitempty"`
	// Outlasted is true once a worker of Last's version has lasted for SteadyAfter. Unless the streak is a crash loop,
	// it then holds no rollout back.
	Outlasted bool `json:"outlasted,omitempty"`
	// Loop is true once the streak is a crash loop. FormerAlarmID said that in store format 8.
	Loop          bool   `json:"loop,omitempty"`
	FormerAlarmID string `json:"alarm_id,omitempty"`
	// Covered is true while a worker of another version does the work.
	Covered bool `json:"covered,omitempty"`
	// LongestPause is the longest time between one crash and the start of the next process that crashed.
	LongestPause time.Duration `json:"longest_pause_ns,omitempty"`
	// DormantSince is when workers of other versions took over the work, or zero. DormantCount is the Count at that
	// time.
	DormantSince time.Time `json:"dormant_since,omitzero"`
	DormantCount int       `json:"dormant_count,omitempty"`
	// Due is when the streak must be evaluated again even if nothing else changes, or zero.
	Due time.Time `json:"due,omitzero"`
}

// Name returns the key of the record in its table.
func (c *CrashStreak) Name() string { return Name(c.Group, c.Subscription) }

// IsOpen reports whether the streak exists, and is not dormant.
func (c *CrashStreak) IsOpen() bool { return c != nil && c.Count > 0 }

// IsLoop reports whether the streak has become a crash loop. The receiver may be nil.
func (c *CrashStreak) IsLoop() bool { return c != nil && c.Loop }

// IsLoopOfVersion reports whether this is a crash loop even without the crashes of earlier versions.
func (c *CrashStreak) IsLoopOfVersion() bool {
	return c.IsLoop() && (c.Inherited == 0 || c.Count-c.Inherited >= LoopCrashes)
}

// EndsAfter returns how long a worker of the crashed version must last to end the streak. The limit keeps an alarm from
// staying open for hours after the repair.
func (c *CrashStreak) EndsAfter(alertAfter time.Duration) time.Duration {
	return min(max(2*c.LongestRun, SteadyAfter), max(2*SuspectWithin, alertAfter))
}

// InterruptsWork reports whether this is a crash loop, and no other worker covers the subscription.
func (c *CrashStreak) InterruptsWork() bool { return c.IsLoop() && !c.Covered }

// String says how often the workers have crashed, as in "crashed 5 times in 4 min, last on task-7".
func (c *CrashStreak) String() string {
	count := c.Count + c.DormantCount
	if count == 1 {
		return "crashed on " + c.Last.ID
	}
	span := spelling.Age(c.Last.EndedAt.Sub(c.Since))
	return fmt.Sprintf("crashed %d times in %s, last on %s", count, span, c.Last.ID)
}

// Sentence returns a full sentence about the streak, such as "v3 has crashed 5 times in 4 min, last on task-7".
func (c *CrashStreak) Sentence() string {
	switch {
	case c.Last.Version != "" && c.Inherited == 0:
		return c.Last.Version + " has " + c.String()
	case c.Subscription == AnyWork:
		return "its workers have " + c.String()
	}
	return "the workers of " + c.Subscription + " have " + c.String()
}

// versionKeys generates the index key that sorts a version's streaks by severity: crash loops first, then other open
// streaks. Within each class, the AnyWork streak comes last.
func (c *CrashStreak) versionKeys(keys *table.Keys) {
	if c.IsLoop() || !c.Outlasted {
		keys.Add(c.Group, c.Last.Version, flags(!c.IsLoop(), !c.IsOpen(), c.Subscription == AnyWork))
	}
}

// CrashStreaks is the table of crash streaks, keyed by group and subscription.
type CrashStreaks struct {
	Table[*CrashStreak]

	byDue, byVersion, loops table.Index
}

func newCrashStreaks() CrashStreaks {
	t := CrashStreaks{Table: newTable[CrashStreak](extensionPrefix+"crashes", timesMove)}
	t.byDue = addIndex(&t.Table, func(c *CrashStreak, keys *table.Keys) {
		if !c.Due.IsZero() {
			keys.Add(timeKey(c.Due))
		}
	})
	t.byVersion = addIndex(&t.Table, (*CrashStreak).versionKeys)
	t.loops = addIndex(&t.Table, func(c *CrashStreak, keys *table.Keys) {
		if c.IsLoop() && c.Subscription != AnyWork {
			keys.Add()
		}
	})
	afterWrite(&t.Table, func(s *State, _ string, old, c *CrashStreak) {
		if old.InterruptsWork() != c.InterruptsWork() {
			s.indexRows(cmp.Or(c, old).Group, cmp.Or(c, old).Subscription)
		}
	})
	return t
}

// Of returns a subscription's streak, or nil.
func (t *CrashStreaks) Of(group, sub string) *CrashStreak {
	if t.Len() == 0 {
		return nil
	}
	return t.Get(Name(group, sub))
}

// Loops lists the crash loops of the subscriptions in a group ("" for all), sorted by name.
func (t *CrashStreaks) Loops(group string) List[*CrashStreak] {
	return listOf(t.Span(t.loops).InGroup(group), t.ReadName)
}

// LoopsOnVersion lists the subscriptions' crash loops whose last crash was on the given version.
func (t *CrashStreaks) LoopsOnVersion(group, version string) List[*CrashStreak] {
	return listOf(t.Span(t.byVersion, group, version, flags(false, false, false)), t.ReadName)
}

// WorstOnVersion returns the most severe streak whose last crash was on the given version, or nil. It prefers a crash
// loop, and ignores any other streak that is Outlasted.
func (t *CrashStreaks) WorstOnVersion(group, version string) *CrashStreak {
	key, found := t.Span(t.byVersion, group, version).First("")
	if !found {
		return nil
	}
	_, streak := t.ReadSortKey(key)
	return streak
}

// Due yields the streaks whose Due time has passed.
func (t *CrashStreaks) Due(now time.Time) iter.Seq[*CrashStreak] { return due(&t.Table, t.byDue, now) }

// PutCrashStreak writes a streak's record; nil removes it.
func (d *Draft) PutCrashStreak(name string, c *CrashStreak) {
	if d.Crashes.Get(name).IsLoop() || c.IsLoop() {
		d.EnqueueOutage(name)
	}
	put(d, &d.Crashes.Table, name, c)
	d.EnqueueWatchedGroup(GroupOf(name))
}
