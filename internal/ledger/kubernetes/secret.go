package kubernetes

import (
	"context"
	"errors"
	"fmt"

	"github.com/coordsvc/coordsvc/internal/elector"
)

// sessionSecret is the secret with which followers sign the requests that they forward to the leader of one session.
type sessionSecret struct{ session, secret string }

// writeSecret stores the signing secret, if its session holds the Lease.
func (s *Store) writeSecret(ctx context.Context, secret sessionSecret) error {
	for {
		// The Secret is read first, so that a late write cannot replace a later leader's.
		stored, err := s.secrets.get(ctx, "leader")
		if err != nil {
			return err
		}
		held, err := s.readLease(ctx)
		switch {
		case err != nil:
			return err
		case held.session != secret.session:
			return elector.ErrLost
		}
		o := s.secrets.object("leader", stored.Metadata.version)
		o.Data = map[string][]byte{"session": []byte(secret.session), "secret": []byte(secret.secret)}
		if _, err := s.secrets.put(ctx, o); !errors.Is(err, errOutdated) {
			return err
		}
	}
}

// secretOf returns a session's signing secret, which it caches.
func (l *lease) secretOf(ctx context.Context, session string) (string, error) {
	l.mu.Lock()
	known := l.secret
	l.mu.Unlock()
	if known.session == session {
		return known.secret, nil
	}
	o, err := l.store.secrets.get(ctx, "leader")
	switch {
	case err != nil:
		return "", err
	case o.absent():
		return "", fmt.Errorf("the Secret %s is missing; restart the leader", l.store.secrets.name("leader"))
	}
	// If a later leader wrote it, the next read of the Lease shows that one.
	known = sessionSecret{string(o.Data["session"]), string(o.Data["secret"])}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.secret = known
	return known.secret, nil
}
