package cluster

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
)

const (
	// maxIdle limits the idle connections to a replica. idleFor is how long they are kept, which is less than the
	// server's idle timeout.
	maxIdle = 256
	idleFor = time.Minute
	// responseTimeout ends a request on a dead connection if its caller has no timeout. A working leader always
	// responds earlier, because a long poll lasts at most a minute.
	responseTimeout = 70 * time.Second
)

// connPool is the http.RoundTripper for requests to the leader. The requesting goroutine does its own I/O, because
// http.Transport would add two goroutines to each request, which is too slow for forwarded heartbeats.
type connPool struct {
	dialTLS    func(ctx context.Context, network, address string) (net.Conn, error)
	repeatable func(*http.Request) bool
	stopping   func() bool
	idle       chan *connection
	// tiedAt is when a connection to the leader was last tied to a caller's connection, in Unix nanoseconds. See
	// putBack.
	tiedAt atomic.Int64
	// generation counts the calls of closeIdle, which cannot reach the connections that are tied to callers.
	generation atomic.Uint64
}

type connection struct {
	net.Conn

	pool *connPool
	r    *bufio.Reader
	w    *bufio.Writer
	host string
	// idleSince is zero for a connection that has not been used yet.
	idleSince time.Time
	// generation is the pool's generation at the time when the connection became idle.
	generation uint64
}

// RoundTrip implements http.RoundTripper.
func (cs *connPool) RoundTrip(r *http.Request) (*http.Response, error) {
	c, err := cs.connect(r)
	if err != nil {
		return nil, err
	}
	unwatch := context.AfterFunc(r.Context(), func() { _ = c.Close() })
	resp, err := c.exchange(r)
	if err != nil {
		unwatch()
		_ = c.Close()
		if !c.idleSince.IsZero() { // the other idle connections are probably closed too
			cs.closeIdle()
		}
		return nil, err
	}
	resp.Body = &pooledBody{ReadCloser: resp.Body, whole: resp.Body == http.NoBody, end: func(whole bool) {
		if unwatch() && whole && !resp.Close {
			cs.putBack(c, r)
		} else {
			_ = c.Close()
		}
	}}
	return resp, nil
}

func (c *connection) exchange(r *http.Request) (*http.Response, error) {
	_ = c.SetDeadline(time.Now().Add(responseTimeout)) // fails only if the connection is closed
	defer func() { _ = c.SetDeadline(time.Time{}) }()
	// A write error is reported only if no response arrives, because the leader may reject a request before reading its
	// body.
	written := errors.Join(r.Write(c.w), c.w.Flush())
	for {
		resp, err := http.ReadResponse(c.r, r)
		switch {
		case err != nil:
			return nil, errors.Join(written, err)
		case resp.StatusCode >= http.StatusOK:
			resp.Close = resp.Close || written != nil
			return resp, nil
		}
	}
}

// connect returns a connection for a request. A request that cannot be retried gets a new one, because an idle one may
// have been closed.
func (cs *connPool) connect(r *http.Request) (*connection, error) {
	c := inboundOf(r).swapUpstream(nil) // a caller must not occupy two connections to the leader
	if !cs.repeatable(r) {
		cs.put(c)
		return cs.dial(r)
	}
	if c == nil {
		c = cs.take()
	}
	for ; c != nil; c = cs.take() {
		if c.host == r.URL.Host && time.Since(c.idleSince) < idleFor && c.generation == cs.generation.Load() {
			return c, nil
		}
		_ = c.Close()
	}
	return cs.dial(r)
}

func (cs *connPool) dial(r *http.Request) (*connection, error) {
	dialer := &net.Dialer{Timeout: time.Second, KeepAlive: 5 * time.Second}
	dial := dialer.DialContext
	if r.URL.Scheme == "https" {
		dial = cs.dialTLS
		if dial == nil {
			dial = (&tls.Dialer{NetDialer: dialer}).DialContext
		}
	}
	conn, err := dial(r.Context(), "tcp", r.URL.Host)
	return &connection{Conn: conn, pool: cs, r: bufio.NewReader(conn), w: bufio.NewWriter(conn), host: r.URL.Host}, err
}

func (cs *connPool) take() (c *connection) {
	select {
	case c = <-cs.idle:
	default:
	}
	return c
}

// putBack returns a connection to the pool. If the caller uses keep-alive, the connection is instead tied to the
// caller's own, so that the leader sees it close when the caller crashes.
func (cs *connPool) putBack(c *connection, answered *http.Request) {
	c.idleSince = time.Now()
	c.generation = cs.generation.Load()
	if KeepsAlive(answered) {
		cs.tiedAt.Store(c.idleSince.UnixNano())
		c = inboundOf(answered).swapUpstream(c)
	}
	cs.put(c)
}

// closeWithCaller closes a tied connection after the caller's has closed. If this replica is stopping, it closes the
// connection in a way that the leader does not mistake for the caller's crash.
func (c *connection) closeWithCaller() {
	if c.pool.stopping() {
		time.AfterFunc(coordinator.CloseWindow, func() { _ = c.Close() })
		return
	}
	_ = c.Close()
}

// shutdown waits until the process can exit without the leader mistaking the closed connections for crashes of workers.
func (cs *connPool) shutdown() {
	<-time.After(time.Until(time.Unix(0, cs.tiedAt.Load()).Add(coordinator.CloseWindow)))
	cs.closeIdle()
}

func (cs *connPool) put(c *connection) {
	if c == nil {
		return
	}
	select {
	case cs.idle <- c:
	default:
		_ = c.Close()
	}
}

func (cs *connPool) closeIdle() {
	cs.generation.Add(1)
	for c := cs.take(); c != nil; c = cs.take() {
		_ = c.Close()
	}
}

// discard reads a response to its end, so that its connection can be reused.
func discard(resp *http.Response) {
	_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, maxBufferedBody))
	_ = resp.Body.Close()
}

// pooledBody is a response's body, which returns its connection to the pool once it is read to its end.
type pooledBody struct {
	io.ReadCloser

	whole bool
	end   func(whole bool)
}

// Read implements io.Reader.
func (a *pooledBody) Read(p []byte) (int, error) {
	n, err := a.ReadCloser.Read(p)
	a.whole = a.whole || errors.Is(err, io.EOF)
	return n, err
}

// Close implements io.Closer.
func (a *pooledBody) Close() error {
	if a.end != nil {
		a.end(a.whole)
		a.end = nil
	}
	return nil
}
