package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// A lifeline that closes within briefLifeline was probably refused, as behind a proxy. The pause before the next
// attempt then grows fourfold, up to longestLifelinePause.
const briefLifeline, longestLifelinePause = 5 * time.Second, 10 * time.Minute

// lifeline is a connection that stays open and unused while the worker runs. If the process dies, its kernel closes the
// connection, and the service moves the work after a second. Only the goroutine of the heartbeats calls ensureOpen and
// close.
type lifeline struct {
	w *Worker
	// id is the worker's id at the last attempt, and cancel ends that attempt.
	id      string
	cancel  context.CancelFunc
	attempt sync.WaitGroup
	// busy is true during an attempt and the pause after it.
	busy  atomic.Bool
	pause time.Duration
}

// ensureOpen opens the lifeline to the server that responded last, unless it is open. It does nothing if the caller has
// supplied an HTTP client, which may reach the service by any route.
func (l *lifeline) ensureOpen(ctx context.Context) {
	if l.w.opts.HTTPClient != nil || l.busy.Load() && l.id == l.w.InstanceID() {
		return
	}
	l.close()
	ctx, l.cancel = context.WithCancel(ctx)
	l.id = l.w.InstanceID()
	l.busy.Store(true)
	l.attempt.Go(func() {
		defer l.busy.Store(false)
		began := time.Now()
		err := l.hold(ctx)
		l.w.opts.Logger.Debug("lifeline ended", "instance_id", l.id, "error", err)
		if time.Since(began) > briefLifeline {
			l.pause = 0
			return
		}
		l.pause = min(max(4*l.pause, briefLifeline), longestLifelinePause)
		select {
		case <-time.After(l.pause):
		case <-ctx.Done():
		}
	})
}

func (l *lifeline) close() {
	if l.cancel != nil {
		l.cancel()
	}
	l.attempt.Wait()
}

// hold opens the connection, and returns when it has closed. It sets no timeout after connecting, because closing the
// connection would look like a crash.
func (l *lifeline) hold(ctx context.Context) error {
	target, err := url.Parse(l.w.replicas.currentServer())
	if err != nil {
		return err
	}
	if proxy, err := http.ProxyFromEnvironment(&http.Request{URL: target}); proxy != nil || err != nil {
		return err
	}
	dialer := &net.Dialer{Timeout: connectTimeout}
	dial := dialer.DialContext
	if target.Scheme == "https" {
		dial = (&tls.Dialer{NetDialer: dialer, Config: l.w.replicas.roots.WithRoots(l.w.replicas.trust)}).DialContext
	}
	conn, err := dial(ctx, "tcp", net.JoinHostPort(target.Hostname(), cmp.Or(target.Port(), target.Scheme)))
	if err != nil {
		return err
	}
	defer conn.Close() //nolint:errcheck // nothing is left to send
	unwatch := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer unwatch()
	if err := l.send(ctx, conn, target); err != nil {
		return err
	}
	// Read the response, or the kernel would close with a reset, which the service ignores.
	_, err = io.Copy(io.Discard, conn)
	return err
}

func (l *lifeline) send(ctx context.Context, conn net.Conn, server *url.URL) error {
	local, _ := conn.LocalAddr().(*net.TCPAddr)
	request, err := rest.NewOpenLifelineRequest(server.JoinPath("/").String(), rest.LifelineRequest{
		Group: &l.w.opts.Group, InstanceID: l.id, Incarnation: l.w.opts.Incarnation,
		LocalIP: local.IP.String(), LocalPort: local.Port,
	})
	if err != nil {
		return err
	}
	if err := authorize(l.w.opts.Token, l.w.opts.TokenFile)(ctx, request); err != nil {
		return err
	}
	request.Close = true
	return request.Write(conn)
}
