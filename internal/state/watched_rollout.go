package state

import (
	"cmp"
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

// WatchedTables has the history of watched workers.
type WatchedTables struct {
	WatchedRuns     WatchedRuns
	WatchedRollouts Rollouts
	WatchedVersions Table[*WatchedVersions]
}

func newWatchedTables() WatchedTables {
	return WatchedTables{
		WatchedRuns: newWatchedRuns(), WatchedRollouts: newRollouts("watched-rollout"),
		WatchedVersions: newTable[WatchedVersions](extensionPrefix+"watched-versions", timesStay),
	}
}

// HasWatchedVersion reports whether a peer counts in a watched rollout. That is false for a job, a replacement,
// and a worker with neither a version nor work.
func (p *Peer) HasWatchedVersion() bool {
	return p.MayHaveRuns() && !p.Transient && !p.IsReplacement() && (p.Version() != "" || len(p.Serves) > 0)
}

// WorksSince returns when the oldest of a peer's watched runs began, or else when its process started.
func (p *Peer) WorksSince() time.Time {
	return model.Later(p.ProcessStart(), cmp.Or(p.WorkedSince, p.RunStarts.First))
}

func (p *Peer) watchedVersionKeys(keys *table.Keys) {
	if p.HasWatchedVersion() {
		keys.Add(p.Group, p.Version(), flags(len(p.Serves) > 0), timeKey(p.WorksSince()))
	}
}

// WatchedVersions yields the versions of a group's watched workers that may still be working.
func (t *Peers) WatchedVersions(group string) iter.Seq[string] {
	return t.Span(t.byVersion, group).Parts()
}

// CountWatched counts a group's watched workers that may still be working. A second argument restricts the count to one
// version.
func (t *Peers) CountWatched(groupAndVersion ...string) int {
	return t.Span(t.byVersion, groupAndVersion...).Count()
}

// OldestWatched returns the n watched workers of a version that have worked longest, among those that began at or after
// since. withWork selects either the workers with subscriptions or those without.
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

// NewestWatched is like OldestWatched, but returns the one worker that has begun last, or nil.
func (t *Peers) NewestWatched(group, version string, withWork bool) *Peer {
	key, found := t.Span(t.byVersion, group, version, flags(withWork)).Last("\xff")
	if !found {
		return nil
	}
	_, p := t.ReadSortKey(key)
	return p
}

// MayRest reports whether a group is without workers at times on purpose, because it has jobs or scales to zero.
func (s *State) MayRest(group string) bool {
	return s.Jobs.CountIn(group) > 0 || s.Workloads.Of(group).ScalesToZero()
}

// CountRunsOn counts the subscriptions that the healthy watched workers of a version run.
func (t *Peers) CountRunsOn(group, version string) int {
	return t.Counter(t.conditionCounts, group, openRuns, version)
}

// RunChange describes the runs that one change of a watched worker's record has started or ended.
type RunChange struct {
	Group string
	// Started counts the runs that began, on Version.
	Started int
	Version string
	// Returned is true if the started runs belong to a stale process that has come back.
	Returned bool
	// DrainedAt is the earliest drain of a worker of another version whose subscriptions the started runs take over, or
	// zero.
	DrainedAt time.Time
	// Ended has the runs that ended, or is nil if there are none.
	Ended *RunSet
	At    time.Time
}

// EnqueueWatchedGroup queues a group, so that the rules evaluate its watched rollout again.
func (d *Draft) EnqueueWatchedGroup(group string) { d.EnqueueRunChange(&RunChange{Group: group}) }

// EnqueueRunChange is like EnqueueWatchedGroup, and also passes on the runs that have started or ended.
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

// TakeRunChanges removes and returns a group's queued changes.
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

// SwapWatchedVersions stores the versions that a group runs, and returns those that it ran before. Workers without the
// label have the version "".
func (d *Draft) SwapWatchedVersions(group string, versions []string) (before []string) {
	if old := d.WatchedVersions.Get(group); old != nil {
		before = old.Versions
	}
	switch {
	case d.Peers.countWatchedPeers(group) == 0 && !d.MayRest(group):
		put(d, &d.WatchedVersions, group, nil)
	case len(versions) == 0, slices.Equal(versions, before):
	default:
		put(d, &d.WatchedVersions, group, &WatchedVersions{group, versions})
	}
	return before
}

// PutWatchedRollout writes the record of a rollout of watched workers.
func (d *Draft) PutWatchedRollout(r *Rollout) { d.putRollout(&d.WatchedRollouts, r) }
