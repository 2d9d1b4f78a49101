package coordinator

import (
	"context"
	"crypto/rand"

	"github.com/coordsvc/coordsvc/internal/state"
)

// secretBytes is the length of a secret.
const secretBytes = 32

// SharedSecret returns the random secret of a name, which every later leader knows as well.
func (c *Coordinator) SharedSecret(ctx context.Context, name string) ([]byte, error) {
	if known := c.View().Secrets.Get(name); known != nil {
		return known.Secret, nil
	}
	return do(ctx, c, operatorLane, func(d *state.Draft) ([]byte, error) {
		s := d.Secrets.Get(name)
		if s == nil {
			s = &state.Secret{Secret: make([]byte, secretBytes)}
			_, _ = rand.Read(s.Secret) // it ends the process sooner than fail
			d.PutSecret(name, s)
		}
		return s.Secret, nil
	})
}
