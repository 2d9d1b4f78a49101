package coordinator

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth/author"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// auditWithin is how long an action waits for its audit record. It is short, because a handoff or a backup must also
// work when the store does not respond.
const auditWithin = time.Second

// auditAction writes an audit record for an action that changes no stored record, such as a backup. If the store does
// not respond, the action goes ahead, and the record is written later if this replica still leads.
func (c *Coordinator) auditAction(ctx context.Context, what model.Change) {
	by := author.Of(ctx)
	if by == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, auditWithin)
	defer cancel()
	if c.ledger.StoreOutage() != nil {
		ctx = withoutWaiting(ctx)
	}
	_, err := commitDetached(ctx, c, operatorLane, func(d *state.Draft) (struct{}, error) {
		d.PutAudit(&state.AuditRecord{Author: *by, Changes: []model.Change{what}})
		return struct{}{}, nil
	})
	if err != nil {
		c.opts.Logger.Warn("audit record may not be stored", "action", by.Action, "by", by.By, "address", by.Address,
			"error", err)
	}
}
