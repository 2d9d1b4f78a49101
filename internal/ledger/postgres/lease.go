package postgres

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/elector"
)

// Elector returns an elector whose lock is the lease row. It sets the lock and the timing in o.
func (d *Database) Elector(o elector.Options) *elector.Elector {
	o.Lock = &lease{db: d, length: d.opts.Lease}
	o.Kind = "postgres"
	o.RenewEvery = d.opts.Lease / 8
	o.TrustWindow = d.opts.leaderValidity()
	o.Abstain = elector.DefaultAbstain
	return elector.New(o)
}

// HoldersLease is the length of the lease that its last holder chose; 0 if it cannot be read.
func (d *Database) HoldersLease(ctx context.Context) time.Duration {
	r, _ := d.read(ctx)
	return time.Duration(r.leaseMillis) * time.Millisecond
}

// lease implements elector.Lock.
type lease struct {
	db     *Database
	length time.Duration
	timer  elector.LeaseTimer

	mu sync.Mutex
	// renewal is the renewal token that was read last. Each write by the holder changes it.
	renewal string
	expired bool
}

// Read implements elector.Lock. It never waits: LISTEN would need a connection of its own, and fails behind a pooler.
func (l *lease) Read(ctx context.Context, _ uint64, _ time.Duration) (elector.LockState, error) {
	asked := elector.Elapsed()
	r, err := l.db.readAndCompare(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.timer.Restart()
		l.expired = false
		return elector.LockState{}, err
	}
	l.renewal = r.renewal
	// Use the lease length that the holder chose, because replicas may have different settings.
	l.expired = asked >= l.timer.ExpiresAt(time.Duration(r.leaseMillis)*time.Millisecond, r.renewal)
	s := elector.LockState{Session: r.leaseTerm, Renewal: r.renewal}
	if l.expired {
		s.Session = ""
	}
	if err := json.Unmarshal([]byte(r.holder), &s.Holder); err != nil {
		return elector.LockState{}, fmt.Errorf("read the holder of the lease: %w", err)
	}
	return s, nil
}

// Take implements elector.Lock.
func (l *lease) Take(ctx context.Context, h elector.Holder) (session string, taken bool, err error) {
	l.mu.Lock()
	expired := l.expired
	renewal := l.renewal
	l.mu.Unlock()
	session = rand.Text()
	taken, err = l.db.exec(ctx, `UPDATE {leases}
		SET term = $2, renewal = $2, server = pg_postmaster_start_time(), lease_ms = $3, holder = $4
		WHERE cluster = $1 AND (term = '' OR $5 AND renewal = $6)`,
		l.db.opts.Cluster, session, l.length.Milliseconds(), encode(h), expired, renewal)
	if err == nil && !taken {
		session = ""
	}
	return session, taken, err
}

// Announce implements elector.Lock.
func (l *lease) Announce(ctx context.Context, session string, h elector.Holder) error {
	return l.renew(ctx, session, new(encode(h)))
}

// Renew implements elector.Lock. It also reads the rows, where a follower may have recorded a rollback.
func (l *lease) Renew(ctx context.Context, session string) error {
	if _, err := l.db.readAndCompare(ctx); err != nil {
		return err
	}
	return l.renew(ctx, session, nil)
}

func (l *lease) renew(ctx context.Context, session string, holder *string) error {
	held, err := l.db.exec(ctx, `UPDATE {leases} SET renewal = $3, holder = coalesce($4, holder)
		WHERE cluster = $1 AND term = $2 AND server = pg_postmaster_start_time()`,
		l.db.opts.Cluster, session, rand.Text(), holder)
	if err == nil && !held {
		return elector.ErrLost
	}
	return err
}

// Free implements elector.Lock.
func (l *lease) Free(ctx context.Context, session string, h elector.Holder) error {
	_, err := l.db.exec(ctx, `UPDATE {leases} SET term = '', holder = $3 WHERE cluster = $1 AND term = $2`,
		l.db.opts.Cluster, session, encode(h))
	return err
}

func encode(h elector.Holder) string {
	text, _ := json.Marshal(h) //nolint:errchkjson // strings and a number
	return string(text)
}
