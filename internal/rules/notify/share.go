package notify

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Share is the part of an incident's open alarms that passes one webhook's filters.
type Share struct {
	// Kinds has the kinds of those alarms, the most urgent first. Total adds up their counts.
	Kinds []*Alarm
	Total int

	s   *state.State
	key state.AlarmKey
}

// ShareOf returns what a webhook should know of an incident now.
func ShareOf(s *state.State, w *state.Webhook, key state.AlarmKey) Share {
	share := Share{s: s, key: key}
	share.Kinds = slices.DeleteFunc(KindsIn(s, key), func(a *Alarm) bool { return !takes(w, a, key.Group) })
	// An alarm of which the webhook takes only the end must not keep it from hearing of the others.
	if isTold := func(a *Alarm) bool { return Subscribes(w, a.Raised) }; slices.ContainsFunc(share.Kinds, isTold) {
		share.Kinds = slices.DeleteFunc(share.Kinds, func(a *Alarm) bool { return !isTold(a) })
	}
	for _, a := range share.Kinds {
		share.Total += a.CountIn(s, key)
	}
	return share
}

// KindsIn returns the kinds of an incident's open alarms, the most urgent first.
func KindsIn(s *state.State, key state.AlarmKey) (kinds []*Alarm) {
	for i := range alarms {
		if s.OpenAlarms.Count(key, alarms[i].Raised) > 0 {
			kinds = append(kinds, &alarms[i])
		}
	}
	return kinds
}

// Covers reports whether a webhook's filters let any alarm of an incident pass, including those that have ended.
func Covers(w *state.Webhook, r *state.Incident) bool {
	return slices.ContainsFunc(r.Kinds, func(kind model.EventType) bool {
		return AlarmOf(kind) != nil && takes(w, AlarmOf(kind), r.Group)
	})
}

// takes reports whether a chat or pager gets messages about a kind of alarm in a group.
func takes(w *state.Webhook, a *Alarm, group string) bool {
	return reaches(w, a.Raised, group) &&
		(Subscribes(w, a.Raised) || w.Format != state.FormatPagerDuty && Subscribes(w, a.Ended))
}

// RaisedAfter returns up to n subscriptions or workers whose alarm was raised after a ledger entry. It names only those
// of the most urgent kind, the newest first. Any other new alarm appears as "".
func (v *Share) RaisedAfter(entry uint64, n int) (names []string) {
	for i, kind := range v.Kinds {
		for a := range v.s.OpenAlarms.Newest(v.key, kind.Raised) {
			if a.RaisedIn <= entry && entry > 0 || len(names) >= n {
				break
			}
			if i > 0 && !kind.Raised.IsOfOutage() { // outages are the most urgent, and count as one kind
				return append(names, "")
			}
			names = append(names, state.Without(kind.namesOf(v.s, v.key.Group, a), names)...)
		}
	}
	return names[:min(len(names), n)]
}

// namesOf returns what a message lists for an alarm.
func (a *Alarm) namesOf(s *state.State, group string, open *state.OpenAlarm) (names []string) {
	switch {
	case a.Raised == model.EventSubscriptionUnderstaffed:
		names = s.Staffings.Of(group).Lost
	case a.Raised == model.EventRolloutFailing:
		names = s.Placements.FailingIn(s.Rollouts.Failing(group))
	case a.IsAboutWorkers():
		return []string{open.Subject}
	}
	if len(names) == 0 {
		return []string{open.Subscription}
	}
	return names
}

// eventFor returns a substitute for the event of the share's most urgent alarm that no silence covers. If it finds
// none, it returns one that is covered, so that the message waits for that silence.
func (v *Share) eventFor(d *state.Draft) (e model.Event) {
	for _, kind := range v.Kinds {
		read := 0
		for a := range v.s.OpenAlarms.Newest(v.key, kind.Raised) {
			e = kind.eventOf(v.s, v.key.Group, a)
			if matchingSilence(d, &e) == nil {
				return e
			}
			read++
			if read == maxSampled {
				break
			}
		}
	}
	return e
}

// eventOf returns an event with those fields of an open alarm that a silence looks at.
func (a *Alarm) eventOf(s *state.State, group string, open *state.OpenAlarm) model.Event {
	data := model.EventData{Group: group}
	switch names := state.Without(a.namesOf(s, group, open), []string{""}); {
	case isAboutBroken(a.Raised):
		data.WebhookID = open.Subject
	case a.Raised == model.EventSubscriptionUnderstaffed:
		data.Peers = names
	case a.IsAboutWorkers():
		data.InstanceID, data.Subscriptions = open.Subject, open.Affected
	default:
		data.InstanceID, data.Subscriptions = open.Subject, names
	}
	return model.Event{Type: a.Raised, Data: data}
}
