package coordinator

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/author"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// auditWithin is short, because a handoff and a backup are remedies for a store that does not answer.
const auditWithin = time.Second

// auditUnstored adds an action to the audit that changes no record. If the store refuses, the action goes ahead, and
// only the log has it.
func (c *Coordinator) auditUnstored(ctx context.Context, what model.Change) {
	by := author.Of(ctx)
	if by == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, auditWithin)
	defer cancel()
	err := c.Change(ctx, func(d *state.Draft) error {
		d.PutAudit(by, "", []model.Change{what})
		return nil
	})
	if err != nil {
		c.opts.Logger.Warn("audit record may not be stored", "action", by.Action, "by", by.By, "address", by.Address,
			"error", err)
	}
}
