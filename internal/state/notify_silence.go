package state

import (
	"encoding/json"
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Silence suppresses the webhook deliveries of matching events for a period.
type Silence struct {
	ID           string    `json:"id"`
	Group        string    `json:"group,omitempty"`
	InstanceID   string    `json:"instance_id,omitempty"`
	Subscription string    `json:"subscription,omitempty"`
	Reason       string    `json:"reason"`
	CreatedAt    time.Time `json:"created_at"`
	Until        time.Time `json:"until"`
	EndedAt      time.Time `json:"ended_at,omitzero"`
	// Silenced counts the deliveries that the silence has suppressed.
	Silenced int `json:"silenced,omitempty"`
	// Over is true once the silence has ended, and the events that it suppressed have been sent or dropped.
	Over bool `json:"over,omitempty"`
}

// End returns when the silence expires, or when an operator ended it if that was earlier.
func (s *Silence) End() time.Time {
	if !s.EndedAt.IsZero() && s.EndedAt.Before(s.Until) {
		return s.EndedAt
	}
	return s.Until
}

// Active reports whether the silence applies at the given time.
func (s *Silence) Active(now time.Time) bool { return now.Before(s.End()) }

// Silences is the table of active and recently ended silences, keyed by id.
type Silences struct {
	Table[*Silence]

	runningByEnd, overByEnd table.Index
}

func newSilences() Silences {
	t := Silences{Table: newTable[Silence]("silence", timesStay)}
	t.runningByEnd = addIndex(&t.Table, func(s *Silence, keys *table.Keys) {
		if !s.Over {
			keys.Add(timeKey(s.End()))
		}
	})
	t.overByEnd = addIndex(&t.Table, func(s *Silence, keys *table.Keys) {
		if s.Over {
			keys.Add(timeKey(s.End()))
		}
	})
	return t
}

// Ended yields the silences that have ended and are not marked Over yet.
func (t *Silences) Ended(now time.Time) iter.Seq[*Silence] { return due(&t.Table, t.runningByEnd, now) }

// OverBefore yields the silences that ended before the given time, and have no suppressed events left to send.
func (t *Silences) OverBefore(then time.Time) iter.Seq[*Silence] {
	return due(&t.Table, t.overByEnd, then)
}

// PutSilence writes a silence's record.
func (d *Draft) PutSilence(s *Silence) { put(d, &d.Silences.Table, s.ID, s) }

// ForgetSilence removes a silence's record.
func (d *Draft) ForgetSilence(id string) { put(d, &d.Silences.Table, id, nil) }

// WithheldEvent is an event that a silence has suppressed, and that begins or ends an alarm or an orphan. If it is
// still true when the silence ends, it is sent then.
type WithheldEvent struct {
	Silence string          `json:"silence"`
	At      string          `json:"at"`
	Event   json.RawMessage `json:"event"`
	// PendingWebhooks lists the webhooks that have yet to get the event. It is set only if there were too many for one
	// ledger entry.
	PendingWebhooks []string `json:"to,omitempty"`
	// Known is true if the event begins a problem that the receivers may already know from another event.
	Known bool `json:"known,omitempty"`
	// End is true if the event ends an alarm or orphan. OnlyAlarmMessages is true if only chats and pagers may have
	// been told of the beginning, so that only they need the end.
	End               bool `json:"end,omitempty"`
	OnlyAlarmMessages bool `json:"only_topics,omitempty"`

	// Parsed is Event, decoded.
	Parsed model.Event `json:"-"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (w *WithheldEvent) UnmarshalJSON(text []byte) error {
	type stored WithheldEvent
	if err := json.Unmarshal(text, (*stored)(w)); err != nil {
		return err
	}
	return json.Unmarshal(w.Event, &w.Parsed)
}

// Peer returns the name of the peer that the event is about. Its id is "" for an event about no peer.
func (w *WithheldEvent) Peer() string { return Name(w.Parsed.Data.Group, w.Parsed.Data.InstanceID) }

// WithheldEvents is the table of suppressed events, keyed by silence id and event key.
type WithheldEvents struct {
	Table[*WithheldEvent]

	byPeer, ends table.Index
}

func newWithheld() WithheldEvents {
	t := WithheldEvents{Table: newTable[WithheldEvent]("withheld", timesStay)}
	t.byPeer = addIndex(&t.Table, func(w *WithheldEvent, keys *table.Keys) {
		if len(w.PendingWebhooks) == 0 && !w.End {
			keys.Add(w.Peer())
		}
	})
	t.ends = addIndex(&t.Table, func(w *WithheldEvent, keys *table.Keys) {
		if w.End {
			keys.Add(w.Silence, w.Parsed.Data.Group, string(w.Parsed.Type), w.Parsed.Data.Incident)
		}
	})
	return t
}

// HasSimilarEnd reports whether the silence has already suppressed an ending event of the same type and incident as w.
func (t *WithheldEvents) HasSimilarEnd(w *WithheldEvent) bool {
	_, found := t.FirstUnder(t.ends, w.Silence, w.Parsed.Data.Group, string(w.Parsed.Type), w.Parsed.Data.Incident)
	return found
}

// AboutPeer returns the suppressed events that begin an alarm or orphan of a peer, and that no webhook has received
// yet.
func (t *WithheldEvents) AboutPeer(peer string) (all []*WithheldEvent) {
	for name := range t.KeysUnder(t.byPeer, Parts(peer)...) {
		all = append(all, t.Get(name))
	}
	return all
}

// First returns the oldest event that the given silence has suppressed, or nil.
func (t *WithheldEvents) First(silence string) *WithheldEvent {
	for _, r := range t.All(silence) {
		return r
	}
	return nil
}

// PutWithheld writes a withheld event's record.
func (d *Draft) PutWithheld(r *WithheldEvent) { put(d, &d.Withheld.Table, Name(r.Silence, r.At), r) }

// ForgetWithheld removes a withheld event's record.
func (d *Draft) ForgetWithheld(r *WithheldEvent) {
	put(d, &d.Withheld.Table, Name(r.Silence, r.At), nil)
}
