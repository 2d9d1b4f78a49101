package notify

import (
	"encoding/json"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A receiver that was told of an orphan or alarm must be told of its end. So a silence keeps an end until it is over,
// unless it has also kept the beginning from all receivers.

func isEnd(t model.EventType) bool {
	alarm := AlarmOf(t)
	return t == model.EventOrphanResolved || alarm != nil && t == alarm.Ended
}

// withholdEnd stores an alarm's ending event that a silence has suppressed. A chat may know of that alarm although its
// beginning was suppressed too, because messages count all of a group's failures. So one ending is kept for each alarm.
func withholdEnd(d *state.Draft, w *state.WithheldEvent) {
	w.End = true
	w.OnlyTopics = wasNeverTold(d, w)
	if !w.OnlyTopics || AlarmOf(w.Parsed.Type) != nil && !d.Withheld.HasSimilarEnd(w) {
		d.PutWithheld(w)
	}
}

// wasNeverTold reports whether the beginnings of all that an event ends are still suppressed.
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

// beginningsOf returns the suppressed beginnings of an event's matter.
func beginningsOf(d *state.Draft, e *model.Event) []*state.WithheldEvent {
	if d.Withheld.Len() == 0 {
		return nil
	}
	return slices.DeleteFunc(d.Withheld.AboutPeer(state.Name(e.Data.Group, e.Data.InstanceID)),
		func(w *state.WithheldEvent) bool { return eventFamily(w.Parsed.Type) != eventFamily(e.Type) })
}

// isRepeat reports whether a beginning names a trouble from before a silence. A peer's events repeat the earlier names.
func predatesSilence(d *state.Draft, s *state.Silence, e *model.Event) bool {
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

// noteTold marks the suppressed beginnings that an event repeats, although no silence matches it.
func markRepeatedAsKnown(d *state.Draft, e *model.Event) {
	if e.Data.InstanceID != "" && eventFamily(e.Type) != "" && !isEnd(e.Type) {
		markKnown(d, e)
	}
}

// markKnown marks the suppressed beginnings that share a part with an event.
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

// lateEnd returns a suppressed end without the subscriptions that have the alarm again. It is nil if none is left.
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
	raisedAgain := s.PeerAlarms.Of(e.Data.Group, e.Data.InstanceID, alarm.Raised).Raised()
	if w.OnlyTopics || len(ended) == 0 || raisedAgain {
		return nil
	}
	return withSubscriptions(w, ended)
}

// knowsOf reports whether people's last message about a topic says that its alarm is open.
func wasToldOpen(s *state.State, webhook string, alarmKey state.AlarmKey) bool {
	last := s.Deliveries.MessageAbout(webhook, alarmKey, state.DeliveryDelivered)
	return last != nil && last.Told > 0
}
