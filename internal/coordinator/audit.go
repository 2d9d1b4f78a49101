package coordinator

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth/author"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/audit"
	"github.com/coordsvc/coordsvc/internal/state"
)

// auditWithin is short, because a handoff and a backup are remedies for a store that does not answer.
const auditWithin = time.Second

// auditUnstored adds an action to the audit that changes no record. If the store does not answer, the action goes
// ahead, and the record follows if this term lasts.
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
		d.PutAudit(by, "", []model.Change{what})
		return struct{}{}, nil
	})
	if err != nil {
		c.opts.Logger.Warn("audit record may not be stored", "action", by.Action, "by", by.By, "address", by.Address,
			"error", err)
	}
}

// TokenFile is the version of the token file that is in force.
type TokenFile interface {
	// Since changes with each version.
	Since() time.Time
	// Entries have keys that stay the same from version to version.
	Entries() map[string]audit.TokenFileEntry
}

// tokenFileEvery is well below the second for which each version of the file is in force.
const tokenFileEvery = 250 * time.Millisecond

// auditTokenFile audits the token file's changes until ctx ends, and first those that were made before this term.
func (c *Coordinator) auditTokenFile(ctx context.Context) {
	var audited *time.Time
	for tick := time.Tick(tokenFileEvery); ; {
		since := c.opts.TokenFile.Since()
		current := audited != nil && audited.Equal(since)
		if !current && c.auditCredentials(ctx) == nil {
			audited = &since
		}
		select {
		case <-tick:
		case <-ctx.Done():
			return
		}
	}
}

func (c *Coordinator) auditCredentials(ctx context.Context) error {
	changes := audit.CredentialChanges(c.View(), c.opts.TokenFile.Entries(), c.opts.Elector.Identity())
	for len(changes) > 0 {
		stored, err := commit(ctx, c, operatorLane, func(d *state.Draft) (int, error) {
			return audit.RecordCredentials(d, changes), nil
		})
		if err != nil {
			return err
		}
		changes = changes[stored:]
	}
	return nil
}
