package rules

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/glob"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// silencing is the silence that an event falls under, the oldest one; nil for none.
func silencing(d *state.Draft, e *model.Event) *state.Silence {
	for _, s := range d.Silences.All() {
		if d.Now.Before(s.End()) && silences(s, e) {
			return s
		}
	}
	return nil
}

// silences reports whether an event is about what a silence names. What is about no peer of any group, such as
// leader.changed, is never silenced. A pattern fits what an event does not name only if it fits the empty text.
func silences(s *state.Silence, e *model.Event) bool {
	if e.Data.Group == "" || s.Group != "" && s.Group != e.Data.Group ||
		s.InstanceID != "" && !glob.MatchPlain(s.InstanceID, e.Data.InstanceID) {
		return false
	}
	about := e.Data.Subscriptions
	if e.Data.Subscription != "" || len(about) == 0 {
		about = append(slices.Clip(about), e.Data.Subscription)
	}
	return s.Subscription == "" ||
		!slices.ContainsFunc(about, func(name string) bool { return !glob.MatchPlain(s.Subscription, name) })
}

// withhold counts what a silence keeps from being sent, and remembers orphans that may still be open when it is over.
func withhold(
	d *state.Draft, s *state.Silence, e *model.Event, text json.RawMessage, place string, endpoints int,
) {
	counted := *s
	counted.Silenced += endpoints
	d.Silenced += endpoints
	d.PutSilence(&counted)
	if e.Type != model.EventOrphanDetected {
		return
	}
	w := &state.Withheld{
		Silence: s.ID, At: place, Event: text, Peer: state.Name(e.Data.Group, e.Data.InstanceID),
		Orphans: e.Data.OrphanIDs,
	}
	for _, earlier := range d.Withheld.About(w.Peer) {
		if slices.Equal(earlier.Orphans, w.Orphans) { // every claim that expires repeats the event
			d.ForgetWithheld(earlier)
			break
		}
	}
	d.PutWithheld(w)
}

// forgetWithheld removes the withheld events about a peer whose orphans are all resolved.
func forgetWithheld(d *state.Draft, name string) {
	withheld := d.Withheld.About(name)
	if len(withheld) == 0 {
		return
	}
	open := isOpen(d, name)
	for _, w := range withheld {
		if d.Full() {
			d.Move(name, nil) // the rest is for the next entry
			return
		}
		if !slices.ContainsFunc(w.Orphans, open) {
			d.ForgetWithheld(w)
		}
	}
}

// silenceRetention is how long a silence is kept that is over.
const silenceRetention = 24 * time.Hour

// endSilences sends what silences withheld that are over, where an orphan is still open.
func (r *Rules) endSilences(d *state.Draft) {
	for s := range state.WhileRoom(d, d.Silences.Ended(d.Now)) {
		for w := range state.Consume(d, func() *state.Withheld { return d.Withheld.First(s.ID) }) {
			r.release(d, w)
		}
		if d.Full() {
			return
		}
		over := *d.Silences.Get(s.ID)
		over.Over = true
		d.PutSilence(&over)
		if over.EndedAt.IsZero() {
			d.ExpiredSilences = append(d.ExpiredSilences, &over)
		}
	}
	for s := range state.WhileRoom(d, d.Silences.OverBefore(d.Now.Add(-silenceRetention))) {
		d.ForgetSilence(s.ID)
	}
}

// release sends one event, as far as the entry has room; the endpoints that are left are for the next.
func (*Rules) release(d *state.Draft, w *state.Withheld) {
	d.ForgetWithheld(w)
	var e model.Event
	if err := json.Unmarshal(w.Event, &e); err != nil {
		panic(err) // Emit wrote it
	}
	to, rest := w.To, *w
	if len(to) == 0 {
		if !slices.ContainsFunc(w.Orphans, isOpen(d, w.Peer)) {
			return
		}
		if s := silencing(d, &e); s != nil { // another one lasts
			rest.Silence = s.ID
			d.PutWithheld(&rest)
			return
		}
		for id, asks := range d.Webhooks.All() {
			if wants(asks, &e) {
				to = append(to, id)
			}
		}
	}
	for i, id := range to {
		if d.PutDelivery(NewDelivery(d.Now, id, &e, w.Event, w.At)); d.Full() && i+1 < len(to) {
			rest.To = to[i+1:]
			d.PutWithheld(&rest)
			return
		}
	}
}

// isOpen returns a test for the ids of a peer's unresolved orphans.
func isOpen(d *state.Draft, name string) func(id string) bool {
	open := map[string]bool{}
	if p := d.Peers.Get(name); p != nil {
		for o := range p.Episode.Open() {
			open[o.ID] = true
		}
	}
	return func(id string) bool { return open[id] }
}
