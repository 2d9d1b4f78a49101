// Package redis is the kv.Engine on Redis and Valkey. The lock is a key with an expiry, the records are one hash, and
// a commit is one call of store.lua.
package redis

import (
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"fmt"
	"net/url"
	"slices"

	"github.com/redis/go-redis/v9"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/kv"
	"github.com/coordsvc/coordsvc/internal/transport/redisdial"
)

//go:embed store.lua
var source string

type engine struct {
	*kv.Link[*primary]

	opts   kv.Options
	server *redisdial.Server
	script *redis.Script
	// These are the keys.
	records, lock, notes, waiting string
	// accepted is true once connect has found a server that evicts nothing.
	accepted  bool
	headcount headcount
}

// New does not connect yet. redisdial.Parse has the forms of the URL.
func New(o kv.Options) (kv.Engine, error) {
	server, err := redisdial.Parse(o.Access, o.Logger)
	if err != nil {
		return nil, err
	}
	server.Dialer = o.Noting(server.Dialer)
	root := "coordsvc:{" + url.PathEscape(o.Cluster) + "}:"
	e := &engine{
		opts: o, server: server, script: redis.NewScript(source),
		records: root + "records", lock: root + "lock", notes: root + "notes", waiting: root + "waiting",
	}
	e.Link = kv.NewLink("Redis", &o, e.connect)
	e.IsBusy = func(err error) bool { return redisdial.IsBusy(err) || redis.IsTryAgainError(err) }
	return e, nil
}

func (e *engine) run(ctx context.Context, on redis.Scripter, action string, args ...any) *redis.Cmd {
	return e.script.Run(ctx, on, []string{e.records, e.lock, e.notes, e.waiting},
		slices.Concat([]any{action, e.opts.Lease.Milliseconds()}, args)...)
}

// Look implements kv.Engine.
func (e *engine) Look(ctx context.Context) (s kv.Sight, err error) {
	err = e.Do(ctx, func(ctx context.Context, p *primary) error {
		settings, err := p.survey(ctx)
		if err != nil {
			return err
		}
		found, err := e.run(ctx, p.client, "look").StringSlice()
		if err != nil {
			return redisdial.ExplainMoved(err)
		}
		s = kv.Sight{
			Session: found[0], Renewal: found[1], Holder: found[2], Head: found[3], Missed: found[4],
			Caution: settings.caution(),
		}
		return nil
	})
	return s, err
}

func (e *engine) changeLock(ctx context.Context, action, session, holder string) (done bool, err error) {
	err = e.Do(ctx, func(ctx context.Context, p *primary) (err error) {
		done, err = e.run(ctx, p.client, action, session, holder).Bool()
		return err
	})
	return done, err
}

// Take implements kv.Engine.
func (e *engine) Take(ctx context.Context, holder string) (session string, taken bool, err error) {
	session = rand.Text()
	taken, err = e.changeLock(ctx, "take", session, holder)
	return session, taken, err
}

// Hold implements kv.Engine.
func (e *engine) Hold(ctx context.Context, session, holder string) (bool, error) {
	return e.changeLock(ctx, "hold", session, holder)
}

// Free implements kv.Engine.
func (e *engine) Free(ctx context.Context, session string) error {
	_, err := e.changeLock(ctx, "free", session, "")
	return err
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
		settings, err := p.survey(ctx)
		if err != nil {
			return err
		}
		conn := p.client.Conn()
		defer conn.Close() //nolint:errcheck // it only returns to the pool
		done, err = e.run(ctx, conn, "commit", args...).Bool()
		if done {
			err = settings.await(ctx, conn)
		}
		earlier = errors.Join(earlier, err)
		return err
	})
	if err == nil && !done && earlier != nil { // a closed connection counts as busy, but may have written
		return false, fmt.Errorf("%w: Redis: %w", ledger.ErrUnavailable, earlier)
	}
	return done, err
}

// Records implements kv.Engine. HSCAN keeps Redis free for its other users, but its cursor fits only one server.
func (e *engine) Records(ctx context.Context) (records map[string][]byte, err error) {
	err = e.Page(ctx, func(ctx context.Context, p *primary) error {
		const pageSize = 2000
		conn := p.client.Conn()
		defer conn.Close() //nolint:errcheck // it only returns to the pool
		records = map[string][]byte{}
		for cursor, more := uint64(0), true; more; more = cursor != 0 {
			page, next, err := conn.HScan(ctx, e.records, cursor, "?*", pageSize).Result() // all but the head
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

// NoteMissed implements kv.Engine.
func (e *engine) NoteMissed(ctx context.Context, missed string) error {
	return e.Do(ctx, func(ctx context.Context, p *primary) error {
		return p.client.HSet(ctx, e.notes, "missed", missed).Err()
	})
}
