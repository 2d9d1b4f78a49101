package cluster

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/coordinator"
)

// forwarder sends requests to the leader.
type forwarder struct {
	opts      Options
	proxy     httputil.ReverseProxy
	transport http.RoundTripper
	close     func()
	pauses    pauses
	// waiting counts the requests that wait for a leader, up to maxWaiting.
	waiting    atomic.Int64
	maxWaiting int64
	// leader is nil while there is none. last is the newest that there was: it may still answer.
	leader, last     atomic.Pointer[leader]
	changes          coordinator.Broadcast
	unreachableSince atomic.Pointer[time.Time]
	// failures counts requests since the last log line. Without a leader, every request fails.
	failures    atomic.Int64
	logFailures rate.Sometimes

	stopping context.Context //nolint:containedctx // the replica's lifetime
	// Stop ends readiness, streams and long polls. Other requests go on.
	Stop context.CancelFunc
}

type leader struct {
	coordinator.Address

	signer   *signer
	replaced context.Context //nolint:containedctx // the leader's lifetime
	replace  context.CancelFunc
}

func newForwarder(o Options) *forwarder {
	s := &forwarder{opts: o, maxWaiting: 10_000}
	s.pauses.began, s.logFailures.Interval = time.Now(), 10*time.Second
	pool := &connections{dialTLS: o.DialTLS, repeatable: s.repeatable, idle: make(chan *connection, maxIdle)}
	s.transport, s.close = pool, pool.closeIdle
	s.proxy = httputil.ReverseProxy{
		Rewrite: s.rewrite, Transport: s, ErrorHandler: s.fail, BufferPool: &buffers{},
		ErrorLog: slog.NewLogLogger(o.Logger.Handler(), slog.LevelDebug),
	}
	s.stopping, s.Stop = context.WithCancel(context.Background())
	return s
}

// overlap is how long a replaced leader may still answer the requests that it had begun.
const overlap = 250 * time.Millisecond

// setLeader takes the zero address for no leader. Only one goroutine calls it.
func (s *forwarder) setLeader(address coordinator.Address) {
	l := s.last.Load()
	if address == (coordinator.Address{}) {
		l = nil
	} else if l == nil || l.Address != address {
		if l != nil {
			time.AfterFunc(overlap, l.replace)
		}
		l = &leader{Address: address, signer: newSigner(address.Secret)}
		l.replaced, l.replace = context.WithCancel(context.Background()) //nolint:gosec // its successor calls it
		s.last.Store(l)
	}
	if s.leader.Swap(l) != l {
		s.changes.Notify()
	}
}

// LeaderChanged returns a channel that is closed when requests next go to another leader, or to none.
func (s *forwarder) LeaderChanged() <-chan struct{} { return s.changes.Changed() }

func (s *forwarder) forward(w http.ResponseWriter, r *http.Request) {
	if isLongLived(r) {
		w = &slidingDeadline{w, http.NewResponseController(w)}
	}
	s.proxy.ServeHTTP(w, r)
}

func (s *forwarder) rewrite(r *httputil.ProxyRequest) {
	r.Out.URL.RawQuery = r.In.URL.RawQuery // the proxy drops malformed parameters, but the leader must refuse them
	for _, name := range []string{"Connection", "Upgrade", "Expect"} {
		delete(r.Out.Header, name)
	}
	r.Out.Header.Set(headerCaller, caller{
		address: r.In.RemoteAddr, https: r.In.TLS != nil || r.In.URL.Scheme == "https", readOnly: s.opts.ReadOnly,
		receivedAt: time.Now(),
	}.String())
}

func (s *forwarder) repeatable(r *http.Request) bool {
	return s.opts.Contract.Repeatable(r.Method, strings.TrimPrefix(r.URL.EscapedPath(), s.opts.BasePath))
}

type buffers struct{ pool sync.Pool }

func (b *buffers) Put(buffer []byte) { b.pool.Put(&buffer) }

func (b *buffers) Get() []byte {
	if buffer, ok := b.pool.Get().(*[]byte); ok {
		return *buffer
	}
	return make([]byte, 32<<10)
}

// slidingDeadline is an answer that may take longer than the server allows others: each write has a time of its own.
type slidingDeadline struct {
	http.ResponseWriter
	control *http.ResponseController
}

// writeLimit cuts off a client that does not read.
const writeLimit = 10 * time.Second

func (l *slidingDeadline) extend() { _ = l.control.SetWriteDeadline(time.Now().Add(writeLimit)) }

// Write implements http.ResponseWriter.
func (l *slidingDeadline) Write(p []byte) (int, error) {
	l.extend()
	return l.ResponseWriter.Write(p)
}

// FlushError is what http.ResponseController calls.
func (l *slidingDeadline) FlushError() error {
	l.extend()
	return l.control.Flush()
}
