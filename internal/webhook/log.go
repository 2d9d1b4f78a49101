package webhook

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// pendingIndex maps the IDs of deliveries that have had no attempt yet to the positions of their events. The sender and
// each lookup update it, rather than the ledger's writer, where the hashing would halve the rate of registrations with
// 100 endpoints. It may still list deliveries that have been attempted since.
type pendingIndex struct {
	sync.Mutex

	places         map[string]string
	epoch, through uint64
}

// lookUpPending updates the index to the newest state, and returns the position of a delivery's event.
func (e *Webhooks) lookUpPending(id string) (s *state.State, place string) {
	x := e.pending
	x.Lock()
	defer x.Unlock()
	fence, _ := e.opts.Elector.Fence()
	s = e.ledger.View()
	if x.places == nil || fence.Epoch > x.epoch || len(x.places) > 2*s.Unsent.Count("")+1000 {
		x.places = map[string]string{}
		x.epoch = fence.Epoch
		x.through = 0
	}
	for number := range s.Unsent.From(state.SortableUint(x.through + 1)) {
		for at := range s.Unsent.OfEntry(number) {
			event := s.Event(at).ID
			for webhook := range s.Unsent.WebhooksOf(at) {
				x.places[notify.DeliveryID(event, webhook)] = at
			}
		}
	}
	x.through = s.Number
	return s, x.places[id]
}

func (e *Webhooks) findDelivery(id string) (*state.Delivery, error) {
	s, place := e.lookUpPending(id)
	if d := s.Deliveries.Get(id); d != nil {
		return d, nil
	}
	for webhook := range s.Unsent.WebhooksOf(place) {
		if d := notify.FirstDelivery(s, webhook, place); d.ID == id {
			return d, nil
		}
	}
	return nil, model.NotFound("delivery", id)
}

// Delivery reads one delivery.
func (e *Webhooks) Delivery(id string) (state.Delivery, error) {
	d, err := e.findDelivery(id)
	if err == nil && e.team.Restricted() {
		_, err = e.find(e.ledger.View(), d.WebhookID)
	}
	if err != nil {
		return state.Delivery{}, err
	}
	return *d, nil
}

// These prefixes of a page cursor name the two parts of a delivery log: the deliveries that await their first attempt,
// and the rest.
const first, rest = "1", "2"

// Deliveries pages through an endpoint's log, newest first.
func (e *Webhooks) Deliveries(
	id string, req DeliveriesRequest,
) (model.List[state.Delivery], error) {
	var list model.List[state.Delivery]
	limit, after, err := req.Parse("deliveries")
	if err != nil {
		return list, err
	}
	if !slices.Contains([]string{"", state.DeliveryPending, state.DeliveryDelivered, state.DeliveryDead}, req.Status) {
		f := fieldErrors{{Pointer: "/status", Detail: "must be pending, delivered or dead"}}
		return list, f.err()
	}
	s := e.ledger.View()
	w, err := e.find(s, id)
	if err != nil {
		return list, err
	}
	id = w.ID
	list.Total = s.Deliveries.Newest(id, strings.Fields(req.Status)...).Len
	if req.Status == "" || req.Status == state.DeliveryPending {
		list.Total += s.Unsent.Count(id)
	}
	last := ""
	for place, d := range loggedDeliveries(s, id, req.Status, after) {
		if len(list.Items) == limit {
			list.NextCursor = model.Cursor("deliveries", last)
			break
		}
		list.Items = append(list.Items, *d)
		last = place
	}
	return list, nil
}

// loggedDeliveries returns a webhook's deliveries that have a status, from a position in its log. An empty status
// selects all, and an empty position is the start.
func loggedDeliveries(
	s *state.State, webhook, status, after string,
) iter.Seq2[string, *state.Delivery] {
	return func(yield func(string, *state.Delivery) bool) {
		if after < rest && (status == "" || status == state.DeliveryPending) {
			for place := range s.Unsent.Before(webhook, cmp.Or(strings.TrimPrefix(after, first), "\xff")) {
				if !yield(first+place, notify.FirstDelivery(s, webhook, place)) {
					return
				}
			}
		}
		for place, d := range s.Deliveries.Newest(webhook, strings.Fields(status)...).WithRank(rest).From(after) {
			if place != after && !yield(place, d) {
				return
			}
		}
	}
}
