package peers

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A worker whose messages are rejected looks dead, and one whose bus is down looks healthy for ever. The records in
// this file let the API and the dashboard explain that. They never count as a heartbeat, or change a timeout.

const (
	// RefusalKeptFor is how long the record of a rejected message is kept after the heartbeat timeout that follows it.
	// That is long enough to explain the alarm that the timeout causes.
	RefusalKeptFor = 5 * time.Minute
	// refreshRefusalAfter is how often the record is rewritten if a worker keeps sending the same invalid message.
	refreshRefusalAfter = time.Minute
	// maxUnlisted limits a group's records of rejected messages from unknown workers, because each restart may use a
	// new id.
	maxUnlisted = 8
)

// IsNewRefusal reports whether RecordRefusal would write a record. A group without workers or subscriptions gets none,
// so refused messages cannot create groups.
func IsNewRefusal(s *state.State, now time.Time, r *model.MessageError) bool {
	k := model.PeerKey{Group: r.Group, InstanceID: r.InstanceID}
	if old := s.Refusals.Of(k, r.Message); old != nil {
		return now.Sub(old.At) >= refreshRefusalAfter
	}
	return s.Peers.Get(state.PeerName(k)) != nil ||
		s.HasGroup(k.Group) && s.Refusals.Unlisted(k.Group).Len < maxUnlisted
}

// RecordRefusal remembers why a worker's message was refused.
func (r Rules) RecordRefusal(d *state.Draft, refused *model.MessageError) {
	if !IsNewRefusal(&d.State, d.Now, refused) {
		return
	}
	record := &state.RefusedMessage{
		MessageError: *refused, At: d.Now.UTC(), Until: d.Now.Add(r.Timeout(d, refused.Group) + RefusalKeptFor).UTC(),
		Unlisted: d.Peers.Get(state.Name(refused.Group, refused.InstanceID)) == nil,
	}
	d.PutRefusal(record.Name(), record)
}

// EndRefusal forgets a refusal once the worker has sent a valid message of that kind.
func EndRefusal(d *state.Draft, k model.PeerKey, message model.MessageKind) {
	if r := d.Refusals.Of(k, message); r != nil {
		d.PutRefusal(r.Name(), nil)
	}
}

// ForgetRefusals deletes the refusals that have not been repeated.
func ForgetRefusals(d *state.Draft) {
	for r := range state.WhileRoom(d, d.Refusals.Expired(d.Now)) {
		d.PutRefusal(r.Name(), nil)
	}
}

// RecordBusOutage records whether the bus is unavailable.
func RecordBusOutage(d *state.Draft, down bool) {
	switch recorded := d.BusOutages.Current() != nil; {
	case down && !recorded:
		d.PutBusOutage(&state.BusOutage{Since: d.Now.UTC()})
	case !down && recorded:
		d.PutBusOutage(nil)
	}
}
