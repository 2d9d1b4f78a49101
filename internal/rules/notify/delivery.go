package notify

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Settings control the retries and the queues of webhooks.
type Settings struct {
	// Schedule lists the waits between attempts. If the attempt after the last wait fails, the delivery is given up.
	Schedule []time.Duration
	// DisableAfter is how long an endpoint may fail before it is disabled.
	DisableAfter time.Duration
	// Queue limits the pending deliveries of one webhook. Log limits how many of its finished deliveries are kept.
	Queue, Log int
}

// Rules has the rules that depend on settings.
type Rules struct{ *Settings }

// The reasons why a delivery is given up.
const (
	DeadExhausted = "attempts_exhausted"
	DeadQueueFull = "queue_full"
	DeadGone      = "gone"
)

// Recipients returns the ids of the webhooks that must receive an event. It applies their filters and the active
// silences. A webhook is left out if a message about the same incident is already queued for it, or if its queue is
// full. If the ledger entry has room, the latter is recorded as a dead delivery.
func (r Rules) Recipients(d *state.Draft, e *model.Event, text json.RawMessage, eventKey string) (to []string) {
	for id, w := range d.Webhooks.All() {
		if wantsEvent(&d.State, w, e) {
			to = append(to, id)
		}
	}
	if len(to) == 0 {
		return nil
	}
	if s := matchingSilence(d, e); s != nil {
		wanted := len(to)
		// A silence must not keep an alert open that was triggered before it.
		to = slices.DeleteFunc(to, func(id string) bool {
			w := d.Webhooks.Get(id)
			return w.Format != state.FormatPagerDuty || RaisesAlarm(e.Type) ||
				ShareOf(&d.State, w, AlarmKeyOf(w, e)).Total > 0
		})
		withhold(d, s, e, text, eventKey, wanted-len(to))
	} else {
		markRepeatedAsKnown(d, e)
	}
	order := orderOf(e)
	d.SetOrder(order)
	return slices.DeleteFunc(to, func(id string) bool {
		alarmKey := AlarmKeyOf(d.Webhooks.Get(id), e)
		if mergeIntoQueuedMessage(d, id, alarmKey) {
			return true
		}
		if !alarmKey.IsZero() {
			d.SetAlarmOfEvent(alarmKey)
			trackAlarmDuringPause(d, d.Webhooks.Get(id))
		}
		full := !r.makeRoomInQueue(d, id, order.Rank)
		if full && !d.Full() {
			r.drop(d, NewDelivery(d.Now, id, e, text, eventKey))
		}
		return full
	})
}

// shareOfLimit returns a webhook's share of a queue limit. A team's webhooks for one group share the limit, so that
// adding webhooks cannot multiply the team's memory.
func shareOfLimit(d *state.Draft, webhook string, limit int) int {
	owner := d.Webhooks.Get(webhook).Owner()
	if owner == "" {
		return limit
	}
	return max(1, limit/max(1, d.Usage.Of(model.ResourceWebhooks, owner)))
}

// CountPending counts a webhook's events that still need a first attempt or a retry.
func CountPending(s *state.State, webhook string) int {
	return s.Unsent.Count(webhook) + s.Deliveries.Count(webhook, state.DeliveryPending)
}

// reaches reports whether a webhook gets a group's events. An event without a group passes any group filter, unless the
// webhook belongs to a team, or is a chat for some groups and the event is about the admin's broken webhooks.
func reaches(w *state.Webhook, t model.EventType, group string) bool {
	switch {
	case w.Deleted:
		return false
	case group != "" || w.OfTeam:
		return w.Reach().Has(group)
	}
	return !isAboutBroken(t) || w.Format == "" || len(w.Groups) == 0
}

// wantsEvent reports whether an event is queued for a webhook.
func wantsEvent(s *state.State, w *state.Webhook, e *model.Event) bool {
	if !reaches(w, e.Type, e.Data.Group) || isAboutBroken(e.Type) && !receivesBrokenEvent(s, w, e) {
		return false
	}
	switch alarm := AlarmOf(e.Type); {
	case w.Format == state.FormatPagerDuty: // a disabled one keeps the ends for later, or its alerts would stay open
		return alarm != nil && (w.Enabled || e.Type == alarm.Ended) && Subscribes(w, alarm.Raised)
	case w.Format != "" && alarm != nil && e.Type == alarm.Ended: // even an end that is not sent must be recorded
		return w.Enabled && takes(w, alarm, e.Data.Group)
	}
	return w.Enabled && Subscribes(w, e.Type)
}

// Subscribes reports whether a type of event passes a webhook's filter. With the default filter, a webhook for all
// groups also gets the alarms about coordsvc itself, and a team's webhook hears of the team's broken webhooks.
func Subscribes(w *state.Webhook, t model.EventType) bool {
	if w.Format != "" && slices.Contains(w.EventTypes, state.AllAlarms) {
		if alarm := AlarmOf(t); alarm != nil && alarm.IsAboutService() && (len(w.Groups) == 0 || isAboutBroken(t)) {
			return true
		}
	}
	return slices.ContainsFunc(w.EventTypes, func(pattern string) bool { return model.MatchEventType(pattern, t) })
}

// DeliveryID returns the id of an event's delivery to a webhook. It is the same for every attempt and every leader, so
// receivers can drop duplicates.
func DeliveryID(event, webhook string) string {
	sum := sha256.Sum256([]byte(event + "\x00" + webhook))
	return "msg_" + strings.ToLower(base32.HexEncoding.WithPadding(base32.NoPadding).EncodeToString(sum[:16]))
}

// NewDelivery returns a delivery of an event to a webhook, whose first attempt is due now.
func NewDelivery(
	now time.Time, webhook string, e *model.Event, text json.RawMessage, eventKey string,
) *state.Delivery {
	return &state.Delivery{
		ID: DeliveryID(e.ID, webhook), WebhookID: webhook, At: eventKey, EventID: e.ID, EventType: e.Type,
		QueueOrder:     orderOf(e),
		EventTimestamp: e.Timestamp, CreatedAt: e.Timestamp, NextAttemptAt: now.UTC(), Event: text,
	}
}

func finishDelivery(d *state.Draft, r *state.Delivery, dead string) {
	r.Dead = dead
	r.FinishedAt = d.Now.UTC()
	r.NextAttemptAt = time.Time{}
	r.Manual = false
}

// trimLog deletes a webhook's oldest finished deliveries beyond the limit, until the ledger entry is full.
func (r Rules) trimLog(d *state.Draft, id string) {
	log := &d.Deliveries
	limit := shareOfLimit(d, id, r.Log)
	maxBytes := shareOfLimit(d, id, byteBudget(r.Log))
	for !d.Full() && (log.Count(id, state.DeliveryDelivered)+log.Count(id, state.DeliveryDead) > limit ||
		log.Bytes(id, state.DeliveryDelivered)+log.Bytes(id, state.DeliveryDead) > maxBytes) {
		oldest := cmp.Or(log.OldestUnneeded(id), log.Oldest(id, state.DeliveryDelivered))
		d.ForgetDelivery(oldest.ID)
	}
}

// FirstDelivery builds the delivery of an event that is queued for a webhook.
func FirstDelivery(s *state.State, webhook, eventKey string) *state.Delivery {
	emitted := s.Event(eventKey)
	e := model.Event{ID: emitted.ID, Type: emitted.Type, Timestamp: emitted.Timestamp}
	first := NewDelivery(e.Timestamp, webhook, &e, emitted.JSON, eventKey)
	first.QueueOrder = s.Unsent.OrderOf(eventKey)
	if w := s.Webhooks.Get(webhook); w != nil && w.Format != "" {
		first.AlarmKey = s.Unsent.AlarmKeyOf(eventKey)
	}
	return first
}

// PublicURL returns only the scheme and the host of a webhook's URL, because many receivers have their key in the path.
func PublicURL(w *state.Webhook) string {
	u, err := url.Parse(w.URL)
	if err != nil {
		return "[redacted]"
	}
	return u.Scheme + "://" + u.Host + "/[redacted]"
}

// ForgetWebhooks removes the unsent events and the deliveries of each deleted webhook, and then its record.
func ForgetWebhooks(d *state.Draft) {
	for _, id := range slices.Collect(d.Webhooks.Deleted()) {
		if d.Full() || !continueFarewell(d, d.Webhooks.Get(id)) {
			continue
		}
		firstUnsent := func() string {
			for eventKey := range d.Unsent.ForWebhook(id) {
				return eventKey
			}
			return ""
		}
		for eventKey := range state.Consume(d, firstUnsent) {
			d.RemoveUnsent(eventKey, id)
		}
		oldest := func() *state.Delivery {
			return d.Deliveries.Oldest(id, state.DeliveryPending, state.DeliveryDelivered, state.DeliveryDead)
		}
		for one := range state.Consume(d, oldest) {
			d.ForgetDelivery(one.ID)
		}
		if d.Full() {
			return
		}
		d.ForgetWebhook(id)
	}
}

// ForgetEvents deletes old events until the journal is within its limit.
func ForgetEvents(d *state.Draft, limit int) {
	events := quota.Limit{Resource: model.ResourceEvents, Most: limit}
	bytes := quota.Limit{Resource: model.ResourceEventBytes, Most: byteBudget(limit)}
	for cut := range quota.Trim(d, d.Events.ByAge(), events, bytes) {
		if !detachUnsentFromJournal(d, cut.Record) {
			return
		}
		d.ForgetEvents(cut)
	}
}

// detachUnsentFromJournal turns the queued events up to a ledger entry into deliveries, which have their own copy of
// the event, so that the journal can drop it. It begins with the oldest, to keep their order. It returns false if this
// ledger entry has no room for all.
func detachUnsentFromJournal(d *state.Draft, through string) (done bool) {
	for {
		number, queued := d.Unsent.At(0)
		if queued == nil || number > through {
			return true
		}
		for eventKey := range d.Unsent.OfEntry(number) {
			for webhook := range d.Unsent.WebhooksOf(eventKey) {
				d.PutDelivery(FirstDelivery(&d.State, webhook, eventKey))
				d.RemoveUnsent(eventKey, webhook)
				if d.Full() {
					return false
				}
			}
		}
	}
}

// byteBudget converts a limit on the number of events into a limit in bytes. One event can name a thousand
// subscriptions, so a count alone does not bound memory.
func byteBudget(events int) int { return max(events*4<<10, 4<<20) }
