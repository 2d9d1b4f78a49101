package state

import (
	"encoding/json"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Draft is the ledger's next entry while it is being built. Its State already includes the entry's changes.
type Draft struct {
	State
	entryChanges
	dirty
	logEdits
	placementQueues
	keyRotation

	// Now is the time of the ledger entry. The rules read no other clock.
	Now time.Time
	// QuietUntil is the end of a grace period that follows a failover, or a freeze of the service's process. Until
	// then, the rules emit no subscription.unserved event, and keep waiting for replaced processes.
	QuietUntil time.Time
	// UnheardUntil is when a whole heartbeat timeout will have passed since then. It is later for long timeouts.
	UnheardUntil time.Time
	// ClockStep is the last step of the clock that this leader has seen, or zero.
	ClockStep ClockStep
	// Heard returns when a peer's newest heartbeat arrived, which is not stored. Read it with LastHeard.
	Heard func(peer string) time.Time
	// Disconnected, if set, reports whether a peer's long poll has lost its connection, and has not been renewed.
	Disconnected func(peer string) bool
	// PreviousHeartbeat is when the previous heartbeat arrived from the peer that is being updated, or zero if there
	// was none.
	PreviousHeartbeat time.Time
	// Epoch is the epoch of the leader that writes the ledger entry.
	Epoch uint64
	// Size selects the limits for the number of records and bytes in one ledger entry, which depend on the store.
	Size EntrySize
	// Cause is the W3C traceparent of the request that is being applied, or "". Emit copies it into events.
	Cause string
	// TraceOf, if set, returns the traceparent for an event without a Cause, or "".
	TraceOf func(*Draft, *model.Event) string
	// Actor is the name of the operator who sent the request that is being applied, or "". Emit copies it into events.
	Actor string
	// OnPut, if set, receives both versions of each record that is written. Either may be a nil pointer.
	OnPut func(old, written any)
	// Recipients returns the ids of the webhooks that must receive an event. If this field is nil, events go to no
	// webhook.
	Recipients func(d *Draft, e *model.Event, text json.RawMessage, eventKey string) []string
}

// entryChanges has the changes of the ledger entry that is being built. It is empty at the start of each entry.
type entryChanges struct {
	entry     table.Entry
	idsIssued int
	// Comparisons counts how often placement has evaluated a worker for a subscription. That costs time without filling
	// the entry, so it is limited separately.
	Comparisons int
	sideEffects
}

// sideEffects collects the work to do after a ledger entry is stored, such as logging its events and waking long polls.
type sideEffects struct {
	// eventBytes and runBytes are the sizes of the two records that Close adds.
	eventBytes, runBytes int
	// emitted are the ledger entry's events.
	emitted []Event
	// decoded[i] is what emitted[i] was encoded from.
	decoded []*model.Event
	// recipients[i] has the ids of the webhooks that must receive emitted[i].
	recipients [][]string
	// alarmKeys[i] is the alarm of emitted[i] if that event is queued as an alarm message for a webhook with a format,
	// and otherwise zero.
	alarmKeys []AlarmKey
	// orders[i] is the position of emitted[i] in the webhooks' queues. It is set only if the event has recipients.
	orders []QueueOrder
	// writtenPeers and writtenElections name the records that the ledger entry wrote or deleted.
	writtenPeers, writtenElections []string
	// assigned are the assignments that the ledger entry created.
	assigned []*Assignment
	// takeoverGroups lists the groups in which an orphan or a claim has changed.
	takeoverGroups []string
	// changedReplies names the peers that get a different heartbeat reply because of this ledger entry.
	changedReplies []string
	// redeclared lists the groups whose workload settings this ledger entry has changed.
	redeclared []string
	// changedOverrides lists those of them whose model.Overrides have changed.
	changedOverrides []string
	// rerouted lists the groups in which a subscription has started or stopped running, or a worker has changed its
	// address.
	rerouted []string
	// granted has the placements that got a new owner or a new fencing token in this ledger entry.
	granted []*Placement
	// endedRuns become one record of the history when the ledger entry is closed.
	endedRuns []Run
	// endedSets are the ended runs of watched workers. They also become one record of the history.
	endedSets []RunSet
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
	// TimeoutsOfRemoved has, by name, the workers that an operator has removed in this ledger entry, with the time at
	// which each would have timed out. For any other removed worker, the rules wait a whole timeout.
	TimeoutsOfRemoved map[string]time.Time
	// LastSignsOfReplaced has, by name, the workers whose process another has replaced in this ledger entry, with the
	// time at which the old one was last seen or connected.
	LastSignsOfReplaced map[string]time.Time
	// BegunOrEnded are the rollouts that began, began again or ended in this ledger entry.
	BegunOrEnded []*Rollout
	// StepResults counts the steps that workers have reported in this ledger entry, for the metrics.
	StepResults []StepResults
	// Trimmed has one element for each time that a group's oldest history was deleted to stay within a limit.
	Trimmed []model.UsageKey
	// RaisedAlarms and EndedAlarms are those whose incidents the rules have yet to bring up to date.
	RaisedAlarms, EndedAlarms []OpenAlarm
	// Audited are the records that the ledger entry adds to the audit.
	Audited []*AuditRecord
}

// LastHeard returns when a healthy peer's newest heartbeat arrived. If d.Heard is nil, it returns the current time.
func (d *Draft) LastHeard(p *Peer) time.Time {
	if d.Heard == nil {
		return d.Now
	}
	return model.Later(p.LastSeen, d.Heard(p.Name()))
}

// EndedWatchedRuns returns the watched runs that the ledger entry adds to the history.
func (d *Draft) EndedWatchedRuns() []RunSet { return d.endedSets }

// WrittenPeers returns the names of the peers that the ledger entry wrote or deleted.
func (d *Draft) WrittenPeers() []string { return d.writtenPeers }

// WrittenElections returns the names of the elections that the ledger entry wrote.
func (d *Draft) WrittenElections() []string { return d.writtenElections }

// TakeoverGroups returns the groups whose orphans or claims the ledger entry changed. It may have duplicates.
func (d *Draft) TakeoverGroups() []string { return d.takeoverGroups }

// ChangedReplies names the peers that get a different heartbeat reply because of this ledger entry. A name may appear
// more than once.
func (d *Draft) ChangedReplies() []string { return d.changedReplies }

// ChangedWorkloads returns the groups whose workload settings were changed by this ledger entry.
func (d *Draft) ChangedWorkloads() []string { return d.redeclared }

// ChangedOwnerMaps returns the groups whose map of owners this ledger entry may have changed. It may have duplicates.
func (d *Draft) ChangedOwnerMaps() []string { return d.rerouted }

// Granted returns the placements that got a new owner or a new token in this ledger entry.
func (d *Draft) Granted() []*Placement { return d.granted }

// Assigned returns the assignments that the ledger entry created.
func (d *Draft) Assigned() []*Assignment { return d.assigned }

// Open begins the next ledger entry.
func (d *Draft) Open(now time.Time) {
	d.Number++
	d.Now = now
	d.entryChanges = entryChanges{entry: table.NewEntry()}
}

// Close ends the ledger entry and returns its writes. If there are none, the next entry reuses its number.
func (d *Draft) Close() map[string][]byte {
	if len(d.emitted) > 0 {
		d.recordEvents(d.emitted)
	}
	d.recordRuns()
	d.recordWatchedRuns()
	d.recordUnsent()
	d.entry.Checkpoint()
	if len(d.entry.Writes()) == 0 {
		d.Number--
	}
	return d.entry.Writes()
}

// Try applies a change. If the change returns an error or panics, Try undoes its writes and events.
func (d *Draft) Try(change func(*Draft) error) (err error) {
	d.entry.Checkpoint()
	before := d.sideEffects
	done := false
	defer func() {
		if err == nil && done {
			return
		}
		d.sideEffects = before
		d.entry.Rollback()
	}()
	err = change(d)
	done = true
	return err
}

// Emitted returns the events of the ledger entry.
func (d *Draft) Emitted() []Event { return d.emitted }

// DecodedEvents returns the events of the ledger entry as structs, in the same order as Emitted.
func (d *Draft) DecodedEvents() []*model.Event { return d.decoded }
