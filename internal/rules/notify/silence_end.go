package notify

import (
	"encoding/json"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// isEnd reports whether an event ends an orphan or an alarm. A receiver that was told of the beginning must also be
// told of the end, so a silence only delays such an event, unless it has suppressed the beginning too.
func isEnd(t model.EventType) bool {
	alarm := AlarmOf(t)
	return t == model.EventOrphanResolved || alarm != nil && t == alarm.Ended
}

// withholdEnd stores an alarm's ending event that a silence has suppressed. A chat may know of that alarm although its
// beginning was suppressed too, because messages count all of an incident's failures. So one is kept for each.
func withholdEnd(d *state.Draft, w *state.WithheldEvent) {
	w.End = true
	w.OnlyAlarmMessages = wasNeverTold(d, w)
	if !w.OnlyAlarmMessages || AlarmOf(w.Parsed.Type) != nil && !d.Withheld.HasSimilarEnd(w) {
		d.PutWithheld(w)
	}
}

// wasNeverTold reports whether all events that began what this event ends are still suppressed, so that no receiver
// knows of them.
func wasNeverTold(d *state.Draft, end *state.WithheldEvent) bool {
	untold := map[string]bool{}
	found := false
	for _, w := range beginningsOf(d, &end.Parsed) {
		found = found || !w.Known
		for _, part := range subjectsOf(&w.Parsed) {
			untold[part] = untold[part] || !w.Known
		}
	}
	return found && !slices.ContainsFunc(subjectsOf(&end.Parsed), func(part string) bool { return !untold[part] })
}

// beginningsOf returns the suppressed events that begin the same kind of orphan or alarm as e, for the same peer.
func beginningsOf(d *state.Draft, e *model.Event) []*state.WithheldEvent {
	if d.Withheld.Len() == 0 {
		return nil
	}
	return slices.DeleteFunc(d.Withheld.AboutPeer(state.Name(e.Data.Group, e.Data.InstanceID)),
		func(w *state.WithheldEvent) bool { return eventFamily(w.Parsed.Type) != eventFamily(e.Type) })
}

// predatesSilence reports whether an event repeats a problem that began before the silence, so that receivers already
// know of it. A peer's events repeat the subscriptions of its earlier events.
func predatesSilence(d *state.Draft, s *state.Silence, e *model.Event) bool {
	if e.Type == model.EventSubscriptionOrphaned {
		isOlder := func(o *state.Outage) bool { return o.RaisedAt.Before(d.Now) }
		return slices.ContainsFunc(d.Outages.OrphanedBy(e.Data.Group, e.Data.InstanceID).First(maxSampled), isOlder)
	}
	if e.Type != model.EventOrphanDetected {
		return d.PeerAlarms.Of(e.Data.Group, e.Data.InstanceID, e.Type).Raised()
	}
	if p := d.Peers.Get(state.Name(e.Data.Group, e.Data.InstanceID)); p != nil {
		for o := range p.Episode.Open() {
			if o.OpenedAt.Before(s.CreatedAt) {
				return true
			}
		}
	}
	return false
}

// markRepeatedAsKnown is called for an event that is not silenced. It marks the suppressed events with the same problem
// as known to the receivers.
func markRepeatedAsKnown(d *state.Draft, e *model.Event) {
	if e.Data.InstanceID != "" && eventFamily(e.Type) != "" && !isEnd(e.Type) {
		markKnown(d, e)
	}
}

// markKnown sets Known on the suppressed events that share an orphan or a subscription with e.
func markKnown(d *state.Draft, e *model.Event) {
	parts := state.Set(subjectsOf(e))
	for _, w := range beginningsOf(d, e) {
		repeated := len(parts) == 0 ||
			slices.ContainsFunc(subjectsOf(&w.Parsed), func(p string) bool { return parts[p] })
		if repeated && !w.Known && !d.Full() {
			known := *w
			known.Known = true
			d.PutWithheld(&known)
		}
	}
}

// delayedEndEvent returns a suppressed ending event without the subscriptions whose alarm was raised again. It returns
// nil if none is left.
func delayedEndEvent(s *state.State, w *state.WithheldEvent) json.RawMessage {
	e := w.Parsed
	alarm := AlarmOf(e.Type)
	if alarm == nil {
		return w.Event
	}
	names := namesOf(&e)
	ended := slices.DeleteFunc(slices.Clone(names), func(sub string) bool {
		_, open := alarm.since(s, &e.Data, sub)
		return open
	})
	raisedAgain := s.PeerAlarms.Of(e.Data.Group, e.Data.InstanceID, alarm.Raised).Raised() ||
		alarm.Raised == model.EventSubscriptionOrphaned && s.Outages.OrphanedBy(e.Data.Group, e.Data.InstanceID).Len > 0
	if w.OnlyAlarmMessages || len(ended) == 0 || raisedAgain {
		return nil
	}
	return withSubscriptions(w, ended)
}

// wasToldOpen reports whether the last message that a webhook got about an alarm said that the alarm is open.
func wasToldOpen(s *state.State, webhook string, alarmKey state.AlarmKey) bool {
	last := s.Deliveries.MessageAbout(webhook, alarmKey, state.DeliveryDelivered)
	return last != nil && last.Told > 0
}
