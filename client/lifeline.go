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

// A lifeline that ends within briefLifeline was refused, as behind a proxy. The pause after it grows fourfold.
const briefLifeline, longestLifelinePause = 5 * time.Second, 10 * time.Minute

// lifeline is a connection that stays open and unused while the worker runs. If the process dies, its kernel closes the
// connection, and the service moves the work after a second. Only the goroutine of the heartbeats calls keep and close.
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

// keep opens the lifeline at the server that has answered last, unless it is open. A caller's own HTTP client may reach
// the service in any way, so it gets none.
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

// hold returns when the connection has ended. Once connected it has no timeout, which would look like a crash.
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
