// Package redis implements kv.Engine on Redis and Valkey. The lock is a key, the records are one hash, and a commit is
// one call of store.lua.
package redis

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"github.com/redis/go-redis/v9"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/kv"
	"github.com/coordsvc/coordsvc/internal/transport/redisdial"
)

//go:embed store.lua
var source string

type engine struct {
	*kv.Connection[*primary]

	opts   kv.Options
	server *redisdial.Server
	script *redis.Script
	// These are the keys.
	records, lock, notes, waiting string
	// accepted is true once connect has found a server that cannot evict the records.
	accepted       bool
	replicaCounter replicaCounter
	// waitForDisk is false if the URL has turned off waiting for fsync.
	waitForDisk          bool
	lockTimer, waitTimer elector.LeaseTimer
}

// New does not connect yet. redisdial.Parse has the forms of the URL.
func New(o kv.Options) (kv.Engine, error) {
	server, err := redisdial.Parse(o.Access, o.Logger)
	if err != nil {
		return nil, err
	}
	server.Dialer = o.WrapDialer(server.Dialer)
	root := "coordsvc:{" + url.PathEscape(o.Cluster) + "}:"
	e := &engine{
		opts: o, server: server, script: redis.NewScript(source),
		records: root + "records", lock: root + "lock", notes: root + "notes", waiting: root + "waiting",
	}
	e.Connection = kv.NewConnection("Redis", &o, e.connect)
	e.IsBusy = func(err error) bool { return redisdial.IsBusy(err) || redis.IsTryAgainError(err) }
	e.waitForDisk, err = server.URL.BoolParam(redisdial.WaitForDisk, true)
	return e, err
}

// call holds the arguments that store.lua needs for every action. history is the server's replication ID.
type call struct {
	action, history string
	expiring        bool
}

func (e *engine) run(ctx context.Context, conn *redis.Conn, c call, args ...any) *redis.Cmd {
	return e.script.Run(ctx, conn, []string{e.records, e.lock, e.notes, e.waiting},
		slices.Concat([]any{c.action, e.opts.Lease.Milliseconds(), c.expiring, c.history}, args)...)
}

// EntrySize implements ledger.Sizer.
func (*engine) EntrySize() ledger.EntrySize { return ledger.LargeEntries }

// Commit implements kv.Engine.
func (e *engine) Commit(ctx context.Context, c kv.Commit) (done bool, err error) {
	var deleted, written []any
	for key, value := range c.Writes {
		if value == nil {
			deleted = append(deleted, key)
		} else {
			written = append(written, key, value)
		}
	}
	args := slices.Concat([]any{c.Session, c.After, c.Head, len(deleted)}, deleted, written)
	var earlier error
	err = e.Do(ctx, func(ctx context.Context, p *primary) error {
		settings, err := p.currentSettings(ctx)
		if err != nil {
			return err
		}
		conn := p.client.Conn()
		defer conn.Close() //nolint:errcheck // it only returns to the pool
		done, err = e.run(ctx, conn, call{action: "commit"}, args...).Bool()
		if done {
			err = settings.awaitDurable(ctx, conn)
		}
		earlier = errors.Join(earlier, err)
		return err
	})
	if err == nil && !done && earlier != nil { // a closed connection is retried, but its write may have succeeded
		return false, fmt.Errorf("%w: Redis: %w", ledger.ErrUnavailable, earlier)
	}
	return done, err
}

// Records implements kv.Engine. It uses HSCAN so as not to block Redis, and all pages must come from the same server.
func (e *engine) Records(ctx context.Context) (records map[string][]byte, err error) {
	err = e.DoPage(ctx, func(ctx context.Context, p *primary) error {
		const pageSize = 2000
		conn := p.client.Conn()
		defer conn.Close() //nolint:errcheck // it only returns to the pool
		records = map[string][]byte{}
		for cursor, more := uint64(0), true; more; more = cursor != 0 {
			// All fields except the head, whose name is empty.
			page, next, err := conn.HScan(ctx, e.records, cursor, "?*", pageSize).Result()
			if err != nil {
				return err
			}
			for field := range slices.Chunk(page, 2) {
				records[field[0]] = []byte(field[1])
			}
			cursor = next
		}
		return nil
	})
	return records, err
}

// SetMissed implements kv.Engine.
func (e *engine) SetMissed(ctx context.Context, missed string) error {
	return e.Do(ctx, func(ctx context.Context, p *primary) error {
		return p.client.HSet(ctx, e.notes, "missed", missed).Err()
	})
}
