package state

import (
	"encoding/json"
	"iter"
	"strings"
	"time"

	"github.com/tidwall/btree"

	"github.com/coordsvc/coordsvc/internal/model"
)

// What one entry holds. Stores take at least MostRecords and MostBytes. Conclusions are drawn until an entry is full,
// and commands are taken up to less than that, so that neither keeps the other out. One more step of a rule, whatever
// it is about, and one more command of any size fit in between that and most.
const (
	MostRecords, fullRecords, commandRecords = 126, 100, 50
	MostBytes, fullBytes, commandBytes       = 360 << 10, 110 << 10, 48 << 10
)

// Draft is the next entry while it is made: the writer's own state, at one instant.
type Draft struct {
	State
	pending
	touched
	placing

	Now time.Time
	// QuietUntil is the end of the grace after an interruption. No subscription.unserved is emitted before.
	QuietUntil time.Time
	// Epoch is that of the term that writes.
	Epoch uint64
	// Small makes entries a quarter as full, for a store with lower limits, such as Consul before 1.14.
	Small bool
	// Cause is the trace that the change at hand belongs to, as a traceparent; "": none.
	Cause string
	// Actor names the operator who asked for that change; "": none.
	Actor string
	// Recipients says to which endpoints an event is to be sent; nil: to none.
	Recipients func(d *Draft, e *model.Event, text json.RawMessage, place string) []string
}

// pending is what the entry is made of so far.
type pending struct {
	// writes are the records that the entry writes, by stored key; nil deletes.
	writes map[string][]byte
	undo   []func()
	named  int
	results
}

// results are what the entry leads to beside its records.
type results struct {
	bytes int
	// emitted are its events, and recipients to which endpoints each of them is to be sent.
	emitted    []Event
	recipients [][]string
	// moved are the peers and elected the elections whose records it touched, assigned the assignments that it made.
	moved, elected []string
	assigned       []*Assignment
	// handovers are the groups whose orphans or claims it changed.
	handovers []string
	// addressed are the peers whose heartbeat answers it changed, redeclared the groups whose workloads it changed.
	addressed, redeclared []string
	granted               []*Placement
	// reduced are the Due records that Close must encode.
	reduced []string
	// Silenced counts deliveries that a silence kept from being made, Refused those for which an endpoint's
	// queue had no room.
	Silenced, Refused int
	// Restored are the groups in which a worker has proved that the store was restored.
	Restored []string
	// ExpiredSilences are the silences that reached their time.
	ExpiredSilences []*Silence
}

// touched holds the records that a change has marked dirty.
type touched struct {
	// dirtyOrphans are names of peers, alone or followed by one subscription; see DirtyOrphans.
	dirtyOrphans btree.Set[string]
	// moves are what peers began or ceased to serve; see DirtyPeers.
	moves []Move
	// dirtyClaims are the claims around which something moved; see DirtyClaims.
	dirtyClaims btree.Set[string]
}

// Move is what a peer serves, or served before.
type Move struct {
	Name   string
	Served []string
}

// DirtyPeers pops the changed peers, each with what it began or ceased to serve. The rest stays for the next entry.
func (d *Draft) DirtyPeers() iter.Seq[Move] {
	return func(yield func(Move) bool) {
		for range len(d.moves) + maxRemarked {
			if len(d.moves) == 0 {
				return
			}
			next := d.moves[0]
			d.moves = d.moves[1:]
			if !yield(next) {
				return
			}
		}
	}
}

// movedAtOnce is how many subscriptions one move has: each may lead to a record.
const movedAtOnce = 20

// Move has the rules look at a peer, and at what it began or ceased to serve.
func (d *Draft) Move(name string, served []string) {
	for len(served) > movedAtOnce {
		d.moves = append(d.moves, Move{name, served[:movedAtOnce]})
		served = served[movedAtOnce:]
	}
	d.moves = append(d.moves, Move{name, served})
}

// DirtyClaims pops the names of the claims that must be re-evaluated.
func (d *Draft) DirtyClaims() iter.Seq[string] { return taken(&d.dirtyClaims) }

// Moved are the names of the peers that the entry wrote of, or forgot.
func (d *Draft) Moved() []string { return d.moved }

// Elected are the names of the elections that the entry wrote of.
func (d *Draft) Elected() []string { return d.elected }

// Handovers are the groups whose orphans or claims the entry changed, some repeatedly.
func (d *Draft) Handovers() []string { return d.handovers }

// Addressed are the peers whose claims, assignments, directives or placements the entry changed, some repeatedly.
func (d *Draft) Addressed() []string { return d.addressed }

// Redeclared are the groups whose workloads it changed.
func (d *Draft) Redeclared() []string { return d.redeclared }

// Granted are the placements that it gave to a worker.
func (d *Draft) Granted() []*Placement { return d.granted }

// Assigned are the assignments that the entry made.
func (d *Draft) Assigned() []*Assignment { return d.assigned }

// DirtyOrphans pops the peers whose orphans must be re-evaluated, including those marked meanwhile. With each comes
// a test for the subscriptions that are concerned. The rest stays for the next entry.
func (d *Draft) DirtyOrphans() iter.Seq2[string, func(subscription string) bool] {
	return func(yield func(string, func(string) bool) bool) {
		for first := range taken(&d.dirtyOrphans) {
			name := Name(Parts(first)[:2]...)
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

// MarkAllDirty queues every record that a change can affect. A new leader does not know what was pending.
func (d *Draft) MarkAllDirty() {
	d.markAllPlacements()
	for _, a := range d.Assignments.All() {
		if a.Open() {
			d.Move(Name(a.Group, a.Target), nil)
		}
	}
	for _, r := range d.Directives.All() {
		d.Move(Name(r.Group, r.ID), nil)
	}
	for _, w := range d.Withheld.All() {
		d.Move(w.Peer, nil)
	}
	for name, peers := range d.Peers.tallies[countSubscriptions].counts.Scan {
		if group, sub, _ := strings.Cut(name, sep); peers > 1 {
			d.Move(Name(group, ""), []string{sub})
		}
	}
	for _, c := range d.Conflicts.All() {
		d.Move(Name(c.Group, ""), []string{c.Subscription})
	}
	for name, c := range d.Claims.All() {
		if c.Active() {
			d.dirtyClaims.Insert(name)
		}
	}
	for name, p := range d.Peers.All() {
		if p.Episode != nil || len(p.Drops) > 0 {
			d.dirtyOrphans.Insert(name)
		}
	}
}

// Open begins the next entry.
func (d *Draft) Open(now time.Time) {
	d.Number++
	d.Now, d.pending = now, pending{writes: map[string][]byte{}}
}

// Full reports whether what is still to be concluded is for the next entry.
func (d *Draft) Full() bool { return d.holds(fullRecords, fullBytes) }

// HalfFull reports whether the next command is for the next entry.
func (d *Draft) HalfFull() bool { return d.holds(commandRecords, commandBytes) }

func (d *Draft) holds(records, bytes int) bool {
	if d.Small {
		records, bytes = records/4, bytes/4
	}
	return len(d.writes) >= records || d.bytes >= bytes
}

// Close ends the entry, and returns what it writes: nothing, where nothing changed.
func (d *Draft) Close() map[string][]byte {
	if len(d.emitted) > 0 {
		d.record(d.emitted)
	}
	d.recordDues()
	d.undo = nil
	if len(d.writes) == 0 {
		d.Number--
	}
	return d.writes
}

// Try makes a change that leaves no trace if it is refused, or panics.
func (d *Draft) Try(change func(*Draft) error) (err error) {
	d.undo = nil
	before, done := d.results, false
	defer func() {
		if err == nil && done {
			return
		}
		d.results = before
		for i := len(d.undo) - 1; i >= 0; i-- {
			d.undo[i]()
		}
	}()
	err = change(d)
	done = true
	return err
}

// put replaces a record, nil for none.
func put[R any](d *Draft, t *Table[R], name string, r *R) {
	old := t.Get(name)
	if old == nil && r == nil {
		return
	}
	write(d, t, name, r)
	t.set(&d.State, name, r)
	d.undo = append(d.undo, func() { t.set(&d.State, name, old) })
}

// write adds a record to the entry, and leaves the table to the caller.
func write[R any](d *Draft, t *Table[R], name string, r *R) {
	stored := key(t.family, name)
	written, was := d.writes[stored]
	var value []byte
	if r != nil {
		value = d.codec.pack(r)
	}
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

// Emitted are the events of the entry.
func (d *Draft) Emitted() []Event { return d.emitted }
