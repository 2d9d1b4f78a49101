package state

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// These constants describe a watched worker's relation to a subscription. A subscription's condition is derived from
// how many workers have each relation.
const (
	watchedRunning = "s"
	// watchedDraining means that the worker is shutting down but still runs the subscription, and no other worker has
	// taken it over.
	watchedDraining = "d"
	// watchedLeft means that the worker has dropped or orphaned the subscription, and no longer runs it.
	watchedLeft = "l"
)

// IsWatched reports whether the peer is a watched worker, which chooses its own subscriptions. The receiver may be
// nil.
func (p *Peer) IsWatched() bool { return p != nil && p.Placement == nil }

// watchedSubscriptions returns the subscriptions to which a watched worker has the given relation, such as
// watchedRunning.
func (p *Peer) watchedSubscriptions(how string) (subs []string) {
	switch {
	case !p.IsWatched():
		return nil
	case how == watchedRunning:
		return p.served()
	case how == watchedDraining && p.isStoppingJobRun():
		return p.Serves
	case how == watchedLeft:
		subs = p.Dropped()
	}
	for o := range p.Episode.Open() {
		if p.RefTo(o).Covered() == (how == watchedDraining) {
			subs = append(subs, o.Subscription)
		}
	}
	return subs
}

func (p *Peer) countWatchedRelations(keys *table.Keys) {
	for _, how := range []string{watchedRunning, watchedDraining, watchedLeft} {
		for _, sub := range p.watchedSubscriptions(how) {
			keys.Count(1, p.Group, sub, how)
		}
	}
}

func (t *Peers) hasWatchedRelation(group, sub, how string) bool {
	return t.Counter(t.watchedCounts, group, sub, how) > 0
}

// HasWatchedRunner reports whether any watched worker runs the subscription.
func (t *Peers) HasWatchedRunner(group, sub string) bool {
	return t.hasWatchedRelation(group, sub, watchedRunning) || t.hasWatchedRelation(group, sub, watchedDraining)
}

// IsWatchedSubscription reports whether a watched worker runs the subscription, or has left it without a successor.
func (t *Peers) IsWatchedSubscription(group, sub string) bool {
	return t.HasWatchedRunner(group, sub) || t.hasWatchedRelation(group, sub, watchedLeft)
}

// countWatchedPeers counts a group's watched workers, including those that have ended.
func (t *Peers) countWatchedPeers(group string) int {
	return t.Counter(t.conditionCounts, group, choosing)
}

// MaxVersions limits the versions that are tracked for a group, in case the version label differs for each worker.
const MaxVersions = 50

// VersionsIn returns the versions of a group's watched workers.
func (t *Peers) VersionsIn(group string) (versions []string) {
	for version := range t.WatchedVersions(group) {
		versions = append(versions, version)
		if len(versions) == MaxVersions {
			break
		}
	}
	return versions
}

// OtherAtWork returns a worker of another version than the given one that has begun to work since a time, or nil.
func (t *Peers) OtherAtWork(group, version string, since time.Time) *Peer {
	for _, other := range t.VersionsIn(group) {
		if workers := t.OldestWatched(group, other, true, since, 1); other != version && workers != nil {
			return workers[0]
		}
	}
	return nil
}
