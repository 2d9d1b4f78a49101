package state

import (
	"encoding/json"
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Silence is a time in which events of some peers are not sent.
type Silence struct {
	ID           string    `json:"id"`
	Group        string    `json:"group,omitempty"`
	InstanceID   string    `json:"instance_id,omitempty"`
	Subscription string    `json:"subscription,omitempty"`
	Reason       string    `json:"reason"`
	CreatedAt    time.Time `json:"created_at"`
	Until        time.Time `json:"until"`
	EndedAt      time.Time `json:"ended_at,omitzero"`
	// Silenced counts the deliveries that were not made.
	Silenced int `json:"silenced,omitempty"`
	// Over: its end was concluded.
	Over bool `json:"over,omitempty"`
}

// End is when the silence is or was over.
func (s *Silence) End() time.Time {
	if !s.EndedAt.IsZero() && s.EndedAt.Before(s.Until) {
		return s.EndedAt
	}
	return s.Until
}

// Active reports whether it silences at an instant.
func (s *Silence) Active(now time.Time) bool { return now.Before(s.End()) }

// Silences are those that are kept, in the order of their creation.
type Silences struct{ Table[Silence] }

const (
	silencesByEnd = iota
	silencesOver
)

func newSilences() Silences {
	t := newTable[Silence]("silence")
	t.by(func(s *Silence, list func(key ...string)) { // silencesByEnd
		if !s.Over {
			list(dueKey(s.End()))
		}
	})
	t.by(func(s *Silence, list func(key ...string)) { // silencesOver
		if s.Over {
			list(dueKey(s.End()))
		}
	})
	return Silences{t}
}

// Ended yields the silences that have ended and are not marked Over yet.
func (t *Silences) Ended(now time.Time) iter.Seq[*Silence] { return due(&t.Table, silencesByEnd, now) }

// OverBefore yields the silences that ended before an instant.
func (t *Silences) OverBefore(then time.Time) iter.Seq[*Silence] {
	return due(&t.Table, silencesOver, then)
}

// PutSilence writes a silence's record.
func (d *Draft) PutSilence(s *Silence) { put(d, &d.Silences.Table, s.ID, s) }

// ForgetSilence removes a silence's record.
func (d *Draft) ForgetSilence(id string) { put(d, &d.Silences.Table, id, nil) }

// Withheld is an orphan.detected that a silence kept from being sent: it is, if an orphan is still open afterwards.
type Withheld struct {
	Silence string          `json:"silence"`
	At      string          `json:"at"`
	Event   json.RawMessage `json:"event"`
	// To are the endpoints that are left, once the silence is over.
	To []string `json:"to,omitempty"`

	// Peer and Orphans follow from Event: the name of the peer, and the ids of its orphans.
	Peer    string   `json:"-"`
	Orphans []string `json:"-"`
}

// UnmarshalJSON implements json.Unmarshaler.
func (w *Withheld) UnmarshalJSON(text []byte) error {
	type stored Withheld
	if err := json.Unmarshal(text, (*stored)(w)); err != nil {
		return err
	}
	var e model.Event
	err := json.Unmarshal(w.Event, &e)
	w.Peer, w.Orphans = Name(e.Data.Group, e.Data.InstanceID), e.Data.OrphanIDs
	return err
}

// WithheldEvents are those of the silences that last, by silence and place.
type WithheldEvents struct{ Table[Withheld] }

func newWithheld() WithheldEvents {
	t := newTable[Withheld]("withheld")
	t.by(func(w *Withheld, list func(key ...string)) {
		if len(w.To) == 0 {
			list(w.Peer)
		}
	})
	return WithheldEvents{t}
}

// About are the events about a peer that no endpoint has been sent yet.
func (t *WithheldEvents) About(peer string) (all []*Withheld) {
	for name := range t.listed(0, Parts(peer)...) {
		all = append(all, t.Get(name))
	}
	return all
}

// First is the oldest event that a silence withholds; nil for none.
func (t *WithheldEvents) First(silence string) *Withheld {
	for _, r := range t.All(silence) {
		return r
	}
	return nil
}

// PutWithheld writes a withheld event's record.
func (d *Draft) PutWithheld(r *Withheld) { put(d, &d.Withheld.Table, Name(r.Silence, r.At), r) }

// ForgetWithheld removes a withheld event's record.
func (d *Draft) ForgetWithheld(r *Withheld) { put(d, &d.Withheld.Table, Name(r.Silence, r.At), nil) }
