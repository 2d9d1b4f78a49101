package cluster

import (
	"context"
	"net"
	"net/http"
	"strings"
	"sync"
)

// A worker that crashes between two long-polling heartbeats has no open request. Only the close of its idle connection
// shows the crash, so a standby must pass that close on to the leader.

// headerKeepAlive is "true" if the caller keeps its connections open while it runs. Other callers, like curl in a loop,
// close them after each response.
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
	// upstream is the idle connection to the leader that carried this caller's last response.
	upstream *connection
}

type inboundKey struct{}

// ConnContext registers a new connection. Use it as http.Server.ConnContext.
func (s *Inbounds) ConnContext(ctx context.Context, conn net.Conn) context.Context {
	in := new(inbound)
	s.byConn.Store(conn, in)
	return context.WithValue(ctx, inboundKey{}, in)
}

// ConnState notices that a connection has closed. Use it as http.Server.ConnState.
func (s *Inbounds) ConnState(conn net.Conn, state http.ConnState) {
	if state != http.StateClosed && state != http.StateHijacked {
		return
	}
	value, _ := s.byConn.LoadAndDelete(conn)
	if in, found := value.(*inbound); found {
		in.close()
	}
}

// OnCallerClose sets the function that is called when the request's connection closes, replacing any earlier one. It
// does nothing unless KeepsAlive(r).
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

// KeepsAlive reports whether the request's connection stays open as long as its caller runs, so that a close means that
// the caller has exited. That is not true behind a proxy.
func KeepsAlive(r *http.Request) bool {
	for _, ofProxies := range []string{"X-Forwarded-For", "X-Forwarded-Proto", "X-Real-Ip", "Forwarded", "Via"} {
		if r.Header[ofProxies] != nil {
			return false
		}
	}
	return !r.Close && strings.EqualFold(r.Header.Get(headerKeepAlive), "true")
}

// inboundOf returns the connection on which a request arrived. It returns nil for a request made by this replica, like
// a status report.
func inboundOf(r *http.Request) *inbound {
	in, _ := r.Context().Value(inboundKey{}).(*inbound)
	return in
}

// swapUpstream ties a connection to the leader to this caller's connection, and returns the one that was tied before.
// Either may be nil.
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
