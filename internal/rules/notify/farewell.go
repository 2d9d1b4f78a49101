package notify

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Only a call with the same routing key can resolve an alert. So a chat or pager that is removed, or gets another key,
// leaves a copy of its former self, which nobody sees. The copy sends the last message about each incident that the
// receiver may think open, and is then deleted.

const (
	// FarewellFor is how long such a copy keeps trying.
	FarewellFor = time.Hour
	// maxFarewells keeps the copy's record within the size of a ledger entry.
	maxFarewells = 2000
	// maxCopies limits the copies of one owner, which count against no quota.
	maxCopies = 50
)

// BeginFarewell leaves a copy of a webhook as it is before a change. A disabled one must not be called.
func BeginFarewell(d *state.Draft, old *state.Webhook) {
	keys := d.Deliveries.ReportedOpen(old.ID)
	if old.Format == state.FormatPagerDuty { // a trigger may be under way, and a needless resolve does no harm
		for waiting := range d.Deliveries.AboutAlarms(old.ID) {
			keys = append(keys, waiting.AlarmKey)
		}
		for eventKey := range d.Unsent.AboutAlarms(old.ID) {
			keys = append(keys, d.Unsent.AlarmKeyOf(eventKey))
		}
	}
	if len(keys) == 0 || !old.Enabled || countFarewells(&d.State, old.Owner()) >= maxCopies {
		return
	}
	slices.SortFunc(keys, func(a, b state.AlarmKey) int { return cmp.Compare(a.Incident, b.Incident) })
	keys = slices.Compact(keys)
	w := *old
	w.ID = d.ID(old.ID)
	w.Deleted, w.Behind, w.BrokenSince = true, false, time.Time{}
	w.Farewell = &state.Farewell{
		Of: old.ID, Incidents: keys[:min(len(keys), maxFarewells)], Until: d.Now.Add(FarewellFor).UTC(),
	}
	d.PutWebhook(&w)
}

// continueFarewell queues the messages of a deleted webhook's copy. It reports whether that has nothing left to do.
func continueFarewell(d *state.Draft, old *state.Webhook) (done bool) {
	if old.Farewell == nil || !old.Enabled || !d.Now.Before(old.Farewell.Until) {
		return true
	}
	left := old.Farewell.Incidents
	if len(left) == 0 {
		return CountPending(&d.State, old.ID) == 0
	}
	for ; len(left) > 0 && !d.HalfFull(); left = left[1:] {
		kind := cmp.Or(state.InheritedKind(left[0].Incident), model.EventSubscriptionOrphaned)
		if r := d.Incidents.Get(left[0].Incident); r != nil {
			kind = r.LeadingKind()
		}
		d.PutDelivery(newCatchUp(d, old.ID, withKey(d, model.Event{Type: kind.Alarm().Ended}, left[0])))
	}
	if len(left) < len(old.Farewell.Incidents) {
		w, farewell := *old, *old.Farewell
		farewell.Incidents = left
		w.Farewell = &farewell
		d.PutWebhook(&w)
	}
	return false
}

// HasTwin reports whether another webhook keeps an incident open at the same receiver, as after a change of name.
func HasTwin(s *state.State, w *state.Webhook, key state.AlarmKey) bool {
	if state.InheritedKind(key.Incident) != "" { // each webhook has its own key for it
		return false
	}
	for id, other := range s.Webhooks.All() {
		if id != w.ID && other.Enabled && isSameReceiver(w, other) && ShareOf(s, other, key).Total > 0 {
			return true
		}
	}
	return false
}

// isSameReceiver compares more for templates, which often have their destination in a header or in the body.
func isSameReceiver(a, b *state.Webhook) bool {
	return a.URL == b.URL && a.RoutingKey == b.RoutingKey && a.Format == b.Format &&
		(a.Format != state.FormatTemplate || a.Template == b.Template && maps.Equal(a.Headers, b.Headers))
}

func countFarewells(s *state.State, owner string) (n int) {
	for id := range s.Webhooks.Deleted() {
		if w := s.Webhooks.Get(id); w.Farewell != nil && w.Owner() == owner {
			n++
		}
	}
	return n
}
