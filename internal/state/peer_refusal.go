package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// RefusedMessage records that the service rejected a worker's message, so that operators can see why. The worker may
// have no record of its own, if all of its heartbeats were rejected.
type RefusedMessage struct {
	model.MessageError

	// At is when the message arrived. To save writes, repeated rejections update it only occasionally.
	At time.Time `json:"at"`
	// Until is when the record is deleted.
	Until time.Time `json:"until"`
	// Unlisted is true if the worker had no record at that time.
	Unlisted bool `json:"unlisted,omitempty"`
}

// Name returns the key of the record in its table.
func (r *RefusedMessage) Name() string { return Name(r.Group, r.InstanceID, string(r.Message)) }

// Refusals is the table of refusals, keyed by group, instance id and kind of message.
type Refusals struct {
	Table[*RefusedMessage]

	byEnd, byMessage, unlisted table.Index
}

func newRefusals() Refusals {
	t := Refusals{Table: newTable[RefusedMessage](extensionPrefix+"refusal", timesMove)}
	t.byEnd = addIndex(&t.Table, func(r *RefusedMessage, keys *table.Keys) { keys.Add(timeKey(r.Until)) })
	t.byMessage = addIndex(&t.Table, func(r *RefusedMessage, keys *table.Keys) {
		keys.Add(r.Group, string(r.Message), descending(unixNano(r.At)))
	})
	t.unlisted = addIndex(&t.Table, func(r *RefusedMessage, keys *table.Keys) {
		if r.Unlisted {
			keys.Add()
		}
	})
	return t
}

// Of returns the refusal of a worker's message, or nil.
func (t *Refusals) Of(k model.PeerKey, message model.MessageKind) *RefusedMessage {
	if t.Len() == 0 { // fast path, because every heartbeat calls this
		return nil
	}
	return t.Get(Name(k.Group, k.InstanceID, string(message)))
}

// NewestIn returns the newest refusal of a kind of message in a group, or nil.
func (t *Refusals) NewestIn(group string, message model.MessageKind) *RefusedMessage {
	return firstRecord(&t.Table, t.byMessage, group, string(message))
}

// Unlisted lists the refusals of workers without a record. An empty group selects all groups.
func (t *Refusals) Unlisted(group string) List[*RefusedMessage] {
	return listOf(t.Span(t.unlisted).InGroup(group), t.ReadName)
}

// Expired yields the records whose Until time has passed.
func (t *Refusals) Expired(now time.Time) iter.Seq[*RefusedMessage] {
	return due(&t.Table, t.byEnd, now)
}

// PutRefusal writes a refusal's record; nil removes it.
func (d *Draft) PutRefusal(name string, r *RefusedMessage) { put(d, &d.Refusals.Table, name, r) }
