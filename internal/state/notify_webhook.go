package state

import (
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/glob"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Webhook is an HTTP endpoint that receives events. Its secrets cannot be hashed, because signing needs them.
type Webhook struct {
	model.Origin
	// InIncident is for the alarm webhook.broken.
	InIncident

	ID             string            `json:"id"`
	URL            string            `json:"url"`
	EventTypes     []string          `json:"event_types"`
	Groups         []string          `json:"groups,omitempty"`
	Headers        map[string]string `json:"headers,omitempty"`
	Description    string            `json:"description,omitempty"`
	Enabled        bool              `json:"enabled"`
	DisabledReason string            `json:"disabled_reason,omitempty"`
	DisabledBy     Disabler          `json:"disabled_by,omitempty"`
	DisabledAt     time.Time         `json:"disabled_at,omitzero" clock:"fixed"`
	CreatedAt      time.Time         `json:"created_at" clock:"fixed"`
	UpdatedAt      time.Time         `json:"updated_at" clock:"fixed"`
	Secret         string            `json:"secret"`
	// GroupPatterns give a team's webhook the team's future groups too. Groups has an example of each pattern, so it is
	// never empty, which would mean all groups, and Owner always finds a name that the team may access.
	GroupPatterns []string `json:"group_patterns,omitempty"`
	// Name is unique for the webhook's owner, or "".
	Name string `json:"name,omitempty"`
	// Format names the kind of chat or pager, and is "" for a receiver of raw JSON events. RoutingKey is the secret key
	// of a PagerDuty integration.
	Format     Format `json:"format,omitempty"`
	RoutingKey string `json:"routing_key,omitempty"`
	// Template is the request body with placeholders, if Format is FormatTemplate.
	Template string `json:"template,omitempty"`
	// RemindEvery is the interval at which the message about an open alarm is repeated. Concurrency limits the
	// simultaneous requests. With 0, there are no reminders, or the default limit applies.
	RemindEvery time.Duration `json:"remind_every_ns,omitempty"`
	Concurrency int           `json:"concurrency,omitempty"`
	// Dropped counts the deliveries for which its queue had no room. DroppedAt is the time of the last.
	Dropped   int       `json:"dropped,omitempty"`
	DroppedAt time.Time `json:"dropped_at,omitzero" clock:"fixed"`
	// URLNumber counts the changes of URL.
	URLNumber int `json:"url_number,omitempty"`
	// PingedAt is when a webhook with the format ping was last called.
	PingedAt time.Time `json:"pinged_at,omitzero"`
	// OldSecret is the secret before the last rotation. Until OldSecretUntil, deliveries are signed with both secrets.
	OldSecret      string    `json:"old_secret,omitempty"`
	OldSecretUntil time.Time `json:"old_secret_until,omitzero"`
	// FailedPing is the last ping of a dead man's switch, if that has failed.
	FailedPing *Attempt `json:"failed_ping,omitempty"`
	// FailingSince is the time of the first failure since the last success. LastFailureAt is updated at most once an
	// hour, to save writes.
	FailingSince  time.Time `json:"failing_since,omitzero"`
	LastFailureAt time.Time `json:"last_failure_at,omitzero"`
	// PausedUntil is the end of the pause that the receiver has asked for with Retry-After. It may be in the past.
	PausedUntil time.Time `json:"paused_until,omitzero"`
	// AlarmWaitsSince is when the delivery of an alarm message began to fail, or zero if none is failing.
	AlarmWaitsSince time.Time `json:"alarm_waits_since,omitzero"`
	// BrokenSince is when the alarm webhook.broken was raised, or zero if that alarm is not open.
	BrokenSince time.Time `json:"broken_since,omitzero"`
	// Behind is true after a chat or pager was changed, until a message is queued for each alarm that it may have
	// missed. NewReceiver is true during that time if the change points the webhook at another receiver.
	Behind      bool `json:"behind,omitempty"`
	NewReceiver bool `json:"new_receiver,omitempty"`
	// Deleted is true after an operator deleted the webhook. The record stays until the rules have removed its
	// deliveries.
	Deleted bool `json:"deleted,omitempty"`
	// Farewell is set in a deleted copy of a chat or pager, which ends what that one has opened at its receiver.
	Farewell *Farewell `json:"farewell,omitempty"`
	// OfTeam is true if a caller whose token is restricted to certain groups has registered the webhook. Such callers
	// can access only webhooks with this flag.
	OfTeam bool `json:"of_team,omitempty"`
	// AddedBy is the name of the caller who registered the webhook, or "" if that is unknown.
	AddedBy string `json:"added_by,omitempty"`
	// RefusedSince is set while a team's webhook points at an address that it may not call.
	RefusedSince time.Time `json:"refused_since,omitzero"`
	// Unmanaged is true while the token file has no team's admin for a team's webhook. The webhook is disabled only
	// when this is set, so that the service's admin can enable it again.
	Unmanaged bool `json:"unmanaged,omitempty"`
}

// Farewell has what is left to do for a webhook that was removed, or has got another routing key.
type Farewell struct {
	// Of is the id of that webhook.
	Of string `json:"of"`
	// Incidents has those whose last message is not queued yet.
	Incidents []AlarmKey `json:"incidents,omitempty"`
	// Until is when the messages are given up, so that a removed webhook's secrets don't stay.
	Until time.Time `json:"until"`
}

// Sends reports whether the webhook's queue is still worked on. The receiver may be nil.
func (w *Webhook) Sends() bool { return w != nil && (!w.Deleted || w.Farewell != nil) }

// Owner returns the group to which a team's webhook is attributed in quotas and in the audit log. It returns "" for any
// other webhook.
func (w *Webhook) Owner() string {
	if w == nil || !w.OfTeam || len(w.Groups) == 0 {
		return ""
	}
	return w.Groups[0]
}

// Reach returns the groups whose events the webhook gets. A team's webhook never reaches all groups.
func (w *Webhook) Reach() model.Team {
	if w.OfTeam && len(w.Groups) == 0 {
		return model.NoGroups()
	}
	return model.Team{Groups: w.Groups, Patterns: w.GroupPatterns}
}

// MayBeManagedBy reports whether a team may see and change the webhook. It may not if the service's admin has
// registered it, even for the team's groups, because the team could change its URL and receive its secret headers.
func (w *Webhook) MayBeManagedBy(team model.Team) bool {
	return !team.Restricted() || w.Owner() != "" && team.Includes(w.Reach())
}

// SetGroups stores a list of groups. Those of its items that are among the given patterns are patterns.
func (w *Webhook) SetGroups(list, patterns []string) {
	w.Groups, w.GroupPatterns = nil, nil
	for _, item := range model.RemoveDuplicates(list) {
		if slices.Contains(patterns, item) {
			w.GroupPatterns = append(w.GroupPatterns, item)
			item = glob.Example(item)
		}
		w.Groups = append(w.Groups, item)
	}
}

// GroupList returns the list that was given to SetGroups.
func (w *Webhook) GroupList() []string {
	list := slices.Clone(w.Groups)
	for _, pattern := range w.GroupPatterns {
		if i := slices.Index(list, glob.Example(pattern)); i >= 0 {
			list[i] = pattern
		}
	}
	return list
}

// Format selects the message format of a webhook, such as Slack's.
type Format string

// The formats.
const (
	FormatSlack     Format = "slack"
	FormatTeams     Format = "teams"
	FormatPagerDuty Format = "pagerduty"
	FormatTemplate  Format = "template"
	// FormatPing is a dead man's switch. It gets no events.
	FormatPing Format = "ping"
)

// Webhooks is the table of webhooks, keyed by id.
type Webhooks struct {
	Table[*Webhook]

	deleted, behind, byAlarmChange, broken table.Index
}

func newWebhooks() Webhooks {
	t := Webhooks{Table: newTable[Webhook]("webhook", timesMove)}
	encryptIf(&t.Table, always)
	t.deleted = addIndex(&t.Table, func(w *Webhook, keys *table.Keys) {
		if w.Deleted {
			keys.Add()
		}
	})
	t.behind = addIndex(&t.Table, func(w *Webhook, keys *table.Keys) {
		if w.Behind {
			keys.Add("")
		}
	})
	t.byAlarmChange = addIndex(&t.Table, (*Webhook).alarmChangeKeys)
	t.broken = addIndex(&t.Table, (*Webhook).brokenKeys)
	return t
}

// Deleted yields the ids of the deleted webhooks whose records still exist.
func (t *Webhooks) Deleted() iter.Seq[string] { return t.KeysUnder(t.deleted) }

// FirstNeedingCatchUp returns a webhook that may have missed alarms because it was changed, or nil.
func (t *Webhooks) FirstNeedingCatchUp() *Webhook { return firstRecord(&t.Table, t.behind) }

// PutWebhook writes an endpoint's record.
func (d *Draft) PutWebhook(w *Webhook) { put(d, &d.Webhooks.Table, w.ID, w) }

// ForgetWebhook removes an endpoint's record.
func (d *Draft) ForgetWebhook(id string) { put(d, &d.Webhooks.Table, id, nil) }

// Delivery tracks the attempts to send one event to one webhook. It has its own copy of the event, so it can outlive
// the journal.
type Delivery struct {
	QueueOrder

	ID        string `json:"id"`
	WebhookID string `json:"webhook_id"`
	// Owner is a copy of Webhook.Owner: the group whose quota this record counts against.
	Owner string `json:"owner,omitempty"`
	// At is the event's position in the event log, as an EventKey. It is "" for a test delivery.
	At             string          `json:"at,omitempty"`
	EventID        string          `json:"event_id"`
	EventType      model.EventType `json:"event_type"`
	EventTimestamp time.Time       `json:"event_timestamp" clock:"fixed"`
	CreatedAt      time.Time       `json:"created_at"`
	// Dead is the reason why the delivery was given up, or "".
	Dead          string    `json:"dead,omitempty"`
	NextAttemptAt time.Time `json:"next_attempt_at,omitzero"`
	FinishedAt    time.Time `json:"finished_at,omitzero"`
	Test          bool      `json:"test,omitempty"`
	// Manual is true if an operator asked for the next attempt. It then goes before the scheduled retries.
	Manual bool `json:"manual,omitempty"`
	// FailuresInARow counts the failed attempts since the delivery was created or last retried by hand.
	FailuresInARow int       `json:"series,omitempty"`
	AttemptCount   int       `json:"attempt_count,omitempty"`
	Attempts       []Attempt `json:"attempts,omitempty"`
	// URLNumber is that of the webhook at the last attempt. RejectedSince is when that URL first rejected the event.
	URLNumber     int       `json:"url_number,omitempty"`
	RejectedSince time.Time `json:"rejected_since,omitzero"`
	// ExtraAt is the time of the last retry that was made ahead of schedule, because another delivery to the endpoint
	// had succeeded.
	ExtraAt time.Time `json:"extra_at,omitzero"`
	// Reminder is true if the delivery only repeats the last message about its alarm.
	Reminder bool `json:"reminder,omitempty"`
	// CatchesUp is true if the delivery tells a new or changed webhook about an alarm that it has missed.
	CatchesUp bool `json:"catches_up,omitempty"`
	// ToNewReceiver is true if the webhook's last message about the open alarm went to another receiver.
	ToNewReceiver bool `json:"to_new_receiver,omitempty"`
	// AlarmKey is set if the delivery is a message about an incident. Its text is composed when it is sent. Told is how
	// many of the incident's alarms were open then, and ToldRank is the model.AlarmSpec.Rank of the most urgent.
	AlarmKey AlarmKey `json:"topic,omitzero"`
	Told     int      `json:"told,omitempty"`
	ToldRank int      `json:"told_rank,omitempty"`
	// ToldDown is true once a message has said that the group is down.
	ToldDown bool `json:"told_down,omitempty"`
	// ToldThrough is the number of the newest ledger entry when the message was composed, or 0 if that is unknown.
	ToldThrough uint64 `json:"told_through,omitempty"`
	// Sent is the beginning of what the last attempt has sent to a chat or a pager, without the routing key. It may
	// have a template's secrets, so it is only for those who may edit the webhook.
	Sent string `json:"sent,omitempty"`
	// Event is the request body. It is compact JSON, so storing it again does not change the bytes that are signed.
	Event json.RawMessage `json:"event"`
}

// Attempt is one request to an endpoint.
type Attempt struct {
	At         time.Time     `json:"at"`
	Status     int           `json:"status,omitempty"`
	Duration   time.Duration `json:"duration_ns"`
	Error      string        `json:"error,omitempty"`
	RetryAfter time.Duration `json:"retry_after_ns,omitempty"`
	// Response is only for those who may edit the webhook. Store format 8 has it in ResponseOfFormat8 instead.
	Response          string `json:"private_response,omitempty"`
	ResponseOfFormat8 string `json:"response,omitempty"`
	// To is the public part of the URL that was called, and URLNumber the webhook's at that time. Older attempts have
	// neither.
	To        string `json:"to,omitempty"`
	URLNumber int    `json:"url_number,omitempty"`
	// Early is true if the attempt was made before its time, and so does not count against the schedule.
	Early bool `json:"early,omitempty"`
	// Rejected is true if the receiver seemed to refuse this one event, and not to be down or busy.
	Rejected bool `json:"rejected,omitempty"`
	// TimedOut is true if the receiver may have acted on it, although no response came.
	TimedOut bool `json:"timed_out,omitempty"`
}

func (r *Delivery) afterLoad() {
	for i := range r.Attempts {
		if a := &r.Attempts[i]; a.ResponseOfFormat8 != "" {
			a.Response, a.ResponseOfFormat8 = a.ResponseOfFormat8, ""
		}
	}
}

// LastAttempt returns the most recent attempt, or the zero value if there was none.
func (r *Delivery) LastAttempt() Attempt {
	if len(r.Attempts) == 0 {
		return Attempt{}
	}
	return r.Attempts[len(r.Attempts)-1]
}

// Pending reports whether the delivery needs another attempt.
func (r *Delivery) Pending() bool { return r.FinishedAt.IsZero() }

// Deliveries is the table of deliveries that were attempted or refused, keyed by id.
type Deliveries struct {
	Table[*Delivery]

	bySchedule, byAge, byAlarmKey, byOrderKey table.Index
	counts                                    table.Tally
}

func newDeliveries() Deliveries {
	t := Deliveries{Table: newTable[Delivery]("delivery", timesMove)}
	encryptIf(&t.Table, always) // its errors, responses and event may quote the URL
	t.bySchedule = addIndex(&t.Table, (*Delivery).scheduleKeys)
	t.byOrderKey = addIndex(&t.Table, (*Delivery).orderIndexKeys)
	t.byAge = addIndex(&t.Table, func(r *Delivery, keys *table.Keys) {
		keys.Add(r.WebhookID, r.Status(), r.ageKey())
	})
	t.byAlarmKey = addIndex(&t.Table, (*Delivery).alarmIndexKeys)
	t.counts = addTally(&t.Table, func(r *Delivery, keys *table.Keys) {
		keys.Count(1, r.WebhookID, r.Status())
		keys.Count(1, r.Status())
		keys.Count(len(r.Event)+len(r.Sent), r.WebhookID, r.Status(), "bytes")
	})
	return t
}

// The statuses of a delivery. A dead one was given up, and can be retried by hand.
const (
	DeliveryPending   = "pending"
	DeliveryDelivered = "delivered"
	DeliveryDead      = "dead"
)

// Status returns DeliveryPending, DeliveryDelivered or DeliveryDead.
func (r *Delivery) Status() string {
	switch {
	case r.Dead != "":
		return DeliveryDead
	case r.Pending():
		return DeliveryPending
	}
	return DeliveryDelivered
}

// ageKey returns a key that sorts deliveries newest first.
func (r *Delivery) ageKey() string { return fmt.Sprintf("%020d", math.MaxInt64-r.CreatedAt.UnixNano()) }

// Newest lists a webhook's deliveries with the given statuses, newest first. If no status is given, any status matches.
func (t *Deliveries) Newest(webhook string, statuses ...string) List[*Delivery] {
	return inStates(t.Span(t.byAge, webhook), statuses, func(key string) (string, *Delivery) {
		return key, t.Get(LastPart(key))
	})
}

// Oldest returns a webhook's oldest delivery with one of the given statuses, or nil.
func (t *Deliveries) Oldest(webhook string, statuses ...string) *Delivery {
	oldest := ""
	for _, status := range statuses {
		key, _ := t.Span(t.byAge, webhook, status).Last("\xff")
		oldest = max(oldest, key)
	}
	return t.Get(LastPart(oldest))
}

// Bytes returns the total payload size of a webhook's deliveries with the given status.
func (t *Deliveries) Bytes(webhook, status string) int {
	return t.Counter(t.counts, webhook, status, "bytes")
}

// Count counts a webhook's deliveries with the given status. An empty webhook id selects all webhooks.
func (t *Deliveries) Count(webhook, status string) int {
	if webhook == "" {
		return t.Counter(t.counts, status)
	}
	return t.Counter(t.counts, webhook, status)
}

// PutDelivery writes a delivery's record, and attributes it to the group that owns its webhook.
func (d *Draft) PutDelivery(r *Delivery) {
	r.Owner = d.Webhooks.Get(r.WebhookID).Owner()
	put(d, &d.Deliveries.Table, r.ID, r)
}

// ForgetDelivery removes a delivery's record.
func (d *Draft) ForgetDelivery(id string) { put(d, &d.Deliveries.Table, id, nil) }
