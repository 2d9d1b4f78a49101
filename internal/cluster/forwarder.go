package cluster

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/ports"
)

// forwarder sends requests to the leader.
type forwarder struct {
	opts      Options
	buffers   sync.Pool
	transport http.RoundTripper
	// probes is the transport for asking other replicas whether they have a leader.
	probes         http.RoundTripper
	close          func()
	freezeDetector freezeDetector
	// waiting counts the requests that wait for a leader, up to maxWaiting.
	waiting    atomic.Int64
	maxWaiting int64
	// leader is nil while there is none. last is the most recent leader, which may still respond.
	leader, last atomic.Pointer[leader]
	// fallback is the last leader while the store is unavailable and that replica still leads.
	fallback atomic.Pointer[leader]
	// isolation is nil unless other replicas have a leader that this one cannot reach.
	isolation        atomic.Pointer[suspectedIsolation]
	changes          ports.Broadcast
	unreachableSince atomic.Pointer[time.Time]
	// failures counts the failed requests since the last log line.
	failures    atomic.Int64
	logFailures rate.Sometimes
	// refused is true if this replica has rejected a request at one of its limits, and has not told the leader yet.
	refused     atomic.Bool
	logRefusals rate.Sometimes

	stopping context.Context //nolint:containedctx // the replica's lifetime
	// Stop makes the replica not ready, and ends streams and long polls. Other requests continue.
	Stop context.CancelFunc
}

type leader struct {
	ports.Address

	signer   *signer
	replaced context.Context //nolint:containedctx // the leader's lifetime
	replace  context.CancelFunc
}

func newForwarder(o Options) *forwarder {
	s := &forwarder{opts: o, maxWaiting: 10_000}
	s.freezeDetector.began = time.Now()
	s.logFailures.Interval = 10 * time.Second
	s.logRefusals.Interval = 10 * time.Second
	// Status reports use the pool too, so that they discover dead connections before a caller's request does.
	mayReuse := func(r *http.Request) bool { return strings.HasPrefix(r.URL.Path, statusPath) || s.repeatable(r) }
	pool := &connPool{
		dialTLS: o.DialTLS, repeatable: mayReuse, idle: make(chan *connection, maxIdle),
		stopping: func() bool { return s.stopping.Err() != nil },
	}
	probes := &http.Transport{
		DialContext: (&net.Dialer{Timeout: probeTimeout}).DialContext, DialTLSContext: o.DialTLS,
		TLSHandshakeTimeout: probeTimeout, IdleConnTimeout: isolatedAfter,
	}
	s.transport = pool
	s.probes = probes
	s.close = func() {
		pool.shutdown()
		probes.CloseIdleConnections()
	}
	s.buffers.New = func() any { return new([32 << 10]byte) }
	s.stopping, s.Stop = context.WithCancel(context.Background())
	return s
}

// replacedLeaderGrace is how long a replaced leader may still respond to the requests that it had begun.
const replacedLeaderGrace = 250 * time.Millisecond

// setLeader changes the leader to which requests are forwarded. The zero address means none. Only one goroutine calls
// it.
func (s *forwarder) setLeader(address ports.Address) {
	l := s.last.Load()
	if address == (ports.Address{}) {
		l = nil
	} else if l == nil || l.Address != address {
		if l != nil {
			time.AfterFunc(replacedLeaderGrace, l.replace)
		}
		l = &leader{Address: address, signer: newSigner(address.Secret)}
		l.replaced, l.replace = context.WithCancel(context.Background()) //nolint:gosec // its successor calls it
		s.last.Store(l)
	}
	if s.leader.Swap(l) != l {
		s.changes.Notify()
	}
}

func (s *forwarder) setFallback(l *leader) {
	if s.fallback.Swap(l) != l {
		s.changes.Notify()
	}
}

// target returns the leader to forward to, or nil if requests must wait.
func (s *forwarder) target() (*leader, error) {
	if s.isolated() {
		return nil, errIsolated
	}
	return cmp.Or(s.leader.Load(), s.fallback.Load()), nil
}

// LeaderChanged returns a channel that is closed when the forwarding target changes.
func (s *forwarder) LeaderChanged() <-chan struct{} { return s.changes.Changed() }

// forward sends a request to the leader, and copies its response. httputil.ReverseProxy would be too slow for forwarded
// heartbeats.
func (s *forwarder) forward(w http.ResponseWriter, r *http.Request) {
	if isLongLived(r) {
		w = &flushingWriter{w, http.NewResponseController(w)}
	}
	resp, err := s.forwardTraced(s.outgoing(r))
	if err != nil {
		s.fail(w, r, err)
		return
	}
	defer resp.Body.Close()
	delete(resp.Header, "Connection")
	maps.Copy(w.Header(), resp.Header)
	w.WriteHeader(resp.StatusCode)
	if isStream(resp) {
		if !isLongLived(r) {
			w = &flushingWriter{w, http.NewResponseController(w)}
		}
		_, _ = w.Write(nil) // sends the headers
	}
	buffer, _ := s.buffers.Get().(*[32 << 10]byte)
	defer s.buffers.Put(buffer)
	if _, err := io.CopyBuffer(struct{ io.Writer }{w}, resp.Body, buffer[:]); err != nil {
		panic(http.ErrAbortHandler) // the caller must see that the response is incomplete
	}
}

// outgoing returns the request for the leader, without the hop-by-hop headers and with the original caller.
func (s *forwarder) outgoing(r *http.Request) *http.Request {
	out := r.WithContext(r.Context())
	out.URL = new(*r.URL)
	out.Header = maps.Clone(r.Header)
	out.RequestURI = ""
	out.Close = false
	for name := range strings.SplitSeq(strings.Join(r.Header["Connection"], ","), ",") {
		out.Header.Del(strings.TrimSpace(name))
	}
	for _, name := range []string{
		"Connection", "Keep-Alive", "Proxy-Connection", "Proxy-Authorization", "Te", "Trailer", "Transfer-Encoding",
		"Upgrade", "Expect", "Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Forwarded-Proto",
	} {
		delete(out.Header, name)
	}
	if !KeepsAlive(r) {
		delete(out.Header, headerKeepAlive)
	}
	https := r.TLS != nil || r.URL.Scheme == "https"
	out.Header[headerCaller] = []string{caller{r.RemoteAddr, https, s.opts.ReadOnly, time.Now()}.String()}
	out.Header["User-Agent"] = []string{r.UserAgent()} // otherwise net/http adds its default
	return out
}

func (s *forwarder) repeatable(r *http.Request) bool {
	return s.opts.Contract.Repeatable(r.Method, strings.TrimPrefix(r.URL.EscapedPath(), s.opts.BasePath))
}

// flushingWriter flushes each write at once, with its own deadline instead of the server's.
type flushingWriter struct {
	http.ResponseWriter
	control *http.ResponseController
}

func (s *flushingWriter) Write(p []byte) (int, error) {
	_ = s.control.SetWriteDeadline(time.Now().Add(10 * time.Second))
	n, err := s.ResponseWriter.Write(p)
	return n, errors.Join(err, s.control.Flush())
}
