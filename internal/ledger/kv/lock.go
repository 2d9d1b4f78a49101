package kv

import (
	"context"
	"encoding/json"
	"time"

	"github.com/coordsvc/coordsvc/internal/elector"
)

// Elector returns an elector on the engine's lock. It sets the lock and the timing in o.
func (s *Store) Elector(o elector.Options) *elector.Elector {
	o.Lock = lock{s}
	o.RenewEvery = time.Second / 2
	o.TrustWindow = s.opts.Lease * 4 / 5
	o.Abstain = elector.DefaultAbstain
	return elector.New(o)
}

// HoldersLease returns how long a killed leader keeps the lock, assuming that it had the same settings.
func (s *Store) HoldersLease(context.Context) time.Duration { return s.opts.Lease }

// lock implements elector.Lock.
type lock struct{ store *Store }

// Read implements elector.Lock. It never blocks for a change, because a standby must also read the head regularly to
// detect rollbacks.
func (l lock) Read(ctx context.Context, _ uint64, _ time.Duration) (elector.LockState, error) {
	v, err := l.store.readAndCompare(ctx)
	seen := elector.LockState{Session: v.Session, Renewal: v.Renewal}
	_ = json.Unmarshal([]byte(v.Holder), &seen.Holder) // a free lock has none
	return seen, err
}

// Take implements elector.Lock.
func (l lock) Take(ctx context.Context, h elector.Holder) (session string, taken bool, err error) {
	return l.store.engine.Take(ctx, encode(h))
}

// Announce implements elector.Lock.
func (l lock) Announce(ctx context.Context, session string, h elector.Holder) error {
	return l.hold(ctx, session, encode(h))
}

// Renew implements elector.Lock. It also ends the term if the engine has lost entries, even if the lock has survived.
func (l lock) Renew(ctx context.Context, session string) error {
	v, err := l.store.readAndCompare(ctx)
	if err != nil {
		return err
	}
	if v.lost {
		return elector.ErrLost
	}
	return l.hold(ctx, session, "")
}

func (l lock) hold(ctx context.Context, session, holder string) error {
	held, err := l.store.engine.Renew(ctx, session, holder)
	if err == nil && !held {
		return elector.ErrLost
	}
	return err
}

// Free implements elector.Lock.
func (l lock) Free(ctx context.Context, session string, _ elector.Holder) error {
	return l.store.engine.Free(ctx, session)
}
