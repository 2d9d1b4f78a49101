package coordinator

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth/author"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/audit"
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
		d.PutAudit(by, "", []model.Change{what})
		return struct{}{}, nil
	})
	if err != nil {
		c.opts.Logger.Warn("audit record may not be stored", "action", by.Action, "by", by.By, "address", by.Address,
			"error", err)
	}
}

// TokenFile gives access to the token file that is currently loaded.
type TokenFile interface {
	// Since returns when the current version was loaded.
	Since() time.Time
	// Entries returns the file's entries, by keys that stay the same from version to version.
	Entries() map[string]audit.TokenFileEntry
}

// tokenFileEvery is how often the token file is compared with its audited copy. It is well below the one second for
// which each version is in use at least, so no version is missed.
const tokenFileEvery = 250 * time.Millisecond

// auditTokenFile audits changes of the token file until ctx ends. It begins with those that were made before this
// replica became the leader.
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
