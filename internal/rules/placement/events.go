package placement

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// eventBatch merges consecutive events of the same kind, so that a thousand subscriptions do not cause a thousand
// webhook calls.
type eventBatch []batchedEvent

type batchedEvent struct {
	kind model.EventType
	data model.EventData
}

func (b *eventBatch) add(k model.SubscriptionKey, kind model.EventType, reason, incident string) {
	if n := len(*b); n > 0 {
		last := &(*b)[n-1]
		if last.kind == kind && last.data.Group == k.Group && last.data.Incident == incident &&
			last.data.Reason == reason {
			last.data.Subscriptions = append(last.data.Subscriptions, k.Subscription)
			return
		}
	}
	*b = append(*b, batchedEvent{kind, model.EventData{
		Group: k.Group, Incident: incident, Subscriptions: []string{k.Subscription}, Reason: reason,
	}})
}

// emit emits the batched events, oldest first. The parameter keep says how many of the newest events stay in the
// batch, where they can still grow.
func (b *eventBatch) emit(d *state.Draft, keep int) {
	for len(*b) > keep {
		oldest := (*b)[0]
		*b = (*b)[1:]
		d.Emit(oldest.kind, oldest.data)
	}
}
