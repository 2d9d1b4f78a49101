package coordinator

import (
	"context"
	"fmt"
	"io"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
)

// Backup writes all stored data as of now. It works while the store refuses writes.
func (c *Coordinator) Backup(ctx context.Context, w io.Writer) error {
	if !c.Serves() { // only the leader's view is the newest
		return model.ErrNotLeading
	}
	c.auditAction(ctx, model.Change{Kind: "store", Name: c.opts.StoreKind})
	if err := ledger.WriteBackup(w, c.View(), c.opts.Origin, c.opts.Now()); err != nil {
		return fmt.Errorf("write the backup: %w", err)
	}
	return nil
}
