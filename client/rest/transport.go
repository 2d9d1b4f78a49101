package rest

import (
	"net/http"
	"sync"
	"time"
)

// defaultClient makes the requests unless WithHTTPClient names another one.
func defaultClient() *http.Client {
	if _, standard := http.DefaultTransport.(*http.Transport); !standard { // the program has replaced it on purpose
		return &http.Client{}
	}
	return &http.Client{Transport: pinging()}
}

// pinging is http.DefaultTransport with HTTP/2 pings. Without them, every request would time out on a connection that
// has gone silent, until the kernel gives up.
var pinging = sync.OnceValue(func() http.RoundTripper { //nolint:gochecknoglobals // all clients share one pool
	standard, _ := http.DefaultTransport.(*http.Transport)
	transport := standard.Clone()
	transport.HTTP2 = &http.HTTP2Config{SendPingTimeout: 3 * time.Second, PingTimeout: 2 * time.Second}
	return transport
})
