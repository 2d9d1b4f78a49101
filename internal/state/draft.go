package state

import (
	"encoding/json"
	"iter"
	"strings"
	"time"

	"github.com/tidwall/btree"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Draft is the ledger's next entry while it is being built. Its State already includes the entry's changes.
type Draft struct {
	State
	entryChanges
	dirty
	placementQueues
	resealing

	// Now is the time of the ledger entry. The rules read no other clock.
	Now time.Time
	// QuietUntil is the end of a grace period that follows a failover, or a freeze of the service's process. Until
	// then, the rules emit no subscription.unserved event, and keep waiting for replaced processes.
	QuietUntil time.Time
	// Epoch is the epoch of the leader that writes the ledger entry.
	Epoch uint64
	// Size is how much the store takes in one ledger entry.
	Size EntrySize
	// Cause is the W3C traceparent of the request that is being applied, or "". Emit copies it into events.
	Cause string
	// Actor is the name of the operator who sent the request that is being applied, or "". Emit copies it into events.
	Actor string
	// OnPut, if set, receives both versions of each record that is written. Either may be a nil pointer.
	OnPut func(old, written any)
	// LastWork returns a peer's newest progress report for a subscription since the given time, even if the peer has
	// stopped the subscription. If this field is nil, the rules record no positions, and only a run's duration can end
	// a streak.
	LastWork func(peer model.PeerKey, sub string, since time.Time) model.Work
	// Recipients returns the ids of the webhooks that must receive an event. If this field is nil, events go to no
	// webhook.
	Recipients func(d *Draft, e *model.Event, text json.RawMessage, eventKey string) []string
}

// entryChanges has the changes of the ledger entry that is being built. It is empty at the start of each entry.
type entryChanges struct {
	// writes maps each stored key that the ledger entry changes to its new value. A nil value deletes the key.
	writes    map[string][]byte
	undo      []func()
	idsIssued int
	sideEffects
}

// sideEffects collects the work to do after a ledger entry is stored, such as logging its events and waking long polls.
type sideEffects struct {
	// bytes is the size of the entry's records. eventBytes and runBytes are those of the two that Close adds.
	bytes, eventBytes, runBytes int
	// emitted are the ledger entry's events.
	emitted []Event
	// decoded[i] is what emitted[i] was encoded from.
	decoded []*model.Event
	// recipients[i] has the ids of the webhooks that must receive emitted[i].
	recipients [][]string
	// writtenPeers and writtenElections name the records that the ledger entry wrote or deleted.
	writtenPeers, writtenElections []string
	// assigned are the assignments that the ledger entry created.
	assigned []*Assignment
	// takeoverGroups lists the groups in which an orphan or a claim has changed.
	takeoverGroups []string
	// changedReplies names the peers that get a different heartbeat reply because of this ledger entry.
	changedReplies []string
	// These groups had their workload settings changed by this ledger entry.
	redeclared []string
	// In these groups, a subscription began or ceased to be served, or a worker changed its address.
	rerouted []string
	// These placements got a new owner or a new token in this ledger entry.
	granted []*Placement
	// endedRuns become one record of the history when the ledger entry is closed.
	endedRuns []Run
	// changedUnsent names the changed records of the webhook queue. Each is encoded only once, when the ledger entry is
	// closed.
	changedUnsent []string
	// Silenced counts the webhook deliveries that a silence suppressed. Refused counts those that a full queue
	// rejected.
	Silenced, Refused int
	// Restored are the groups in which a worker's heartbeat proved that the store was restored from a backup.
	Restored []string
	// ExpiredSilences are the silences that expired in the current ledger entry.
	ExpiredSilences []*Silence
	// TimeoutsOfRemoved says when the processes time out whose records an operator has removed in this entry, by the
	// peer's name. For any other removed process, the rules wait a whole timeout.
	TimeoutsOfRemoved map[string]time.Time
	// Audited are the records that the ledger entry adds to the audit.
	Audited []*AuditRecord
}

// dirty has the queues of records that the rules must evaluate again. Records that do not fit into one ledger entry
// stay queued for the next.
type dirty struct {
	// dirtyOrphans queues the orphans that the rules must check again. A peer's name as the key stands for all its
	// orphans. The peer's name joined with a subscription stands for one orphan.
	dirtyOrphans btree.Set[string]
	// dirtyPeers has the changed peers, in the order of their changes.
	dirtyPeers []DirtyPeer
	// dirtyClaims names the claims that the rules must check again, because a related record has changed.
	dirtyClaims btree.Set[string]
	// restoredPeers names the peers whose records may be from a backup.
	restoredPeers btree.Set[string]
}

// DirtyPeer is a queue element for a changed peer. It lists the subscriptions that the peer has started or stopped
// serving.
type DirtyPeer struct {
	Name    string
	Changed []string
}

// DirtyPeers pops and yields the changed peers. If the caller stops early, the others stay queued for the next ledger
// entry.
func (d *Draft) DirtyPeers() iter.Seq[DirtyPeer] {
	return func(yield func(DirtyPeer) bool) {
		for range len(d.dirtyPeers) + maxRequeued {
			if len(d.dirtyPeers) == 0 {
				return
			}
			next := d.dirtyPeers[0]
			d.dirtyPeers = d.dirtyPeers[1:]
			if !yield(next) {
				return
			}
		}
	}
}

// maxChangedAtOnce is how many of a peer's changed subscriptions the rules process in one step. Each subscription may
// cause a write, and the writes of one step must fit into one ledger entry.
const maxChangedAtOnce = 20

// MarkPeer queues a changed peer, so that the rules update the records that depend on it. Pass in changed the
// subscriptions that the peer has started or stopped serving.
func (d *Draft) MarkPeer(name string, changed []string) {
	for len(changed) > maxChangedAtOnce {
		d.dirtyPeers = append(d.dirtyPeers, DirtyPeer{name, changed[:maxChangedAtOnce]})
		changed = changed[maxChangedAtOnce:]
	}
	d.dirtyPeers = append(d.dirtyPeers, DirtyPeer{name, changed})
}

// DirtyClaims pops and yields the names of the claims that the rules must evaluate again.
func (d *Draft) DirtyClaims() iter.Seq[string] { return popAll(&d.dirtyClaims) }

// WrittenPeers returns the names of the peers that the ledger entry wrote or deleted.
func (d *Draft) WrittenPeers() []string { return d.writtenPeers }

// WrittenElections returns the names of the elections that the ledger entry wrote.
func (d *Draft) WrittenElections() []string { return d.writtenElections }

// TakeoverGroups returns the groups whose orphans or claims the ledger entry changed. It may have duplicates.
func (d *Draft) TakeoverGroups() []string { return d.takeoverGroups }

// ChangedReplies names the peers that get a different heartbeat reply because of this ledger entry. A name may appear
// more than once.
func (d *Draft) ChangedReplies() []string { return d.changedReplies }

// Redeclared returns the groups whose workload settings were changed by this ledger entry.
func (d *Draft) Redeclared() []string { return d.redeclared }

// Rerouted returns the groups whose map of owners this ledger entry may have changed. It may have duplicates.
func (d *Draft) Rerouted() []string { return d.rerouted }

// Granted returns the placements that got a new owner or a new token in this ledger entry.
func (d *Draft) Granted() []*Placement { return d.granted }

// Assigned returns the assignments that the ledger entry created.
func (d *Draft) Assigned() []*Assignment { return d.assigned }

// DirtyOrphans pops and yields the peers whose orphans must be evaluated again. Each peer comes with a filter for the
// affected subscriptions.
func (d *Draft) DirtyOrphans() iter.Seq2[string, func(subscription string) bool] {
	return func(yield func(string, func(string) bool) bool) {
		for first := range popAll(&d.dirtyOrphans) {
			name := PeerName(PeerKeyOf(first))
			subs := map[string]bool{strings.TrimPrefix(first, name+sep): true}
			for key, _ := d.dirtyOrphans.Min(); strings.HasPrefix(key, name+sep); key, _ = d.dirtyOrphans.Min() {
				d.dirtyOrphans.Delete(key)
				subs[key[len(name+sep):]] = true
			}
			if !yield(name, func(sub string) bool { return first == name || subs[sub] }) {
				return
			}
		}
	}
}

// MarkAllDirty queues every record that may need evaluating. A new leader calls it, because the previous leader's
// queues were only in memory.
func (d *Draft) MarkAllDirty() {
	d.markAllPlacements()
	for _, a := range d.Assignments.All() {
		if a.Open() {
			d.MarkPeer(Name(a.Group, a.Target), nil)
		}
	}
	for _, r := range d.Directives.All() {
		d.MarkPeer(Name(r.Group, r.ID), nil)
	}
	for _, w := range d.Withheld.All() {
		if w.Parsed.Data.InstanceID != "" {
			d.MarkPeer(w.Peer(), nil)
		}
	}
	for name, peers := range d.Peers.tallies[d.Peers.subscriptionCounts].counts.Scan {
		if group, sub, _ := strings.Cut(name, sep); peers > 1 {
			d.MarkPeer(Name(group, ""), []string{sub})
		}
	}
	for _, c := range d.Conflicts.All() {
		d.MarkPeer(Name(c.Group, ""), []string{c.Subscription})
	}
	for name, c := range d.Claims.All() {
		if c.Active() {
			d.dirtyClaims.Insert(name)
		}
	}
	restored := d.Terms.FollowsRestore()
	for name, p := range d.Peers.All() {
		if restored {
			d.restoredPeers.Insert(name)
		}
		if p.Episode != nil || len(p.Drops) > 0 {
			d.dirtyOrphans.Insert(name)
		}
	}
}

// Open begins the next ledger entry.
func (d *Draft) Open(now time.Time) {
	d.Number++
	d.Now = now
	d.entryChanges = entryChanges{writes: map[string][]byte{}}
}

// Close ends the ledger entry and returns its writes. If there are none, the next entry reuses its number.
func (d *Draft) Close() map[string][]byte {
	if len(d.emitted) > 0 {
		d.recordEvents(d.emitted)
	}
	d.recordRuns()
	d.recordUnsent()
	d.undo = nil
	if len(d.writes) == 0 {
		d.Number--
	}
	return d.writes
}

// Try applies a change. If the change returns an error or panics, Try undoes its writes and events.
func (d *Draft) Try(change func(*Draft) error) (err error) {
	d.undo = nil
	before := d.sideEffects
	done := false
	defer func() {
		if err == nil && done {
			return
		}
		d.sideEffects = before
		for i := len(d.undo) - 1; i >= 0; i-- {
			d.undo[i]()
		}
	}()
	err = change(d)
	done = true
	return err
}

// put replaces a record in its table and in the ledger entry. If r is nil, it deletes the record.
func put[R any](d *Draft, t *Table[R], name string, r *R) {
	old := t.Get(name)
	if old == nil && r == nil {
		return
	}
	if d.OnPut != nil {
		d.OnPut(old, r)
	}
	write(d, t, name, r)
	t.set(&d.State, name, r)
	d.undo = append(d.undo, func() { t.set(&d.State, name, old) })
}

// write adds a record to the ledger entry's writes. The caller must update the table.
func write[R any](d *Draft, t *Table[R], name string, r *R) {
	stored := key(t.family, name)
	written, was := d.writes[stored]
	var value []byte
	if r != nil {
		value = t.pack(d.codec, d.Keys, name, stored, r)
	}
	t.pruneUnknown(d, name, r)
	t.changed = d.Number
	d.writes[stored] = value
	d.bytes += len(stored) + len(value) - len(written)
	d.undo = append(d.undo, func() {
		if was {
			d.writes[stored] = written
		} else {
			delete(d.writes, stored)
		}
	})
}

// Emitted returns the events of the ledger entry.
func (d *Draft) Emitted() []Event { return d.emitted }

// Decoded returns the same events with all their fields.
func (d *Draft) Decoded() []*model.Event { return d.decoded }
