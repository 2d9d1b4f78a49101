// Package kv implements ledger.Store and elector.Lock on top of an Engine, which is a key-value server with a lock and
// atomic writes. The packages etcd, zookeeper and redis are such engines.
//
// The head is a record that describes the newest entry. A commit succeeds only if its writer holds the lock and the
// head is unchanged. So a late commit does nothing, and neither does one on an engine that has lost entries. A load
// writes a head of its own first.
//
// # Reasons
//
// After any failure, the package replaces the engine's client, because the client libraries keep using unresponsive
// nodes, former primaries and outdated addresses.
package kv

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

// ErrUnsafeServer means that the server is configured in a way that makes it unsafe as a store.
var ErrUnsafeServer = errors.New("this server cannot be the store")

// Options configures an engine and its Store. All are required.
type Options struct {
	endpoint.Access

	Cluster string
	// Lease is how long a silent leader keeps the lock, in whole seconds.
	Lease time.Duration
	// WrapDialer wraps the engine's dialer, so that the caller learns its own IP address.
	WrapDialer func(endpoint.Dialer) endpoint.Dialer
	Logger     *slog.Logger
}

// Engine is one cluster's part of a server. It is safe for concurrent use, but only the writer calls Commit and
// Records. An absent value is "".
type Engine interface {
	// ReadState returns the lock and the head, with a linearizable read.
	ReadState(ctx context.Context) (Snapshot, error)
	// Take acquires the lock if it is free. See elector.Lock.
	Take(ctx context.Context, holder string) (session string, taken bool, err error)
	// Renew extends the lock by one lease, counted from the call. It also replaces the holder, unless that is "".
	Renew(ctx context.Context, session, holder string) (held bool, err error)
	// Free unlocks, if the session holds the lock.
	Free(ctx context.Context, session string) error
	// Commit applies c atomically, and reports whether its conditions were met. It also returns true if c was applied
	// before.
	Commit(ctx context.Context, c Commit) (done bool, err error)
	// Records returns all records. It may read them in pages, because nothing writes meanwhile.
	Records(ctx context.Context) (map[string][]byte, error)
	// SetMissed stores the value of Snapshot.Missed. It needs no lock.
	SetMissed(ctx context.Context, missed string) error
	Close()
}

// Snapshot is an engine's state apart from the records: the lock and the head.
type Snapshot struct {
	// Session and Renewal are as in elector.LockState.
	Session, Renewal     string
	Holder, Head, Missed string
	// Caution describes a dangerous setting of the server, or is "".
	Caution string
	// Forgets is true if an ordinary restart of the server loses confirmed changes. Caution then says what to change.
	Forgets bool
	// Fill is the server's used space. It may be some seconds old.
	Fill model.Fill
}

// Commit is an atomic write that succeeds only if Session holds the lock and the stored head equals After.
type Commit struct {
	Session, After, Head string
	// Writes has the new values by key. A nil value deletes its key.
	Writes map[string][]byte
}
