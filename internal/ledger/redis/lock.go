package redis

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger/kv"
	"github.com/coordsvc/coordsvc/internal/transport/redisdial"
)

// Under a volatile policy, Redis may evict any key that has an expiry. So the replicas time the lease themselves, and
// delete a lock that has not changed for that long. Where nothing is evicted, the lock also has an expiry, which frees
// it after all replicas have crashed.

// runLockScript runs an action of store.lua on the lock. It first reads INFO on the same connection, so that both reach
// the same server. Redis Cloud forbids INFO inside a script.
func (e *engine) runLockScript(ctx context.Context, p *primary, action string, args ...any) (*redis.Cmd, error) {
	settings, err := p.currentSettings(ctx)
	if err != nil {
		return nil, err
	}
	conn := p.client.Conn()
	defer conn.Close() //nolint:errcheck // it only returns to the pool
	info, err := conn.Info(ctx, "replication").Result()
	if err != nil {
		return nil, err
	}
	if fieldOf(info, "role") != "master" {
		return nil, errors.New("this server is a replica, and no primary")
	}
	c := call{action: action, history: cmp.Or(fieldOf(info, "master_replid"), "unnamed"), expiring: !settings.evicts}
	response := e.run(ctx, conn, c, args...)
	return response, redisdial.ExplainMoved(response.Err())
}

// stamps holds the values by which store.lua shows whether the keys lock and waiting have changed.
type stamps struct{ lock, wait string }

// readAndExpire reads the state, and deletes the lock and waiting keys if they still have the stale stamps. It returns
// the stamps that have now been unchanged for a whole lease.
func (e *engine) readAndExpire(ctx context.Context, p *primary, stale stamps) (kv.Snapshot, stamps, error) {
	asked := elector.Elapsed()
	response, err := e.runLockScript(ctx, p, "look", stale.lock, stale.wait)
	if err != nil {
		return kv.Snapshot{}, stamps{}, err
	}
	found, err := response.StringSlice()
	if err != nil {
		return kv.Snapshot{}, stamps{}, err
	}
	ifStale := func(timer *elector.LeaseTimer, stamp string) string {
		ms, _, _ := strings.Cut(stamp, " ")
		lease, _ := time.ParseDuration(ms + "ms")
		if asked < timer.ExpiresAt(lease, p, stamp) { // an outage replaces p, which restarts the lease
			return ""
		}
		return stamp
	}
	settings := p.settings.Load()
	return kv.Snapshot{
		Session: found[0], Renewal: found[1], Holder: found[2], Head: found[3], Missed: found[4],
		Caution: settings.caution(), Forgets: settings.forgets, Fill: settings.fill,
	}, stamps{lock: ifStale(&e.lockTimer, found[5]), wait: ifStale(&e.waitTimer, found[6])}, nil
}

// ReadState implements kv.Engine.
func (e *engine) ReadState(ctx context.Context) (s kv.Snapshot, err error) {
	err = e.Do(ctx, func(ctx context.Context, p *primary) (err error) {
		var stale stamps
		if s, stale, err = e.readAndExpire(ctx, p, stamps{}); stale != (stamps{}) {
			s, _, err = e.readAndExpire(ctx, p, stale)
		}
		return err
	})
	return s, err
}

func (e *engine) changeLock(ctx context.Context, action, session, holder string) (done bool, err error) {
	err = e.Do(ctx, func(ctx context.Context, p *primary) error {
		response, err := e.runLockScript(ctx, p, action, session, holder)
		if err == nil {
			done, err = response.Bool()
		}
		return err
	})
	return done, err
}

// Take implements kv.Engine. It calls ReadState first, which deletes an expired lock.
func (e *engine) Take(ctx context.Context, holder string) (session string, taken bool, err error) {
	session = rand.Text()
	if _, err = e.ReadState(ctx); err == nil {
		taken, err = e.changeLock(ctx, "take", session, holder)
	}
	return session, taken, err
}

// Renew implements kv.Engine.
func (e *engine) Renew(ctx context.Context, session, holder string) (bool, error) {
	return e.changeLock(ctx, "hold", session, holder)
}

// Free implements kv.Engine.
func (e *engine) Free(ctx context.Context, session string) error {
	_, err := e.changeLock(ctx, "free", session, "")
	return err
}
