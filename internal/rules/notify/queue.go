package notify

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// DropsShownFor is how long a webhook reports its dropped deliveries after the last one.
const DropsShownFor = 24 * time.Hour

// makeRoomInQueue reports whether a webhook's queue can take an event. If the queue is full, it drops a less urgent
// event to make room, if there is one.
func (r Rules) makeRoomInQueue(d *state.Draft, webhook string, rank state.Rank) bool {
	filled := max(CountPending(&d.State, webhook)/shareOfLimit(d, webhook, r.Queue),
		d.Deliveries.Bytes(webhook, state.DeliveryPending)/shareOfLimit(d, webhook, byteBudget(r.Queue)))
	if filled != 1 { // a queue may briefly exceed its limit, but accepts nothing once it is at twice the limit
		return filled == 0
	}
	victim := leastUrgent(&d.State, webhook, rank)
	if victim != nil && !d.Full() {
		d.RemoveUnsent(victim.At, webhook)
		r.drop(d, victim)
	}
	return victim != nil
}

// leastUrgent returns a copy of the pending delivery that a full queue should drop: the newest one of the least urgent
// rank. It returns nil if none is less urgent than the given rank.
func leastUrgent(s *state.State, webhook string, beyond state.Rank) *state.Delivery {
	for rank := state.RankRoutine; rank > beyond; rank-- {
		eventKey := s.Unsent.NewestOfRank(webhook, rank)
		if rank == state.RankOrdinary {
			eventKey = newestOrdinary(s, webhook)
		}
		if eventKey != "" {
			return FirstDelivery(s, webhook, eventKey)
		}
		if one := s.Deliveries.LastOfRank(webhook, rank); one != nil {
			return new(*one)
		}
	}
	return nil
}

// newestOrdinary returns the key of a webhook's newest queued event of ordinary rank, or "". A short scan is enough,
// because it is called only when the queue has no routine events, so that most events are ordinary.
func newestOrdinary(s *state.State, webhook string) string {
	const maxRead = 1000
	read := 0
	for eventKey := range s.Unsent.Before(webhook, "\xff") {
		if s.Unsent.OrderOf(eventKey).Rank == state.RankOrdinary {
			return eventKey
		}
		read++
		if read == maxRead {
			break
		}
	}
	return ""
}

// drop records a delivery as dead because its webhook's queue is full.
func (r Rules) drop(d *state.Draft, dead *state.Delivery) {
	finishDelivery(d, dead, DeadQueueFull)
	d.Refused++
	d.PutDelivery(dead)
	w := *d.Webhooks.Get(dead.WebhookID)
	if d.Now.Sub(w.DroppedAt) >= DropsShownFor {
		w.Dropped = 0
	}
	w.Dropped++
	w.DroppedAt = d.Now.UTC()
	d.PutWebhook(&w)
	r.trimLog(d, w.ID)
}
