package coordinator

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// ReceiveRefusal remembers why an entrance has refused a worker's message. The caller has checked that the sender may
// speak for that worker. It does not wait for the store.
func (c *Coordinator) ReceiveRefusal(ctx context.Context, r model.MessageError) {
	if c.checkIDs(id{"/group", r.Group}, id{"/instance_id", r.InstanceID}) != nil {
		return
	}
	c.monitor.LogRefusal(&r)
	if c.ledger.StoreOutage() != nil || !peers.IsNewRefusal(c.View(), c.opts.Now(), &r) {
		return
	}
	_, _ = record(withoutWaiting(ctx), c, r.Group, func(d *state.Draft) (struct{}, error) { // the worker repeats it
		c.rules.Peers().NoteRefusal(d, &r)
		return struct{}{}, nil
	})
}
