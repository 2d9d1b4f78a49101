package state

import (
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

const (
	// AllAlarms is the default filter of a webhook with a format.
	AllAlarms = "subscription.*"
	// BrokenAfter is how long the delivery of an alarm message may keep failing before its webhook counts as broken.
	BrokenAfter = 2 * time.Minute
)

// Disabler says who has disabled a webhook. It is "" while the webhook is enabled, and if its receiver kept failing.
type Disabler string

const (
	// DisabledByRequest means that a person has disabled it.
	DisabledByRequest Disabler = "request"
	// DisabledAsUnmanaged means that its team's access has been revoked.
	DisabledAsUnmanaged Disabler = "unmanaged"
)

// NotifiesPeople reports whether a webhook is a chat, a pager, or a template with the default filter. A template with
// other types probably starts a program.
func (w *Webhook) NotifiesPeople() bool {
	if w.Format == FormatTemplate {
		return slices.Equal(w.EventTypes, []string{AllAlarms})
	}
	return w.Format != "" && w.Format != FormatPing
}

// InUse is false for a webhook that a person has deleted or disabled.
func (w *Webhook) InUse() bool { return !w.Deleted && w.DisabledBy != DisabledByRequest }

// BrokenFrom returns the time from which a webhook counts as broken, or zero if it has no problem. A program's webhook
// counts only if the service itself refuses to call it, because a program's outages are its owner's to watch.
func (w *Webhook) BrokenFrom() time.Time {
	switch {
	case !w.InUse():
		return time.Time{}
	case w.DisabledBy == DisabledAsUnmanaged:
		return w.DisabledAt
	case !w.RefusedSince.IsZero():
		return w.RefusedSince
	case !w.NotifiesPeople():
		return time.Time{}
	case !w.Enabled:
		return w.DisabledAt
	case w.AlarmWaitsSince.IsZero():
		return time.Time{}
	}
	return w.AlarmWaitsSince.Add(BrokenAfter)
}

// Broken reports whether the webhook has the alarm webhook.broken.
func (w *Webhook) Broken() bool { return w != nil && !w.BrokenSince.IsZero() }

func (w *Webhook) alarmChangeKeys(keys *table.Keys) {
	switch at := w.BrokenFrom(); {
	case w.Broken() && at.IsZero():
		keys.Add(SortableUint(0))
	case !w.Broken() && !at.IsZero():
		keys.Add(timeKey(at))
	}
}

func (w *Webhook) brokenKeys(keys *table.Keys) {
	if w.Broken() {
		keys.Add(w.Owner(), timeKey(w.BrokenSince))
	}
}

// AlarmChanges yields the webhooks whose alarm webhook.broken must begin or end now.
func (t *Webhooks) AlarmChanges(now time.Time) iter.Seq[*Webhook] {
	return due(&t.Table, t.byAlarmChange, now)
}

// BrokenOf lists the broken webhooks of one team's group, the oldest first. The owner "" selects the webhooks that an
// admin has registered.
func (t *Webhooks) BrokenOf(owner string) List[*Webhook] {
	return listOf(t.Span(t.broken, owner), t.ReadSortKey)
}

// Broken yields all broken webhooks, by owner.
func (t *Webhooks) Broken() iter.Seq[*Webhook] {
	return func(yield func(*Webhook) bool) {
		for key := range t.KeysUnder(t.broken) {
			if !yield(t.Get(LastPart(key))) {
				return
			}
		}
	}
}
