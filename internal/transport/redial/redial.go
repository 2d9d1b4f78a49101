// Package redial makes an HTTP client give up connections that have gone silent, as after the loss of a node or of a
// NAT entry. The kernel notices that only after about 15 minutes.
//
// Without it, an HTTP/2 client cancels one stream and sends the next request on the same connection. An HTTP/1.1 client
// closes that connection, but then tries each idle one in turn.
package redial

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync/atomic"
)

// Transport sends requests through another one. If a request times out before its answer begins, Transport closes its
// connection and all idle ones. That also ends other requests on the same HTTP/2 connection.
type Transport struct {
	// Next is http.DefaultTransport if it is nil.
	Next http.RoundTripper
}

func (t Transport) next() http.RoundTripper {
	if t.Next == nil {
		return http.DefaultTransport
	}
	return t.Next
}

// RoundTrip implements http.RoundTripper.
func (t Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	var used atomic.Pointer[net.Conn]
	ctx := httptrace.WithClientTrace(r.Context(), &httptrace.ClientTrace{
		GotConn: func(info httptrace.GotConnInfo) { used.Store(&info.Conn) },
	})
	resp, err := t.next().RoundTrip(r.WithContext(ctx))
	if conn := used.Load(); err != nil && conn != nil && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		abort(*conn)
		t.CloseIdleConnections()
	}
	return resp, err
}

// abort closes a connection without TLS's closing message, which can block for 5 s on a dead connection.
func abort(conn net.Conn) {
	if secured, is := conn.(*tls.Conn); is {
		conn = secured.NetConn()
	}
	_ = conn.Close() // HTTP/1.1 has closed it already
}

// CloseIdleConnections closes the idle connections of the underlying transport. http.Client.CloseIdleConnections calls
// it.
func (t Transport) CloseIdleConnections() {
	if pool, is := t.next().(interface{ CloseIdleConnections() }); is {
		pool.CloseIdleConnections()
	}
}
