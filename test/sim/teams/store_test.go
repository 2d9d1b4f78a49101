package teams

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ports"
)

// These are the defaults on Consul. sessionEnds includes its lock delay.
const (
	renewEvery  = 250 * time.Millisecond
	trustWindow = time.Second
	sessionEnds = 3 * time.Second
)

// store has the records and the leader's lock.
type store struct {
	ports.Broadcast

	// delay is the duration of a round trip.
	delay atomic.Int64
	// full makes every write of records fail.
	full atomic.Bool

	mu        sync.Mutex
	records   map[string][]byte
	newest    uint64
	lock      elector.LockState
	renewedAt time.Time
}

// connection is one replica's way to the store. It implements ledger.Store and elector.Lock.
type connection struct {
	*store

	// killed keeps a process that is gone from releasing its lock.
	killed atomic.Bool
}

var errKilled = errors.New("the process is gone")

// call makes one round trip. The store acts halfway, so a caller that gives up may still have had its effect.
func (c *connection) call(ctx context.Context, act func() error) error {
	oneWay := time.Duration(c.delay.Load()) / 2
	elector.Sleep(ctx, oneWay)
	if c.killed.Load() {
		return errKilled
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	c.mu.Lock()
	if c.lock.Session != "" && time.Since(c.renewedAt) >= sessionEnds {
		c.setLock("", elector.Holder{})
	}
	err := act()
	c.mu.Unlock()
	elector.Sleep(ctx, oneWay)
	return errors.Join(err, context.Cause(ctx))
}

func (s *store) setLock(session string, h elector.Holder) {
	s.lock = elector.LockState{Session: session, Holder: h, Index: s.lock.Index + 1}
	s.Notify()
}

// asHolder is call for a session that must hold the lock.
func (c *connection) asHolder(ctx context.Context, session string, lost error, act func()) error {
	return c.call(ctx, func() error {
		if c.lock.Session != session {
			return lost
		}
		act()
		return nil
	})
}

func (c *connection) Load(ctx context.Context, session string) (records map[string][]byte, newest uint64, err error) {
	err = c.asHolder(ctx, session, ledger.ErrDeposed, func() {
		c.newest += 100
		records = maps.Clone(c.records)
		newest = c.newest
	})
	return records, newest, err
}

func (c *connection) Append(ctx context.Context, session string, e ledger.Entry) error {
	if c.full.Load() {
		return fmt.Errorf("%w: %w", ledger.ErrUnavailable, syscall.ENOSPC)
	}
	return c.asHolder(ctx, session, ledger.ErrDeposed, func() {
		c.newest = e.Number
		maps.Copy(c.records, e.Writes)
		maps.DeleteFunc(c.records, func(_ string, value []byte) bool { return value == nil })
	})
}

func (c *connection) Read(ctx context.Context, index uint64, wait time.Duration) (seen elector.LockState, err error) {
	changed := c.Changed()
	c.mu.Lock()
	unchanged := index != 0 && index == c.lock.Index
	wait = min(wait, time.Until(c.renewedAt.Add(sessionEnds)))
	c.mu.Unlock()
	if unchanged {
		select {
		case <-changed:
		case <-time.After(max(wait, renewEvery)):
		case <-ctx.Done():
		}
	}
	err = c.call(ctx, func() error { seen = c.lock; return nil })
	return seen, err
}

func (c *connection) Take(ctx context.Context, h elector.Holder) (session string, taken bool, err error) {
	err = c.call(ctx, func() error {
		taken = c.lock.Session == ""
		if taken {
			session = fmt.Sprint("session-", c.lock.Index)
			c.renewedAt = time.Now()
			c.setLock(session, h)
		}
		return nil
	})
	return session, taken && err == nil, err
}

func (c *connection) Announce(ctx context.Context, session string, h elector.Holder) error {
	return c.asHolder(ctx, session, elector.ErrLost, func() { c.setLock(session, h) })
}

// Renew takes two round trips, as on Consul: one renews the session, and one reads the lock.
func (c *connection) Renew(ctx context.Context, session string) error {
	if err := c.asHolder(ctx, session, elector.ErrLost, func() { c.renewedAt = time.Now() }); err != nil {
		return err
	}
	return c.asHolder(ctx, session, elector.ErrLost, func() {})
}

func (c *connection) Free(ctx context.Context, session string, _ elector.Holder) error {
	return c.asHolder(ctx, session, nil, func() { c.setLock("", elector.Holder{}) })
}
