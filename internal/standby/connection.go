package standby

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"sync"
	"time"
)

const (
	// maxIdle is how many connections to a replica wait for their next request, and idleFor how long: its server
	// waits for longer.
	maxIdle = 256
	idleFor = time.Minute
)

// dial makes a connection.
type dial func(ctx context.Context, network, address string) (net.Conn, error)

func newConnections(dialTLS dial, repeatable func(*http.Request) bool) *connections {
	d := &net.Dialer{Timeout: time.Second, KeepAlive: 5 * time.Second}
	if dialTLS == nil {
		dialTLS = (&tls.Dialer{NetDialer: d}).DialContext
	}
	return &connections{dial: d.DialContext, dialTLS: dialTLS, repeatable: repeatable, idle: map[string][]*connection{}}
}

// connections are those to other replicas. Who makes a request writes it and reads the answer itself: http.Transport
// has two more goroutines take part in each, and a replica can pass on a sixth less.
type connections struct {
	dial, dialTLS dial
	repeatable    func(*http.Request) bool

	mu sync.Mutex
	// idle are by host; the one that was used last is at the end.
	idle map[string][]*connection
}

type connection struct {
	net.Conn

	r     *bufio.Reader
	w     *bufio.Writer
	since time.Time
}

// RoundTrip implements http.RoundTripper. What must not be done twice gets a connection of its own: one that waited
// may have ended.
func (cs *connections) RoundTrip(r *http.Request) (*http.Response, error) {
	var c *connection
	if cs.repeatable(r) {
		c = cs.take(r.URL.Host)
	}
	waited := c != nil
	if !waited {
		dial := cs.dial
		if r.URL.Scheme == "https" {
			dial = cs.dialTLS
		}
		conn, err := dial(r.Context(), "tcp", r.URL.Host)
		if err != nil {
			return nil, err
		}
		c = &connection{Conn: conn, r: bufio.NewReader(conn), w: bufio.NewWriter(conn)}
	}
	unwatch := context.AfterFunc(r.Context(), func() { _ = c.Close() })
	resp, err := c.exchange(r)
	if err != nil {
		unwatch()
		_ = c.Close()
		if waited { // so did the others, for the same replica
			cs.closeIdle(r.URL.Host)
		}
		return nil, err
	}
	resp.Body = &answer{ReadCloser: resp.Body, whole: resp.Body == http.NoBody, end: func(whole bool) {
		if unwatch() && whole && !resp.Close {
			cs.put(r.URL.Host, c)
		} else {
			_ = c.Close()
		}
	}}
	return resp, nil
}

func (c *connection) exchange(r *http.Request) (*http.Response, error) {
	// Who refuses a body may answer before it is written.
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

// take is the connection that was used last; nil for none.
func (cs *connections) take(host string) *connection {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	idle := cs.idle[host]
	if len(idle) == 0 {
		return nil
	}
	c := idle[len(idle)-1]
	cs.idle[host] = idle[:len(idle)-1]
	return c
}

// put keeps a connection for the next request, and ends those that waited for too long.
func (cs *connections) put(host string, c *connection) {
	c.since = time.Now()
	cs.mu.Lock()
	defer cs.mu.Unlock()
	cs.idle[host] = append(cs.idle[host], c)
	for idle := cs.idle[host]; len(idle) > maxIdle || c.since.Sub(idle[0].since) > idleFor; idle = cs.idle[host] {
		_ = idle[0].Close()
		cs.idle[host] = idle[1:]
	}
}

func (cs *connections) closeIdle(host string) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for _, c := range cs.idle[host] {
		_ = c.Close()
	}
	delete(cs.idle, host)
}

// CloseIdleConnections ends those that wait for a request.
func (cs *connections) CloseIdleConnections() {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	for _, idle := range cs.idle {
		for _, c := range idle {
			_ = c.Close()
		}
	}
	clear(cs.idle)
}

// answer gives its connection back once it was read to its end.
type answer struct {
	io.ReadCloser

	whole bool
	end   func(whole bool)
}

// Read implements io.Reader.
func (a *answer) Read(p []byte) (int, error) {
	n, err := a.ReadCloser.Read(p)
	a.whole = a.whole || errors.Is(err, io.EOF)
	return n, err
}

// Close implements io.Closer.
func (a *answer) Close() error {
	if a.end != nil {
		a.end(a.whole)
		a.end = nil
	}
	return nil
}
