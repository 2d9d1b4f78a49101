package kv

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/transport/throttle"
)

// pageTimeout bounds one page of a load.
const pageTimeout = 30 * time.Second

// Connection holds one client of an engine, and replaces it after a failure. That handles unresponsive connections,
// nodes without a quorum, former primaries and rotated passwords alike.
type Connection[C io.Closer] struct {
	// IsBusy reports whether an error of the engine means "try again".
	IsBusy func(error) bool

	name    string
	timeout time.Duration
	connect func(ctx context.Context, attempt int) (C, error)

	client atomic.Pointer[C]
	// connecting is a lock that lets one caller connect at a time. It guards attempts.
	connecting chan struct{}
	attempts   int
}

// NewConnection returns a Connection that connects at its first call. connect receives the number of the attempt, so
// that it can try the nodes in turn.
func NewConnection[C io.Closer](name string, o *Options, connect func(context.Context, int) (C, error)) *Connection[C] {
	return &Connection[C]{
		// With a timeout of half a lease, a leader still has time to renew through another node.
		name: name, timeout: o.Lease / 2, connect: connect, connecting: make(chan struct{}, 1),
		IsBusy: func(error) bool { return false },
	}
}

// Do runs call with the current client, connecting first if needed. Its errors wrap ledger.ErrUnavailable, except for
// ledger.ErrTooLarge and ErrUnsafeServer.
func (l *Connection[C]) Do(ctx context.Context, call func(context.Context, C) error) error {
	return l.doWithTimeout(ctx, l.timeout, call)
}

// DoPage is like Do, with a longer timeout for reading one page of records.
func (l *Connection[C]) DoPage(ctx context.Context, call func(context.Context, C) error) error {
	return l.doWithTimeout(ctx, pageTimeout, call)
}

func (l *Connection[C]) doWithTimeout(
	caller context.Context,
	limit time.Duration,
	call func(context.Context, C) error,
) error {
	ctx, cancel := context.WithTimeoutCause(caller, limit, fmt.Errorf("no answer within %v", limit))
	defer cancel()
	client, err := l.current(ctx)
	if err == nil {
		err = throttle.Call(ctx, l.IsBusy, func() error { return call(ctx, *client) })
	}
	if err == nil || errors.Is(err, ledger.ErrTooLarge) || errors.Is(err, ErrUnsafeServer) {
		return err
	}
	if caller.Err() == nil {
		l.drop(client)
	}
	return fmt.Errorf("%w: %s: %w", ledger.ErrUnavailable, l.name, cmp.Or(context.Cause(ctx), err))
}

func (l *Connection[C]) current(ctx context.Context) (*C, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	select {
	case l.connecting <- struct{}{}:
		defer func() { <-l.connecting }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if client := l.client.Load(); client != nil {
		return client, nil
	}
	l.attempts++
	client, err := l.connect(ctx, l.attempts)
	if err != nil {
		return nil, err
	}
	l.client.Store(&client)
	return &client, nil
}

func (l *Connection[C]) drop(client *C) {
	if client != nil && l.client.CompareAndSwap(client, nil) {
		_ = (*client).Close() // nothing is left to do with a client that fails to close
	}
}

// Close closes the current client.
func (l *Connection[C]) Close() { l.drop(l.client.Load()) }
