package coordinator

import (
	"cmp"
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/audit"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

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

// followTokenFile audits changes of the token file, and applies them to teams' webhooks, until ctx ends. It begins with
// the changes that were made before this replica became the leader.
func (c *Coordinator) followTokenFile(ctx context.Context) {
	var followed *time.Time
	var reviewedWebhooks uint64
	for tick := time.Tick(tokenFileEvery); ; {
		v, since := c.View(), c.opts.TokenFile.Since()
		if followed == nil || !followed.Equal(since) || v.Webhooks.Changed() != reviewedWebhooks {
			if cmp.Or(c.reviewTeamsWebhooks(ctx, v), c.auditCredentials(ctx)) == nil {
				followed = &since
				reviewedWebhooks = v.Webhooks.Changed()
			}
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

// reviewTeamsWebhooks disables the webhooks of the teams that the token file no longer has.
func (c *Coordinator) reviewTeamsWebhooks(ctx context.Context, v *state.State) error {
	// The file is read after the view, so it has every token with which a webhook in the view was added.
	var credentials []state.Credential
	for _, entry := range c.opts.TokenFile.Entries() {
		credentials = append(credentials, entry.Credential)
	}
	admins := notify.TeamAdmins(credentials)
	for _, id := range notify.ManagementChanges(v, admins) {
		_, err := commit(ctx, c, operatorLane, func(d *state.Draft) (struct{}, error) {
			notify.UpdateManagement(d, id, admins)
			return struct{}{}, nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}
