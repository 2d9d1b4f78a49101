package peers

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A worker that the service cannot hear looks dead, or for ever healthy. These records let readers say why. Neither
// counts as a heartbeat, or changes a timeout.

const (
	// RefusalKeptFor is how long a refusal outlasts the heartbeat timeout that follows it. It covers the alarm that the
	// timeout causes.
	RefusalKeptFor = 5 * time.Minute
	// refreshRefusalAfter limits the writes for a worker that repeats its mistake.
	refreshRefusalAfter = time.Minute
	// maxUnlisted limits a group's refusals of workers without a record, because each start may have a new id.
	maxUnlisted = 8
)

// IsNewRefusal reports whether NoteRefusal would write a record. A group without workers or subscriptions gets none, so
// refused messages cannot create groups.
func IsNewRefusal(s *state.State, now time.Time, r *model.MessageError) bool {
	k := model.PeerKey{Group: r.Group, InstanceID: r.InstanceID}
	if old := s.Refusals.Of(k, r.Message); old != nil {
		return now.Sub(old.At) >= refreshRefusalAfter
	}
	return s.Peers.Get(state.PeerName(k)) != nil ||
		s.HasGroup(k.Group) && s.Refusals.Unlisted(k.Group).Len < maxUnlisted
}

// NoteRefusal remembers why a worker's message was refused.
func (r Rules) RecordRefusal(d *state.Draft, refused *model.MessageError) {
	if !IsNewRefusal(&d.State, d.Now, refused) {
		return
	}
	record := &state.RefusedMessage{
		MessageError: *refused, At: d.Now.UTC(), Until: d.Now.Add(r.Timeout(refused.Group) + RefusalKeptFor).UTC(),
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

// NoteBus records whether the bus is unavailable.
func RecordBusOutage(d *state.Draft, down bool) {
	switch recorded := d.BusOutages.Current() != nil; {
	case down && !recorded:
		d.PutBusOutage(&state.BusOutage{Since: d.Now.UTC()})
	case !down && recorded:
		d.PutBusOutage(nil)
	}
}
