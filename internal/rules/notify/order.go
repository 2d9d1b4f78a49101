package notify

import (
	"bytes"
	"encoding/json"
	"hash/fnv"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const orphanFamily = "orphan."

func orderOf(e *model.Event) state.QueueOrder {
	o := state.QueueOrder{Rank: rankOf(e)}
	family := eventFamily(e.Type)
	if family != "" {
		o.OrderKey = orderKey(family, e.Data.Group, e.Data.InstanceID)
	}
	if family == orphanFamily {
		keys := e.Data.SubscriptionNames()
		for i, sub := range keys {
			keys[i] = orderKey("subscription", e.Data.Group, sub)
		}
		o.SharedKeys = strings.Join(model.RemoveDuplicates(keys), " ")
	}
	return o
}

func orderKey(parts ...string) string {
	sum := fnv.New64a()
	sum.Write([]byte(state.Name(parts...)))
	return strconv.FormatUint(sum.Sum64(), 36)
}

// eventFamily returns a key that all orphan events share, as do the events of one kind of alarm. It returns "" for
// other events.
func eventFamily(t model.EventType) string {
	if alarm := AlarmOf(t); alarm != nil {
		return string(alarm.Raised)
	}
	if strings.HasPrefix(string(t), orphanFamily) {
		return orphanFamily
	}
	return ""
}

func rankOf(e *model.Event) state.Rank {
	d := &e.Data
	family := eventFamily(e.Type)
	switch {
	case family != "" && family != orphanFamily:
		return state.RankAlarm
	case d.Cause == model.StatusStale, d.Cause == model.CauseDropped, d.Intent == model.IntentHealthFailure,
		d.End == model.RunCrashed:
		return state.RankCrash
	// Its orphan.detected may have been sent, so it is dropped only after the routine events.
	case e.Type == model.EventOrphanResolved:
		return state.RankOrdinary
	case family == orphanFamily, strings.HasPrefix(string(e.Type), "assignment."):
		return state.RankRoutine
	}
	switch e.Type { //nolint:exhaustive // the others are ordinary
	case model.EventPeerStale, model.EventPeerRecovered, model.EventGroupMassStaleness,
		model.EventGroupMassStalenessEnded:
		return state.RankCrash
	case model.EventPeerJoined, model.EventPeerRejoined, model.EventPeerDraining, model.EventPeerTerminated,
		model.EventPeerRemoved:
		return state.RankRoutine
	}
	return state.RankOrdinary
}

// subjectsOf returns the subscriptions that an event is about. It returns nil if the event applies to a whole alarm.
func subjectsOf(e *model.Event) []string {
	if alarm := AlarmOf(e.Type); alarm != nil && alarm.endsAsWhole() {
		return nil
	}
	return e.Data.SubscriptionNames()
}

// EventOf decodes a delivery's event.
func EventOf(d *state.Delivery) (e model.Event, err error) {
	err = json.Unmarshal(d.Event, &e)
	return e, err
}

// maxPredecessors limits how many earlier deliveries Predecessors returns.
const maxPredecessors = 32

// Predecessors returns the pending deliveries that must reach the receiver before d, the oldest first. If complete is
// false, there may be more.
func Predecessors(s *state.State, d *state.Delivery) (earlier []*state.Delivery, complete bool) {
	if d.OrderKey == "" || !d.AlarmKey.IsZero() {
		return nil, true
	}
	found := map[string]*state.Delivery{} // by event key; nil for an event without an attempt
	collect := func(key string, includes func(json.RawMessage) bool) {
		n := 0
		for one := range s.Deliveries.OfOrderKey(d.WebhookID, key) {
			if one.At >= d.At || n == maxPredecessors {
				break
			}
			if includes(one.Event) {
				found[one.At] = one
				n++
			}
		}
		n = 0
		for eventKey := range s.Unsent.OfOrderKey(d.WebhookID, key) {
			if eventKey >= d.At || n == maxPredecessors {
				break
			}
			if includes(s.Event(eventKey).JSON) {
				found[eventKey] = nil
				n++
			}
		}
	}
	collect(d.OrderKey, (&overlapFilter{of: d}).includes)
	for key := range strings.FieldsSeq(d.SharedKeys) {
		collect(key, func(json.RawMessage) bool { return true })
	}
	for _, eventKey := range slices.Sorted(maps.Keys(found))[:min(len(found), maxPredecessors)] {
		one := found[eventKey]
		if one == nil {
			one = FirstDelivery(s, d.WebhookID, eventKey)
		}
		earlier = append(earlier, one)
	}
	return earlier, len(earlier) < maxPredecessors
}

// DeadPredecessors returns the earlier deliveries about the same matter as d that were given up, back to the last one
// that has arrived.
func DeadPredecessors(s *state.State, d *state.Delivery) (dead []*state.Delivery) {
	if d.OrderKey == "" || !d.AlarmKey.IsZero() {
		return nil
	}
	overlap := overlapFilter{of: d}
	arrived := ""
	for _, one := range s.Deliveries.Newest(d.WebhookID, state.DeliveryDead, state.DeliveryDelivered).From("") {
		switch {
		case one.OrderKey != d.OrderKey || one.At == d.At || !overlap.includes(one.Event):
		case one.Dead == "":
			arrived = max(arrived, one.At)
		case one.At < d.At:
			dead = append(dead, one)
		}
	}
	return slices.DeleteFunc(dead, func(one *state.Delivery) bool { return one.At < arrived })
}

// overlapFilter finds the events that share a subscription with one delivery's event. It avoids decoding
// JSON where it can.
type overlapFilter struct {
	of    *state.Delivery
	parts map[string]bool
	// quoted has the JSON strings of parts for a quick substring test. It is nil if there are too many.
	quoted [][]byte
}

func (r *overlapFilter) includes(event json.RawMessage) bool {
	const few = 16
	if r.parts == nil {
		e, _ := EventOf(r.of) // an unreadable event has no parts, so it waits for all earlier events
		parts := subjectsOf(&e)
		r.parts = map[string]bool{}
		for _, part := range parts {
			r.parts[part] = true
			if text, err := json.Marshal(part); err == nil && len(parts) <= few {
				r.quoted = append(r.quoted, text)
			}
		}
	}
	isQuoted := func(text []byte) bool { return bytes.Contains(event, text) }
	if r.quoted != nil && !slices.ContainsFunc(r.quoted, isQuoted) {
		return false
	}
	var other model.Event
	return len(r.parts) == 0 || json.Unmarshal(event, &other) != nil ||
		slices.ContainsFunc(subjectsOf(&other), func(part string) bool { return r.parts[part] })
}

// IsStillRelevant reports whether a delivery is about an alarm that is still open, or about a crash whose work still
// needs an owner.
func IsStillRelevant(s *state.State, d *state.Delivery) bool {
	if !d.AlarmKey.IsZero() {
		return s.OpenAlarms.Any(d.AlarmKey.Incident)
	}
	if d.Rank >= state.RankOrdinary || d.OrderKey == "" {
		return false
	}
	e, err := EventOf(d)
	return err == nil && problemPersists(s, &e, openOrphanFilter(s, state.Name(e.Data.Group, e.Data.InstanceID)))
}
