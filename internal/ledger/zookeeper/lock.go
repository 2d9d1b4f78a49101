package zookeeper

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"strconv"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger/kv"
)

// lockContent is the data of the ZooKeeper node named "lock".
type lockContent struct {
	Session string `json:"session,omitempty"`
	Holder  string `json:"holder,omitempty"`
	// Lease is the lease duration that the holder chose. Replicas may have different settings.
	Lease time.Duration `json:"lease_ns,omitempty"`

	stat    *zk.Stat
	expired bool
}

func (e *engine) readLock(c *client) (h lockContent, err error) {
	asked := elector.Elapsed()
	text, stat, err := c.syncAndGet(e.lock)
	if err != nil {
		return h, err
	}
	_ = json.Unmarshal(text, &h) // a new lock is empty
	h.stat = stat
	// An outage replaces the client, which restarts the lease.
	h.expired = h.Session == "" || asked >= e.timer.ExpiresAt(h.Lease, c, stat.Mzxid)
	return h, nil
}

// ReadState implements kv.Engine.
func (e *engine) ReadState(ctx context.Context) (s kv.Snapshot, err error) {
	err = e.Do(ctx, withContext(func(c *client) error {
		lock, err := e.readLock(c)
		if err != nil {
			return err
		}
		head, _, headErr := c.Get(e.head)
		missed, _, missedErr := c.Get(e.missed)
		s = kv.Snapshot{
			Holder: lock.Holder, Renewal: strconv.FormatInt(lock.stat.Mzxid, 10),
			Head: string(head), Missed: string(missed), Caution: e.caution,
		}
		if !lock.expired {
			s.Session = lock.Session
		}
		return cmp.Or(headErr, missedErr)
	}))
	return s, err
}

// updateLock applies edit to the lock and writes it, unless edit returns false. It recreates the ephemeral node, so
// that the node belongs to the current ZooKeeper session.
func (e *engine) updateLock(ctx context.Context, edit func(*lockContent) bool) (done bool, err error) {
	err = e.Do(ctx, withContext(func(c *client) error {
		old, err := e.readLock(c)
		next := old
		if err != nil || !edit(&next) {
			return err
		}
		text, _ := json.Marshal(next) //nolint:errchkjson // texts and a number
		acl, _, err := c.GetACL(e.root)
		if err != nil {
			return err
		}
		operations := []any{&zk.SetDataRequest{Path: e.lock, Data: text, Version: old.stat.Version}}
		if old.stat.NumChildren > 0 {
			operations = append(operations, &zk.DeleteRequest{Path: e.nodeOf(old.Session), Version: anyVersion})
		}
		if next.Session != "" {
			operations = append(operations,
				&zk.CreateRequest{Path: e.nodeOf(next.Session), Acl: acl, Flags: zk.FlagEphemeral})
		}
		done, err = c.commit(operations...)
		return err
	}))
	return done, err
}

func (e *engine) nodeOf(session string) string { return e.lock + "/session-" + session }

// Take implements kv.Engine.
func (e *engine) Take(ctx context.Context, holder string) (session string, taken bool, err error) {
	session = rand.Text()
	taken, err = e.updateLock(ctx, func(h *lockContent) bool {
		h.Session = session
		h.Holder = holder
		h.Lease = e.opts.Lease
		return h.expired
	})
	return session, taken, err
}

// Renew implements kv.Engine.
func (e *engine) Renew(ctx context.Context, session, holder string) (bool, error) {
	return e.updateLock(ctx, func(h *lockContent) bool {
		h.Holder = cmp.Or(holder, h.Holder)
		return h.Session == session
	})
}

// Free implements kv.Engine.
func (e *engine) Free(ctx context.Context, session string) error {
	_, err := e.updateLock(ctx, func(h *lockContent) bool {
		holds := h.Session == session
		*h = lockContent{}
		return holds
	})
	return err
}
