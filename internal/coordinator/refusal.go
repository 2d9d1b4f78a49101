package coordinator

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// ReceiveMessageError records why the API or the bus has rejected a worker's message, so that operators can see it. The
// caller has checked that the sender may act for that worker. It does not wait for the store.
func (c *Coordinator) ReceiveMessageError(ctx context.Context, r model.MessageError) {
	if c.checkIDs(idField{"/group", r.Group}, idField{"/instance_id", r.InstanceID}) != nil {
		return
	}
	c.monitor.LogRefusal(&r)
	if c.ledger.StoreOutage() != nil || !peers.IsNewRefusal(c.View(), c.opts.Now(), &r) {
		return
	}
	// If this write is lost, the worker's next message repeats it.
	_, _ = commitDetached(withoutWaiting(ctx), c, r.Group, func(d *state.Draft) (struct{}, error) {
		c.rules.Peers().RecordRefusal(d, &r)
		return struct{}{}, nil
	})
}
