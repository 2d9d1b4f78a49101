package state

import (
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// WatchedVersions has the versions of a group's workers that choose their own work. While the group has no such worker,
// it keeps those that ran last, so that a deploy which first stops all workers begins a rollout too.
type WatchedVersions struct {
	Group    string   `json:"group"`
	Versions []string `json:"versions"`
}

// WatchedTables has the history of workers that choose their own work. Released leaders would misread it in the tables
// of placed work.
type WatchedTables struct {
	WatchedRuns     WatchedRuns
	WatchedRollouts Rollouts
	WatchedVersions Table[*WatchedVersions]
}

func newWatchedTables() WatchedTables {
	return WatchedTables{
		WatchedRuns: newWatchedRuns(), WatchedRollouts: newRollouts("watched-rollout"),
		WatchedVersions: newTable[WatchedVersions](extensionPrefix + "watched-versions"),
	}
}

// HasWatchedVersion reports whether a peer counts in a watched rollout. That is false for a job, and for a worker with
// neither a version nor work.
func (p *Peer) HasWatchedVersion() bool {
	return p.MayHaveRuns() && !p.Transient && (p.Version() != "" || len(p.Serves) > 0)
}

// WorksSince returns when the oldest of a peer's watched runs began, or else when its process started.
func (p *Peer) WorksSince() time.Time { return model.Later(p.ProcessStart(), p.RunStarts.First) }

func (p *Peer) watchedVersionKeys(keys *table.Keys) {
	if p.HasWatchedVersion() {
		keys.Add(p.Group, p.Version(), flags(len(p.Serves) > 0), timeKey(p.WorksSince()))
	}
}

// WatchedVersions yields the versions of a group's workers that choose their own work, and may still do it.
func (t *Peers) WatchedVersions(group string) iter.Seq[string] {
	return t.Span(t.byVersion, group).Parts()
}

// CountWatched counts those workers: in the whole group, or with a further part, on one version.
func (t *Peers) CountWatched(groupAndVersion ...string) int {
	return t.Span(t.byVersion, groupAndVersion...).Count()
}

// OldestWatched returns the first n of a version's workers, with work or without, whose WorksSince is not before a
// time.
func (t *Peers) OldestWatched(group, version string, withWork bool, since time.Time, n int) (oldest []*Peer) {
	for key := range t.Span(t.byVersion, group, version, flags(withWork)).From(timeKey(since)) {
		if len(oldest) == n {
			break
		}
		_, p := t.ReadSortKey(key)
		oldest = append(oldest, p)
	}
	return oldest
}

// RunsOn counts the subscriptions that a version's healthy workers and jobs have chosen.
func (t *Peers) CountRunsOn(group, version string) int {
	return t.Counter(t.conditionCounts, group, openRuns, version)
}

// RunChange is what one write of a peer's record has done to its watched runs.
type RunChange struct {
	Group string
	// Started counts the runs that began, on Version.
	Started int
	Version string
	// Returned is true if they are those of a stale process that is back.
	Returned bool
	// DrainedAt is the earliest drain of another version whose work they take over, or zero.
	DrainedAt time.Time
	// Ended is nil if no run has.
	Ended *RunSet
	At    time.Time
}

// EnqueueWatchedGroup has the rules look at a group's watched rollout.
func (d *Draft) EnqueueWatchedGroup(group string) { d.EnqueueRunChange(&RunChange{Group: group}) }

// EnqueueRunChange is EnqueueWatchedGroup with a change to count.
func (d *Draft) EnqueueRunChange(c *RunChange) {
	if d.runChanges == nil {
		d.runChanges = map[string][]RunChange{}
	}
	d.dirtyWatched.Insert(c.Group)
	if c.Started > 0 || c.Ended != nil {
		d.runChanges[c.Group] = append(d.runChanges[c.Group], *c)
	}
}

// DirtyWatchedGroups pops and yields the groups whose watched rollout may have changed.
func (d *Draft) DirtyWatchedGroups() iter.Seq[string] { return popAll(&d.dirtyWatched) }

// TakeRunChanges empties a group's queue of changes.
func (d *Draft) TakeRunChanges(group string) []RunChange {
	changes := d.runChanges[group]
	delete(d.runChanges, group)
	return changes
}

func (d *Draft) enqueueWatchedGroups() {
	for group := range d.Peers.Span(d.Peers.byVersion).Parts() {
		d.EnqueueWatchedGroup(group)
	}
	for group := range d.WatchedVersions.All() {
		d.EnqueueWatchedGroup(group)
	}
}

// NoteWatchedVersions stores the versions that a group runs, and returns those that it ran before. Workers without the
// label have the version "".
func (d *Draft) SwapWatchedVersions(group string, versions []string) (before []string) {
	if old := d.WatchedVersions.Get(group); old != nil {
		before = old.Versions
	}
	switch {
	case d.Peers.countWatchedPeers(group) == 0:
		put(d, &d.WatchedVersions, group, nil)
	case len(versions) == 0, slices.Equal(versions, before):
	default:
		put(d, &d.WatchedVersions, group, &WatchedVersions{group, versions})
	}
	return before
}

// PutWatchedRollout writes a rollout's record. An ended rollout is no longer the current one, and the reverse.
func (d *Draft) PutWatchedRollout(r *Rollout) {
	d.trackBeginOrEnd(&d.WatchedRollouts, r)
	other := Name(r.Group, descending(r.Number))
	if r.End != "" {
		other = r.Group
		d.RecordSample(r)
	}
	put(d, &d.WatchedRollouts.Table, other, nil)
	put(d, &d.WatchedRollouts.Table, r.name(), r)
}
