package coordinator

import (
	"context"
	"fmt"
	"io"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Backup writes all stored data as of now.
func (c *Coordinator) Backup(ctx context.Context, w io.Writer) error {
	// An empty command proves that this replica leads, so that its view is the newest.
	if err := c.Change(ctx, func(*state.Draft) error { return nil }); err != nil {
		return err
	}
	c.auditUnstored(ctx, model.Change{Kind: "store", Name: c.opts.StoreKind})
	if err := ledger.WriteBackup(w, c.View(), c.opts.Now()); err != nil {
		return fmt.Errorf("write the backup: %w", err)
	}
	return nil
}
