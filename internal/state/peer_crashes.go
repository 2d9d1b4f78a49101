package state

import (
	"cmp"
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Crash is the end of a short-lived process that chose its own work, and sent no shutdown notification.
type Crash struct {
	model.Process

	Version string `json:"version,omitempty"`
	// BeganAt is the process's first heartbeat. EndedAt is its last one, or the first of the process that replaced it.
	BeganAt time.Time `json:"began_at"`
	EndedAt time.Time `json:"ended_at"`
}

// CrashStreak counts the successive crashes of a subscription's workers, under any ids. The table of its transitions is
// in rules/peers/crash_loop.go.
type CrashStreak struct {
	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	Count        int    `json:"count"`
	// Since is the end of the first crashed process.
	Since time.Time `json:"since"`
	Last  Crash     `json:"last"`
	// AlarmID is the instance id in the streak's alarm, or "" until the streak is a crash loop. It does not change,
	// because receivers pair the beginning and the end of an alarm by it.
	AlarmID string `json:"alarm_id,omitempty"`
	// Due is when a running worker may have lasted, or zero while none runs.
	Due time.Time `json:"due,omitzero"`
}

// Name returns the key of the record in its table.
func (c *CrashStreak) Name() string { return Name(c.Group, c.Subscription) }

// Loops is false for nil.
func (c *CrashStreak) Loops() bool { return c != nil && c.AlarmID != "" }

// Holds reports whether the streak keeps a version's rollout from being complete.
func (c *CrashStreak) Holds(version string) bool { return c.Loops() || c.Last.Version == version }

// CrashStreaks is the table of those streaks, keyed by group and subscription.
type CrashStreaks struct {
	Table[*CrashStreak]

	byDue, byAlarm, loops table.Index
}

func newCrashStreaks() CrashStreaks {
	t := CrashStreaks{Table: newTable[CrashStreak](extension + "crashes")}
	t.byDue = addIndex(&t.Table, func(c *CrashStreak, keys *table.Keys) {
		if !c.Due.IsZero() {
			keys.Add(timeKey(c.Due))
		}
	})
	t.byAlarm = addIndex(&t.Table, func(c *CrashStreak, keys *table.Keys) {
		if c.Loops() {
			keys.Add(c.Group, c.AlarmID)
		}
	})
	t.loops = addIndex(&t.Table, func(c *CrashStreak, keys *table.Keys) {
		if c.Loops() {
			keys.Add()
		}
	})
	afterWrite(&t.Table, func(s *State, _ string, old, c *CrashStreak) {
		if old.Loops() != c.Loops() {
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

// Loops lists the crash loops of a group ("" for all), sorted by name.
func (t *CrashStreaks) Loops(group string) List[*CrashStreak] {
	return listOf(t.Span(t.loops).InGroup(group), t.ReadName)
}

// AlarmedAs yields the crash loops whose alarm has an instance id.
func (t *CrashStreaks) AlarmedAs(group, id string) iter.Seq[*CrashStreak] {
	return func(yield func(*CrashStreak) bool) {
		for name := range t.KeysUnder(t.byAlarm, group, id) {
			if !yield(t.Get(name)) {
				return
			}
		}
	}
}

// Due yields the streaks whose time has come.
func (t *CrashStreaks) Due(now time.Time) iter.Seq[*CrashStreak] { return due(&t.Table, t.byDue, now) }

// PutCrashStreak writes a streak's record; nil removes it.
func (d *Draft) PutCrashStreak(name string, c *CrashStreak) {
	put(d, &d.Crashes.Table, name, c)
	d.EnqueueWatchedGroup(GroupOf(name))
}
