package state

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Incident is one occasion on which a group needed a person. Its transitions are in rules/incidents/doc.go.
type Incident struct {
	ID string `json:"id"`
	// Group is "" for an incident about coordsvc itself, unless that is about a team's webhook.
	Group string `json:"group,omitempty"`
	// StoppedAt is when its first stop began, and ResumedAt when the last one so far has ended, or zero. An alarm under
	// which no work stops counts with its own times.
	StoppedAt time.Time `json:"stopped_at"`
	ResumedAt time.Time `json:"resumed_at,omitzero"`
	OpenedAt  time.Time `json:"opened_at"`
	// GrownAt is when it last gained an alarm. CalmSince is when it lost its last one, or zero while it has one.
	GrownAt   time.Time `json:"grown_at,omitzero"`
	CalmSince time.Time `json:"calm_since,omitzero"`
	EndedAt   time.Time `json:"ended_at,omitzero"`
	// Outcome is complete only after the end. Until then, it counts only subscriptions that are not listed.
	Outcome Outcome `json:"outcome,omitzero"`
	// Kinds has the types of the events that have raised its alarms, in the order of their first.
	Kinds []model.EventType `json:"kinds"`
	// Subscriptions lists the first of them. Count includes the others.
	Subscriptions []string `json:"subscriptions,omitempty"`
	Count         int      `json:"count,omitempty"`
	// FoundDown is true if one of its alarms has found the whole group down.
	FoundDown bool `json:"found_down,omitempty"`
	// Findings say what was wrong, the oldest first. Error is the first one that a worker has reported, or "".
	Findings []Finding `json:"findings,omitempty"`
	Error    string    `json:"error,omitempty"`
	// Deploy is the rollout that was under way, or had just ended.
	Deploy          *Deploy          `json:"deploy,omitempty"`
	Messages        []Message        `json:"messages,omitempty"`
	Acknowledgement *Acknowledgement `json:"acknowledgement,omitempty"`
	// NewsIn is the number of a ledger entry that has changed it without an event, until the messages are queued.
	NewsIn uint64 `json:"news_in,omitempty"`
}

// Outcome counts an incident's subscriptions by what has become of them.
type Outcome struct {
	Running int `json:"running,omitempty"`
	Paused  int `json:"paused,omitempty"`
	// Dismissed includes those that were removed from their workload.
	Dismissed int `json:"dismissed,omitempty"`
	Down      int `json:"down,omitempty"`
}

// Finding says what was wrong when an incident gained alarms of one kind.
type Finding struct {
	At    time.Time       `json:"at"`
	Kind  model.EventType `json:"kind"`
	What  string          `json:"what"`
	Cause string          `json:"cause,omitempty"`
	// Count is the number in What. GroupDown is true if none of the group's work got done.
	Count     int  `json:"count,omitempty"`
	GroupDown bool `json:"group_down,omitempty"`
}

// Deploy is what an incident remembers of a rollout, whose own record is deleted much sooner.
type Deploy struct {
	Number  uint64    `json:"number"`
	Version string    `json:"version,omitempty"`
	BeganAt time.Time `json:"began_at"`
}

// Message records a call to a chat or pager about an incident. It has neither the address nor the text.
type Message struct {
	At   time.Time   `json:"at"`
	Kind MessageKind `json:"kind"`
	// WebhookID, Name, Format and Owner describe the webhook. They are empty if a silence has held the message back.
	WebhookID string        `json:"webhook_id,omitempty"`
	Name      string        `json:"name,omitempty"`
	Format    Format        `json:"format,omitempty"`
	Owner     string        `json:"owner,omitempty"`
	Result    MessageResult `json:"result"`
	// Repeats counts the later calls of the same kind and result that have no record of their own.
	Repeats int `json:"repeats,omitempty"`
}

// MessageKind says what a message about an incident was for.
type MessageKind string

// The kinds of messages.
const (
	MessageAlarm           MessageKind = "alarm"
	MessageUpdate          MessageKind = "update"
	MessageReminder        MessageKind = "reminder"
	MessageAcknowledgement MessageKind = "acknowledgement"
	MessageEnd             MessageKind = "end"
)

// MessageResult says whether a message has reached its receiver.
type MessageResult string

// The results.
const (
	MessageDelivered MessageResult = "delivered"
	MessageFailed    MessageResult = "failed"
	MessageSilenced  MessageResult = "silenced"
)

// Acknowledgement says that a person is working on an incident.
type Acknowledgement struct {
	At time.Time `json:"at"`
	// By is "" on a service without tokens.
	By   string `json:"by,omitempty"`
	Note string `json:"note,omitempty"`
	// Entry is the number of its ledger entry.
	Entry uint64 `json:"entry"`
}

// IsOpen reports whether the incident goes on. The receiver may be nil.
func (r *Incident) IsOpen() bool { return r != nil && r.EndedAt.IsZero() }

func (r *Incident) isOver() bool { return !r.IsOpen() }

// IsResolved reports whether the incident has ended with all its work running.
func (r *Incident) IsResolved() bool {
	return !r.IsOpen() && r.Outcome == Outcome{Running: r.Outcome.Running}
}

// IsAboutService reports whether its alarms are about coordsvc itself. All of those have the same kind.
func (r *Incident) IsAboutService() bool { return r.Kinds[0].Alarm().IsAboutService() }

// Key returns the key that selects its alarms.
func (r *Incident) Key() AlarmKey { return AlarmKey{r.ID, r.Group} }

// OverAt returns when its trouble was over, or zero while it is open.
func (r *Incident) OverAt() time.Time {
	if r.IsOpen() {
		return time.Time{}
	}
	return cmp.Or(r.ResumedAt, r.EndedAt)
}

// Duration returns the time from its first stop until OverAt, or until now.
func (r *Incident) Duration(now time.Time) time.Duration {
	return max(cmp.Or(r.OverAt(), now).Sub(r.StoppedAt), 0)
}

// LeadingKind returns the most urgent kind of alarm that it has had.
func (r *Incident) LeadingKind() model.EventType {
	return slices.MinFunc(r.Kinds, func(a, b model.EventType) int { return a.Alarm().Rank - b.Alarm().Rank })
}

// SubscriptionsListed limits the subscriptions that an incident names.
const SubscriptionsListed = 20

// List adds subscriptions to those that the incident names, as far as there is room.
func (r *Incident) List(names []string) {
	for _, name := range names {
		if len(r.Subscriptions) < SubscriptionsListed && !slices.Contains(r.Subscriptions, name) {
			r.Subscriptions = append(slices.Clip(r.Subscriptions), name)
		}
	}
}

// size estimates the record's bytes in memory.
func (r *Incident) size() int {
	const perMessage = 200
	size := plainBytes + len(r.Error) + perMessage*len(r.Messages)
	for _, name := range r.Subscriptions {
		size += len(name)
	}
	for _, f := range r.Findings {
		size += perMessage + len(f.Cause)
	}
	return size
}

// Incidents is the table of incidents, keyed by id.
type Incidents struct {
	Table[*Incident]

	byAge, byGroup, byEnd, calm, withNews table.Index
}

func newIncidents() Incidents {
	t := Incidents{Table: newTable[Incident](extensionPrefix+"incident", timesMove)}
	t.byAge = addIndex(&t.Table, func(r *Incident, keys *table.Keys) {
		keys.Add(flags(r.isOver()), descending(unixNano(r.OpenedAt)))
	})
	t.byGroup = addIndex(&t.Table, func(r *Incident, keys *table.Keys) {
		keys.Add(r.Group, flags(r.isOver()), descending(unixNano(r.OpenedAt)))
	})
	t.byEnd = addIndex(&t.Table, func(r *Incident, keys *table.Keys) {
		if r.isOver() {
			keys.Add(timeKey(r.EndedAt))
		}
	})
	t.calm = addIndex(&t.Table, func(r *Incident, keys *table.Keys) {
		if r.IsOpen() && !r.CalmSince.IsZero() {
			keys.Add()
		}
	})
	t.withNews = addIndex(&t.Table, func(r *Incident, keys *table.Keys) {
		if r.NewsIn > 0 {
			keys.Add("")
		}
	})
	return t
}

// Newest lists the open or the ended incidents of all groups and of the service, the newest first.
func (t *Incidents) Newest(open bool) List[*Incident] {
	return listOf(t.Span(t.byAge, flags(!open)), t.readAgeKey)
}

// NewestIn is like Newest for one group. It includes the incidents about the webhooks that the group owns.
func (t *Incidents) NewestIn(group string, open bool) List[*Incident] {
	return listOf(t.Span(t.byGroup, group, flags(!open)), t.readAgeKey)
}

// readAgeKey keeps the id in the sort key, because many incidents can open at the same time.
func (t *Incidents) readAgeKey(key string) (string, *Incident) { return key, t.Get(LastPart(key)) }

// OldestEndedIn returns a group's oldest incident that has ended, or nil.
func (t *Incidents) OldestEndedIn(group string) *Incident {
	key, _ := t.Span(t.byGroup, group, flags(true)).Last("\xff")
	return t.Get(LastPart(key))
}

// EndedBy yields the incidents that had ended by a time.
func (t *Incidents) EndedBy(then time.Time) iter.Seq[*Incident] { return due(&t.Table, t.byEnd, then) }

// Calm returns the open incidents that have no alarm left.
func (t *Incidents) Calm() []*Incident { return slices.Collect(recordsUnder(&t.Table, t.calm)) }

// FirstWithNews returns an incident whose NewsIn is set, or nil.
func (t *Incidents) FirstWithNews() *Incident { return firstRecord(&t.Table, t.withNews) }

// PutIncident writes an incident's record.
func (d *Draft) PutIncident(r *Incident) { put(d, &d.Incidents.Table, r.ID, r) }

// ForgetIncident removes an incident's record.
func (d *Draft) ForgetIncident(id string) { put(d, &d.Incidents.Table, id, nil) }

// HasWrittenIncident reports whether the ledger entry has an incident's record, so that a change adds no record to it.
func (d *Draft) HasWrittenIncident(id string) bool {
	_, found := d.entry.Writes()[d.Incidents.StoredKey(id)]
	return found
}
