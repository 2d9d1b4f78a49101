package notify

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/glob"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// SilencedUntil returns when the last silence ends that matches an event. That may be in the past.
func SilencedUntil(s *state.State, e *model.Event) (until time.Time) {
	for _, silence := range s.Silences.All() {
		if silenceMatches(silence, e) {
			until = model.Later(until, silence.End())
		}
	}
	return until
}

// matchingSilence returns the first active silence that matches an event, or nil.
func matchingSilence(d *state.Draft, e *model.Event) *state.Silence {
	for _, s := range d.Silences.All() {
		if d.Now.Before(s.End()) && silenceMatches(s, e) {
			return s
		}
	}
	return nil
}

// silenceMatches reports whether an event passes all of a silence's filters. An event without a group, such as
// leader.changed, never does.
func silenceMatches(s *state.Silence, e *model.Event) bool {
	if e.Data.Group == "" || s.Group != "" && s.Group != e.Data.Group {
		return false
	}
	workers := []string{e.Data.InstanceID}
	if eventFamily(e.Type) == string(model.EventSubscriptionUnderstaffed) && len(e.Data.Peers) > 0 {
		workers = e.Data.Peers
	}
	return matchesAll(s.InstanceID, workers) && (s.Subscription == "" || matchesAll(s.Subscription, namesOf(e)))
}

func matchesAll(pattern string, names []string) bool {
	return pattern == "" ||
		!slices.ContainsFunc(names, func(name string) bool { return !glob.MatchPlain(pattern, name) })
}

// SilencesWorker reports whether an active silence for some workers covers a subscription that one of them has left.
func SilencesWorker(d *state.Draft, k model.SubscriptionKey, id string) bool {
	e := &model.Event{Data: model.EventData{Group: k.Group, InstanceID: id, Subscription: k.Subscription}}
	for _, s := range d.Silences.All() {
		if s.InstanceID != "" && s.Active(d.Now) && silenceMatches(s, e) {
			return true
		}
	}
	return false
}

// withhold counts an event that a silence has suppressed. It also stores the beginnings and ends of alarms and
// orphans, so that they can be sent when the silence ends.
func withhold(
	d *state.Draft, s *state.Silence, e *model.Event, text json.RawMessage, eventKey string, endpoints int,
) {
	counted := *s
	counted.Silenced += endpoints
	d.Silenced += endpoints
	d.PutSilence(&counted)
	w := &state.WithheldEvent{Silence: s.ID, At: eventKey, Event: text, Parsed: *e}
	if isEnd(e.Type) {
		withholdEnd(d, w)
	}
	if e.Type != model.EventOrphanDetected && !RaisesAlarm(e.Type) {
		return
	}
	incidents.AddMessage(d, e.Data.Incident, state.Message{Kind: state.MessageAlarm, Result: state.MessageSilenced})
	w.Known = predatesSilence(d, s, e)
	for _, earlier := range d.Withheld.AboutPeer(w.Peer()) {
		if obsolete(d, &earlier.Parsed, e) {
			w.Known = w.Known || earlier.Known && e.Type == model.EventOrphanDetected
			d.ForgetWithheld(earlier)
			break
		}
	}
	d.PutWithheld(w)
}

// obsolete reports whether a suppressed event can be dropped when a newer one is stored. So their number stays bounded.
func obsolete(d *state.Draft, earlier, newer *model.Event) bool {
	if earlier.Type == model.EventOrphanDetected { // every claim that expires repeats the event
		return slices.Equal(earlier.Data.OrphanIDs, newer.Data.OrphanIDs)
	}
	// An alarm of this ledger entry may be emitted before its record is written.
	return earlier.Timestamp.Before(newer.Timestamp) && len(stillAlarmed(&d.State, earlier)) == 0
}

// problemPersists reports whether the problem that a suppressed event reports still exists.
func problemPersists(s *state.State, e *model.Event, isOpen func(orphan string) bool) bool {
	return slices.ContainsFunc(e.Data.OrphanIDs, isOpen) || len(stillAlarmed(s, e)) > 0
}

// ForgetWithheld deletes a peer's suppressed events whose problem has ended.
func ForgetWithheld(d *state.Draft, name string) {
	withheld := d.Withheld.AboutPeer(name)
	if len(withheld) == 0 {
		return
	}
	open := openOrphanFilter(&d.State, name)
	for _, w := range withheld {
		if d.Full() {
			d.EnqueuePeer(name, nil) // continue in the next entry
			return
		}
		if !problemPersists(&d.State, &w.Parsed, open) {
			d.ForgetWithheld(w)
		}
	}
}

// maxSilences limits the number of silences, including the ended ones.
const maxSilences = 1000

// BeginSilence stores a new silence. If a limit is reached, it deletes an ended silence to make room.
func BeginSilence(d *state.Draft, quotas model.Quotas, s *state.Silence) error {
	limit := quota.Limit{Resource: model.ResourceSilences, Most: maxSilences}
	trimmed := false
	if quota.AtQuota(&d.State, quotas, model.UsageKey{Group: s.Group, Resource: limit.Resource}) {
		trimmed = trimSilence(d, s.Group)
	} else if limit.Full(&d.State) {
		largest, _ := d.Usage.Largest(model.ResourceEndedSilences)
		trimmed = trimSilence(d, largest)
	}
	if !trimmed {
		if err := limit.Admit(&d.State, quotas, s.Group, 1); err != nil {
			return err
		}
	}
	d.PutSilence(s)
	return nil
}

// trimSilence deletes a group's oldest ended silence, if it has one.
func trimSilence(d *state.Draft, group string) bool {
	for s := range d.Silences.OverBefore(d.Now) {
		if s.Group == group {
			quota.MakeRoom(d, model.UsageKey{Group: group, Resource: model.ResourceSilences}, func() {
				d.ForgetSilence(s.ID)
			})
			return true
		}
	}
	return false
}

// silenceRetention is how long an ended silence is kept.
const silenceRetention = 24 * time.Hour

// EndSilences sends the suppressed events of the silences that have ended. It skips events whose trouble has ended
// meanwhile. It also deletes old silences.
func EndSilences(d *state.Draft) {
	for s := range state.WhileRoom(d, d.Silences.Ended(d.Now)) {
		for w := range state.Consume(d, func() *state.WithheldEvent { return d.Withheld.First(s.ID) }) {
			sendWithheld(d, w)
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

// sendWithheld creates a delivery of one suppressed event for each webhook. If the ledger entry fills up, it records
// which webhooks are left, and the next entry continues.
func sendWithheld(d *state.Draft, w *state.WithheldEvent) {
	d.ForgetWithheld(w)
	e := w.Parsed
	to := w.PendingWebhooks
	rest := *w
	if len(to) == 0 {
		if !w.End && !problemPersists(&d.State, &e, openOrphanFilter(&d.State, w.Peer())) {
			return
		}
		if s := matchingSilence(d, &e); s != nil { // another silence still matches
			rest.Silence = s.ID
			d.PutWithheld(&rest)
			return
		}
		for id, asks := range d.Webhooks.All() {
			if wantsEvent(&d.State, asks, &e) {
				to = append(to, id)
			}
		}
	}
	text := delayedStartEvent(&d.State, w)
	if w.End {
		text = delayedEndEvent(&d.State, w)
	}
	// This event omits the subscriptions whose alarm has begun again, so they will need another ending event.
	if w.End && !w.OnlyAlarmMessages {
		markKnown(d, &e)
	}
	for i, id := range to {
		late := NewDelivery(d.Now, id, &e, text, w.At)
		late.AlarmKey = AlarmKeyOf(d.Webhooks.Get(id), &e)
		wanted := text != nil
		if w.End && !late.AlarmKey.IsZero() {
			wanted = wasToldOpen(&d.State, id, late.AlarmKey)
			late.Event = w.Event
		}
		if wanted && !mergeIntoQueuedMessage(d, id, late.AlarmKey) {
			d.PutDelivery(late)
		}
		if d.Full() && i+1 < len(to) {
			rest.PendingWebhooks = to[i+1:]
			d.PutWithheld(&rest)
			return
		}
	}
}

// withSubscriptions returns a suppressed event's JSON with only the given subscriptions.
func withSubscriptions(w *state.WithheldEvent, subs []string) json.RawMessage {
	e := w.Parsed
	if len(subs) == 0 || len(subs) >= len(e.Data.Subscriptions) {
		return w.Event
	}
	e.Data.Subscriptions = subs
	return encode(&e)
}

// delayedStartEvent returns a suppressed event that begins an alarm or orphan, without the subscriptions that have
// recovered since. The receiver would never learn of their recovery, because the silence has dropped those events.
func delayedStartEvent(s *state.State, w *state.WithheldEvent) json.RawMessage {
	e := w.Parsed
	p := s.Peers.Get(w.Peer())
	if e.Type != model.EventOrphanDetected || p == nil {
		return withSubscriptions(w, stillAlarmed(s, &e))
	}
	named := state.Set(e.Data.OrphanIDs)
	open := map[string]bool{}
	for o := range p.Episode.Open() {
		open[o.Subscription] = open[o.Subscription] || named[o.ID]
	}
	isOpen := openOrphanFilter(s, w.Peer())
	ended := func(sub string) bool { return !open[sub] }
	data := &e.Data
	data.OrphanIDs = slices.DeleteFunc(slices.Clone(data.OrphanIDs), func(id string) bool { return !isOpen(id) })
	if len(data.OrphanIDs) == len(named) {
		return w.Event
	}
	data.Subscriptions = slices.DeleteFunc(slices.Clone(data.Subscriptions), ended)
	data.Uncovered = slices.DeleteFunc(slices.Clone(data.Uncovered), ended)
	data.CoveredBy = maps.Clone(data.CoveredBy)
	maps.DeleteFunc(data.CoveredBy, func(sub string, _ []string) bool { return ended(sub) })
	return encode(&e)
}

func encode(e *model.Event) json.RawMessage {
	text, err := json.Marshal(e)
	if err != nil {
		panic(err) // cannot happen: Emit has encoded this event before
	}
	return text
}

// openOrphanFilter returns a function that reports whether an id belongs to one of a peer's unresolved orphans.
func openOrphanFilter(s *state.State, name string) func(id string) bool {
	open := map[string]bool{}
	if p := s.Peers.Get(name); p != nil {
		for o := range p.Episode.Open() {
			open[o.ID] = true
		}
	}
	return func(id string) bool { return open[id] }
}
