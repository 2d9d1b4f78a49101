package state

import (
	"iter"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Peers is the table of peers, keyed by group and instance id.
type Peers struct {
	Table[*Peer]

	// These indexes find peers by subscription name. Their key functions are in peer_keys.go.
	byServed, byOrphan, byLeaving, byRun, byDrop, byReplacement table.Index
	// These indexes list peers by a point in time, the earliest first.
	byDeadline, byRemovable, byDelayEnd, byFlappingEnd, byDropDue, byTransientEnd, byLostSetback table.Index
	// byAvailable sorts the placed workers that can get work by version, and then by start time.
	byAvailable table.Index
	// byVersion sorts the watched workers by version, then by whether they have work, and then by start time.
	byVersion table.Index
	// These indexes serve the lists that operators read.
	byClass, byUrgency, byEpisode table.Index

	statusCounts, conditionCounts, subscriptionCounts, watchedCounts, workerCounts table.Tally
}

func newPeers() Peers {
	t := Peers{Table: newTable[Peer]("peer", timesMove)}
	t.byServed = addIndex(&t.Table, (*Peer).servedKeys)
	t.byOrphan = addIndex(&t.Table, (*Peer).orphanKeys)
	t.byLeaving = addIndex(&t.Table, (*Peer).leavingKeys)
	t.byRun = addIndex(&t.Table, (*Peer).runKeys)
	t.byDrop = addIndex(&t.Table, (*Peer).dropKeys)
	t.byReplacement = addIndex(&t.Table, (*Peer).replacementKeys)
	t.byDeadline = addIndex(&t.Table, (*Peer).deadlineKeys)
	t.byRemovable = addIndex(&t.Table, (*Peer).removableKeys)
	t.byDelayEnd = addIndex(&t.Table, (*Peer).delayEndKeys)
	t.byFlappingEnd = addIndex(&t.Table, (*Peer).flappingEndKeys)
	t.byDropDue = addIndex(&t.Table, (*Peer).dropDueKeys)
	t.byTransientEnd = addIndex(&t.Table, (*Peer).transientEndKeys)
	t.byLostSetback = addIndex(&t.Table, (*Peer).lostSetbackKeys)
	t.byAvailable = addIndex(&t.Table, (*Peer).availableKeys)
	t.byVersion = addIndex(&t.Table, (*Peer).watchedVersionKeys)
	t.byClass = addIndex(&t.Table, (*Peer).classKeys)
	t.byUrgency = addIndex(&t.Table, (*Peer).urgencyKeys)
	t.byEpisode = addIndex(&t.Table, (*Peer).episodeKeys)

	t.statusCounts = addTally(&t.Table, (*Peer).countStatus)
	t.conditionCounts = addTally(&t.Table, (*Peer).countConditions)
	t.subscriptionCounts = addTally(&t.Table, (*Peer).countSubscriptions)
	t.watchedCounts = addTally(&t.Table, (*Peer).countWatchedRelations)
	t.workerCounts = addTally(&t.Table, (*Peer).countWorkers)

	afterWrite(&t.Table, (*State).indexPeer)
	wide := []table.Index{t.byServed, t.byOrphan, t.byLeaving, t.byRun}
	table.Narrow(&t.Rows, stripUnchangedOrphans, wide, []table.Tally{t.subscriptionCounts, t.watchedCounts})
	return t
}

// Overdue counts a group's peers that still have work in flight after their drain deadline.
func (t *Peers) Overdue(group string) int { return t.Counter(t.conditionCounts, group, overdue) }

// EndUncertain counts a group's peers that are past their drain deadline, and are not yet known to have stopped.
func (t *Peers) EndUncertain(group string) int {
	return t.Counter(t.conditionCounts, group, endUncertain)
}

// Flapping counts a group's flapping peers.
func (t *Peers) Flapping(group string) int { return t.Counter(t.conditionCounts, group, flapping) }

// Stuck counts a group's peers that have work in flight without progress.
func (t *Peers) Stuck(group string) int { return t.Counter(t.conditionCounts, group, stuck) }

// Orphaned counts a group's unresolved orphans.
func (t *Peers) Orphaned(group string) int { return t.Counter(t.conditionCounts, group, orphaned) }

// UsesClaims reports whether a group has, or recently had, peers that choose their own subscriptions.
func (s *State) UsesClaims(group string) bool {
	return s.Peers.countWatchedPeers(group)+s.Jobs.CountIn(group) > 0 || s.Workloads.Of(group).WatchOnly
}

// ServedBy yields the names of the healthy peers that serve a subscription.
func (t *Peers) ServedBy(group, subscription string) iter.Seq[string] {
	return t.Span(t.byServed, subscription, serving).InGroup(group).From("")
}

// Served reports whether a healthy peer serves a subscription. The peer with the given name is ignored.
func (t *Peers) Served(group, subscription, except string) bool {
	for name := range t.ServedBy(group, subscription) {
		if name != except {
			return true
		}
	}
	return false
}

// OrphanOwner returns the former owner of an orphaned subscription, or nil. If there are several, it prefers the one
// whose orphan is the newest unresolved one.
func (t *Peers) OrphanOwner(group, subscription string) *Peer {
	return firstRecord(&t.Table, t.byOrphan, subscription, group)
}

// IsClaimable reports whether the given orphan may be claimed now. Only a subscription's newest orphan may.
func (t *Peers) IsClaimable(group, subscription, id string) bool {
	left := t.Span(t.byOrphan, subscription, group)
	newest, _ := left.First("")
	next, _ := left.First(rankDelayed)
	return strings.HasPrefix(newest, rankOpen+SortKey(id)+sep) && !strings.HasPrefix(next, rankDelayed)
}

// WithOrphanOf yields all peers that have an orphan of a subscription, in the order in which OrphanOwner prefers them.
// Resolved orphans come last, the newest first.
func (t *Peers) WithOrphanOf(group, subscription string) iter.Seq[*Peer] {
	return func(yield func(*Peer) bool) {
		for key := range t.Span(t.byOrphan, subscription).InGroup(group).From("") {
			_, ranked, _ := strings.Cut(key, sep)
			if _, p := t.ReadSortKey(ranked); !yield(p) {
				return
			}
		}
	}
}

// LastToLeave looks at the peers with the given status, draining or terminated, that may still run a subscription. It
// returns the one whose drain ends last, or nil.
func (t *Peers) LastToLeave(group, subscription string, as model.Status) *Peer {
	return firstRecord(&t.Table, t.byLeaving, group, subscription, string(as))
}

// DrainExpired yields the draining peers whose deadline has come, the earliest first.
func (t *Peers) DrainExpired(now time.Time) iter.Seq[*Peer] {
	return due(&t.Table, t.byDeadline, now)
}

// OldestRemovable returns the peer that left longest ago and may be deleted, or nil. Such a peer has stopped, and has
// no unresolved orphan. It skips a group's last worker, because forgetting that ends an alarm. An empty group selects
// all groups.
func (s *State) OldestRemovable(group string) *Peer {
	for key := range s.Peers.KeysUnder(s.Peers.byRemovable, group) {
		_, p := s.Peers.ReadSortKey(key)
		if o := s.Outages.Of(p.Group, AnyWork); o == nil || o.Worker != p.ID || o.StoppedAt.IsZero() {
			return p
		}
	}
	return nil
}

// TransientFinishedBy yields the transient peers that had finished at the given time, the earliest first.
func (t *Peers) TransientFinishedBy(at time.Time) iter.Seq[*Peer] {
	return due(&t.Table, t.byTransientEnd, at)
}

// DelayExpired yields the peers whose postponed orphan.detected event must be emitted now.
func (t *Peers) DelayExpired(now time.Time) iter.Seq[*Peer] { return due(&t.Table, t.byDelayEnd, now) }

// Dropped reports whether a peer has dropped a subscription that is no orphan yet.
func (t *Peers) Dropped(group, subscription string) bool {
	_, found := t.Span(t.byDrop, group, subscription).First("")
	return found
}

// WithDropOf yields the peers that have dropped a subscription that is no orphan yet.
func (t *Peers) WithDropOf(group, subscription string) iter.Seq[*Peer] {
	return recordsUnder(&t.Table, t.byDrop, group, subscription)
}

// WithDueDrop yields the peers with a dropped subscription that must become an orphan now.
func (t *Peers) WithDueDrop(now time.Time) iter.Seq[*Peer] { return due(&t.Table, t.byDropDue, now) }

// NoLongerFlapping yields the flapping peers whose last recovery was at least ten minutes ago.
func (t *Peers) NoLongerFlapping(now time.Time) iter.Seq[*Peer] {
	return due(&t.Table, t.byFlappingEnd, now)
}

// CountIn counts the peers of a group. As with the other counts, the group "" stands for all groups.
func (t *Peers) CountIn(group string) int { return t.Counter(t.statusCounts, group, "") }

// CountWithStatus counts a group's peers with the given status.
func (t *Peers) CountWithStatus(group string, s model.Status) int {
	return t.Counter(t.statusCounts, group, string(s))
}

// Count counts the peers with the given status, in all groups.
func (t *Peers) Count(s model.Status) int { return t.CountWithStatus("", s) }
