package notify

import (
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// giveUpOvertaken ends the rejected deliveries that an accepted one has overtaken, because they must not arrive after
// it. An orphan event that also has other subscriptions goes on with only those, or the receiver would never learn of
// them.
func giveUpOvertaken(d *state.Draft, ids []string, accepted *state.Delivery) {
	for _, id := range ids {
		old := d.Deliveries.Get(id)
		if old == nil || !old.Pending() {
			continue
		}
		next := *old
		if old.SharedKeys == "" || !leaveOut(&next, accepted) {
			finishDelivery(d, &next, DeadExhausted)
		}
		d.PutDelivery(&next)
	}
}

// leaveOut takes a later delivery's subscriptions out of an orphan event. If none would be left, it changes nothing,
// and returns false.
func leaveOut(one, later *state.Delivery) bool {
	e, _ := EventOf(one) // an unreadable event has no subscriptions
	told, _ := EventOf(later)
	outdated := state.Set(told.Data.Subscriptions)
	all := e.Data
	e.Data.Subscriptions, e.Data.OrphanIDs = nil, nil
	for i, sub := range all.Subscriptions {
		if outdated[sub] {
			continue
		}
		e.Data.Subscriptions = append(e.Data.Subscriptions, sub)
		if i < len(all.OrphanIDs) {
			e.Data.OrphanIDs = append(e.Data.OrphanIDs, all.OrphanIDs[i])
		}
	}
	e.Data.Uncovered = slices.DeleteFunc(all.Uncovered, func(sub string) bool { return outdated[sub] })
	maps.DeleteFunc(e.Data.CoveredBy, func(sub string, _ []string) bool { return outdated[sub] })
	text, err := e.MarshalJSON()
	if err != nil || len(e.Data.Subscriptions) == 0 ||
		e.Type == model.EventOrphanDetected && len(e.Data.Uncovered) == 0 {
		return false
	}
	one.Event = text
	one.SharedKeys = orderOf(&e).SharedKeys
	return true
}
