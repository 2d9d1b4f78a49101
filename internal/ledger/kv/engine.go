// Package kv makes a ledger.Store and an elector.Lock of an engine that has a lock and atomic writes. The packages
// etcd, zookeeper and redis are such engines.
//
// The head names the newest entry. A commit needs the lock, and the head that its writer saw last. So a late commit
// does nothing, and neither does one on an engine that has lost entries. A load writes a head of its own first.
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

// ErrUnfit means that a setting of the engine forbids its use.
var ErrUnsafeServer = errors.New("this server cannot be the store")

// Options configures an engine and its Store. All are required.
type Options struct {
	endpoint.Access

	Cluster string
	// Lease is how long a silent leader keeps the lock, in whole seconds.
	Lease time.Duration
	// Noting wraps the engine's dialer, so that the caller learns its own IP address.
	WrapDialer func(endpoint.Dialer) endpoint.Dialer
	Logger     *slog.Logger
}

// Engine is one cluster's part of a server. It is safe for concurrent use, but only the writer calls Commit and
// Records. An absent value is "".
type Engine interface {
	// Look is a linearizable read.
	ReadState(ctx context.Context) (Snapshot, error)
	// Take is as in elector.Lock.
	Take(ctx context.Context, holder string) (session string, taken bool, err error)
	// Hold renews the lock for one lease, counted from the call. It also replaces the holder, unless that is "".
	Renew(ctx context.Context, session, holder string) (held bool, err error)
	// Free unlocks, if the session holds the lock.
	Free(ctx context.Context, session string) error
	// Commit also returns true if the head is c.Head already.
	Commit(ctx context.Context, c Commit) (done bool, err error)
	// Records may read in pages, because nothing writes meanwhile.
	Records(ctx context.Context) (map[string][]byte, error)
	// NoteMissed sets Snapshot.Missed. It needs no lock.
	SetMissed(ctx context.Context, missed string) error
	Close()
}

// Snapshot is an engine's state apart from the records: the lock and the head.
type Snapshot struct {
	// Session and Renewal are as in elector.LockState.
	Session, Renewal     string
	Holder, Head, Missed string
	// Caution says which setting of the engine endangers the store.
	Caution string
	// Fill may be some seconds old.
	Fill model.Fill
}

// Commit is one atomic write, if Session holds the lock and the head is After.
type Commit struct {
	Session, After, Head string
	// Writes are as in ledger.Entry.
	Writes map[string][]byte
}
