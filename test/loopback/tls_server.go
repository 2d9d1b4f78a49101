package loopback

import (
	"net/http"
	"net/http/httptest"
	"testing"
)

// NewTLSServer starts an HTTPS server behind a Proxy, for tests of clients whose connections go silent.
func NewTLSServer(t *testing.T, http2 bool, handler http.HandlerFunc) (*httptest.Server, *Proxy) {
	t.Helper()
	server := httptest.NewUnstartedServer(handler)
	server.EnableHTTP2 = http2
	server.StartTLS()
	t.Cleanup(server.Close)
	return server, NewProxy(t, server.Listener.Addr().String())
}
