package coordinator

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/audit"
	"github.com/coordsvc/coordsvc/internal/state"
)

// secretBytes is the length of a shared secret.
const secretBytes = 32

// SharedSecret looks up a random secret by name, and creates it on first use. The secret is stored, so later leaders
// return the same one.
func (c *Coordinator) SharedSecret(ctx context.Context, name string) ([]byte, error) {
	if known := c.View().Secrets.Get(name); known != nil {
		return known.Secret, nil
	}
	return commit(ctx, c, operatorLane, func(d *state.Draft) ([]byte, error) {
		s := d.Secrets.Get(name)
		if s == nil {
			s = &state.Secret{Secret: make([]byte, secretBytes)}
			_, _ = rand.Read(s.Secret) // rand.Read never returns an error
			d.PutSecret(name, s)
		}
		return s.Secret, nil
	})
}

// LogOut ends a principal's session for all later leaders too.
func (c *Coordinator) LogOut(ctx context.Context, principal, session string, expires time.Time) error {
	return c.Change(ctx, func(d *state.Draft) error {
		audit.LogOut(d, principal, state.Logout{Session: session, Expires: expires.UTC()})
		return nil
	})
}

// LoggedOut reports whether LogOut has ended a session.
func (c *Coordinator) LoggedOut(principal, session string, expires time.Time) bool {
	return c.View().Logouts.Has(principal, state.Logout{Session: session, Expires: expires})
}
