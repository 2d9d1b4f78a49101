package app

import (
	"context"
	"errors"
	"math"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"

	"github.com/coordsvc/coordsvc/internal/cluster"
)

// The service keeps its connections below its limit of open files, so that the store and the probes always get one. At
// the limit, a new connection replaces the one that has waited longest for a request. If none has waited, the new one
// is "surplus": it may send a health probe, and any other request gets 503. Lifelines are accepted only well below the
// limit.
const (
	// reservedFiles plus a sixteenth of the open-file limit are kept free for the store, the bus, webhooks and surplus
	// connections.
	reservedFiles = 64
	maxSurplus    = 16
	// idleAfter is how long a connection may wait for a request before a new one can replace it.
	idleAfter = time.Second
	// lifelinesUpTo is the percentage of the limit above which a new lifeline is closed at once. Its worker then backs
	// off. At the limit itself, each lifeline would replace another, and that one's worker would try again.
	lifelinesUpTo = 75
	// surplusBodyWait is how long a surplus connection may take to send its request's body.
	surplusBodyWait = 100 * time.Millisecond
	// acceptEvery is the delay between accepted connections while memory is nearly exhausted. A burst then waits in the
	// kernel's backlog.
	acceptEvery = time.Millisecond
)

// connectionLimit returns how many client connections the open-file limit allows. It reads the limit on each call,
// because prlimit can change it. A standby gets half, because each forwarded request needs a second connection.
func connectionLimit(forwards bool) int {
	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err != nil {
		return math.MaxInt32
	}
	all := int(min(files.Cur, math.MaxInt32))
	limit := all - all/16 - reservedFiles
	if forwards {
		limit /= 2
	}
	return max(limit, 1)
}

// connLimiter limits the number of connections of one HTTP server.
type connLimiter struct {
	basePath    string
	limit       func() int
	outOfMemory func() bool
	// exempt reports whether a surplus connection may ask for a path. Such requests need no further connection.
	exempt func(path string) bool
	// refused is called when a connection is rejected, because its caller may be a worker.
	refused func()

	open    connTracker
	callers cluster.Inbounds
}

type surplusKey struct{}

// limitConnections installs the limiter in a server, and returns the listener that the server must use.
func limitConnections(server *http.Server, listener net.Listener, a *connLimiter) net.Listener {
	server.ConnContext = a.accepted
	server.ConnState = a.changed
	server.Handler = a.refuseSurplus(server.Handler)
	return &watchedListener{listener, a.outOfFiles}
}

// accepted makes room for a new connection, or marks it as surplus.
func (a *connLimiter) accepted(ctx context.Context, c net.Conn) context.Context {
	if a.outOfMemory() { // do not count this as a rejection, which would pause crash detection
		a.open.closeIdle(a.open.len(), idleAfter)
		<-time.After(acceptEvery)
	}
	limit := a.limit()
	a.open.closeIdle(limit, idleAfter)
	open := a.open.add(c)
	if open > limit+maxSurplus {
		a.open.closeIdle(open, 0)
		a.refused()
	}
	return context.WithValue(a.callers.ConnContext(ctx, c), surplusKey{}, open > limit)
}

func (a *connLimiter) changed(c net.Conn, state http.ConnState) {
	if state == http.StateHijacked && 100*a.open.len() > lifelinesUpTo*a.limit() {
		_ = c.Close() // the goroutine that watches it notices, and ends
	}
	a.open.changed(c, state)
	a.callers.ConnState(c, state)
}

// outOfFiles is called when Accept fails for lack of file descriptors, for example after the limit was lowered.
func (a *connLimiter) outOfFiles() {
	a.refused()
	a.open.closeIdle(a.limit(), idleAfter)
}

func (a *connLimiter) refuseSurplus(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if surplus, _ := r.Context().Value(surplusKey{}).(bool); !surplus {
			next.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Connection", "close")
		// net/http reads the rest of a body after the response, so a slow body would keep the probes out.
		if r.ContentLength != 0 {
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(surplusBodyWait))
		}
		if a.exempt(r.URL.Path) {
			next.ServeHTTP(w, r)
			return
		}
		// A rejected lifeline does not count, because its worker's heartbeats still arrive.
		if !strings.HasSuffix(r.URL.Path, cluster.LifelinePath) {
			a.refused()
		}
		const detail = "Nothing was done: this replica has as many connections as its limit of open files allows."
		cluster.UnavailableResponse{Detail: detail, BasePath: a.basePath}.ServeHTTP(w, r)
	})
}

// watchedListener reports when Accept fails because the process has run out of file descriptors.
type watchedListener struct {
	net.Listener

	outOfFiles func()
}

// Accept implements net.Listener.
func (l *watchedListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) {
		l.outOfFiles()
	}
	return c, err
}
