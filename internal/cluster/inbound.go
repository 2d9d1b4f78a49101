package cluster

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync"
)

// A worker that dies between two held heartbeats has no request open. Only its idle connection shows the crash, and a
// standby must forward that too.

// headerKeepAlive is "true" if the caller keeps its connections open while it runs. Others, like curl in a loop, close
// them after each answer.
const headerKeepAlive = "Coordsvc-Keep-Alive"

// Inbounds tracks a server's incoming connections. The zero value is ready for use.
type Inbounds struct {
	// byConn maps a net.Conn to its *inbound.
	byConn sync.Map
}

// inbound is a caller's connection to this replica.
type inbound struct {
	mu sync.Mutex
	// closed can be true during a request: with HTTP/2, a handler can outlast its connection.
	closed  bool
	onClose func()
	// upstream is the idle connection to the leader that carried this caller's last answer.
	upstream *connection
}

type inboundKey struct{}

// Accepted is the server's ConnContext.
func (s *Inbounds) ConnContext(ctx context.Context, conn net.Conn) context.Context {
	in := new(inbound)
	s.byConn.Store(conn, in)
	return context.WithValue(ctx, inboundKey{}, in)
}

// Changed is the server's ConnState.
func (s *Inbounds) ConnState(conn net.Conn, state http.ConnState) {
	if state != http.StateClosed && state != http.StateHijacked {
		return
	}
	value, _ := s.byConn.LoadAndDelete(conn)
	if in, found := value.(*inbound); found {
		in.close()
	}
}

// OnCallerClose sets the function that runs when a request's connection closes, in place of an earlier one. It does
// nothing if that close would say nothing about the caller.
func OnCallerClose(r *http.Request, f func()) {
	in := inboundOf(r)
	if in == nil || !KeepsAlive(r) {
		return
	}
	in.mu.Lock()
	in.onClose = f
	closed := in.closed
	in.mu.Unlock()
	if closed {
		f()
	}
}

// KeepsAlive reports whether a request's connection lasts as long as its caller. A proxy closes its own at any time.
func KeepsAlive(r *http.Request) bool {
	for _, ofProxies := range []string{"X-Forwarded-For", "X-Forwarded-Proto", "X-Real-Ip", "Forwarded", "Via"} {
		if r.Header[ofProxies] != nil {
			return false
		}
	}
	return !r.Close && strings.EqualFold(r.Header.Get(headerKeepAlive), "true")
}

// inboundOf returns nil for a request that has no connection, like a status report.
func inboundOf(r *http.Request) *inbound {
	in, _ := r.Context().Value(inboundKey{}).(*inbound)
	return in
}

// swapUpstream ties a connection to this one, or none. It returns the connection that is no longer tied, if any.
func (in *inbound) swapUpstream(c *connection) (loose *connection) {
	if in == nil {
		return c
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.closed {
		return c
	}
	loose = in.upstream
	in.upstream = c
	return loose
}

func (in *inbound) close() {
	in.mu.Lock()
	in.closed = true
	onClose := in.onClose
	upstream := in.upstream
	in.upstream = nil
	in.mu.Unlock()
	if upstream != nil {
		upstream.closeWithCaller()
	}
	if onClose != nil {
		onClose()
	}
}
