package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/transport/certs"
	"github.com/coordsvc/coordsvc/internal/transport/redial"
)

// maxResponse bounds what is read of a response: a peer's claims and assignments are a few KiB.
const maxResponse = 8 << 20

const connectTimeout = 30 * time.Second

// replicas are the servers of the list. Every request of a worker is idempotent, so a server that gave no response
// is not asked what became of it: the next one is.
type replicas struct {
	names, routes []string
	servers       []*rest.Client
	timeout       time.Duration
	http          *http.Client
	// trust is nil with a caller's own HTTP client.
	trust *tls.Config
	roots *certs.Authorities
	// current is the server that answered last.
	current atomic.Int64
}

func newReplicas(o Options) (*replicas, error) {
	base := o.HTTPClient
	var trust *tls.Config
	roots, err := certs.OpenAuthorities(o.CAFile)
	if err != nil {
		return nil, fmt.Errorf("client: Options.CAFile: %w", err)
	}
	if base == nil {
		// In an outage, each attempt needs a new connection. A resumed session spares the server a signature.
		trust = &tls.Config{MinVersion: tls.VersionTLS12, ClientSessionCache: tls.NewLRUClientSessionCache(0)}
		// With HTTP/2, giving up one request's connection would also break the held heartbeat.
		var http1 http.Protocols
		http1.SetHTTP1(true)
		base = &http.Client{Transport: &http.Transport{
			TLSClientConfig: trust.Clone(), Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: 4,
			IdleConnTimeout: time.Minute, Protocols: &http1,
			// net/http goes on connecting after a request has timed out.
			DialContext: (&net.Dialer{Timeout: connectTimeout}).DialContext, TLSHandshakeTimeout: connectTimeout,
		}}
	}
	// Copy the client, so that the caller's stays unchanged. Refuse redirects, because they would send the worker's
	// messages to another server.
	own := *base
	if standard, is := base.Transport.(*http.Transport); is {
		own.Transport = roots.Transport(standard)
	}
	own.Transport = redial.Transport{Next: own.Transport}
	own.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	r := &replicas{names: o.Servers, timeout: o.RequestTimeout, http: &own, trust: trust, roots: roots}
	for _, server := range o.Servers {
		c, err := rest.NewClient(server, rest.WithHTTPClient(&own),
			rest.WithRequestEditorFn(authorize(o.Token, o.TokenFile)))
		if err != nil {
			return nil, fmt.Errorf("client: %s: %w", server, err)
		}
		r.servers = append(r.servers, c)
		r.routes = append(r.routes, describeRoute(server, base))
	}
	return r, nil
}

// authorize adds the bearer token to a request.
func authorize(token, file string) rest.RequestEditorFn {
	return func(_ context.Context, req *http.Request) error {
		value := token
		if file != "" {
			text, err := os.ReadFile(file)
			if err != nil {
				return fmt.Errorf("read the token: %w", err)
			}
			text = bytes.TrimPrefix(text, []byte("\ufeff")) // some editors on Windows write a byte order mark
			value = string(bytes.TrimSpace(text))
		}
		if value != "" {
			req.Header.Set("Authorization", "Bearer "+value)
		}
		return nil
	}
}

// answering is the server that answered last.
func (r *replicas) currentServer() string { return r.names[r.current.Load()] }

// passOver makes the next call begin at the next server, because the current one has not answered in time.
func (r *replicas) skipCurrent() { r.current.Store((r.current.Load() + 1) % int64(len(r.servers))) }

type (
	call func(ctx context.Context, at *rest.Client) (*http.Response, error)
	// waitingCall asks the server to delay its response if waits is true.
	longPollCall func(ctx context.Context, at *rest.Client, waits bool) (*http.Response, error)
)

// ask sends a request to the server that responded last, and fails over to the others until one responds.
func request[T any](ctx context.Context, r *replicas, do call) (*T, error) {
	return requestWithTimeout[T](ctx, r, r.timeout, do)
}

// askWithin is ask with another limit for each server.
func requestWithTimeout[T any](ctx context.Context, r *replicas, limit time.Duration, do call) (*T, error) {
	return requestWithFailover[T](ctx, r, requestTimeouts{limit: limit},
		func(ctx context.Context, at *rest.Client, _ bool) (*http.Response, error) { return do(ctx, at) })
}

// askAndWait is ask for a long poll. Only the first server is asked to wait.
func longPoll[T any](ctx context.Context, r *replicas, hold time.Duration, do longPollCall) (*T, error) {
	return requestWithFailover[T](ctx, r, requestTimeouts{limit: r.timeout, hold: hold}, do)
}

// patience has the timeouts of a request.
type requestTimeouts struct {
	// limit is for each server. The first has hold in addition.
	limit, hold time.Duration
	// until is when the call stops going on to the next server; zero for never.
	until time.Time
}

func requestWithFailover[T any](ctx context.Context, r *replicas, p requestTimeouts, do longPollCall) (*T, error) {
	hold := p.hold
	first := r.current.Load()
	var failed error
	for i := range int64(len(r.servers)) {
		at := (first + i) % int64(len(r.servers))
		response, err := requestOne[T](ctx, r.servers[at], p.limit+hold,
			func(ctx context.Context, at *rest.Client) (*http.Response, error) { return do(ctx, at, hold > 0) })
		if !isOutage(err) {
			r.current.Store(at)
			return response, err
		}
		failed = errors.Join(failed, r.outageAt(at, err))
		late := !p.until.IsZero() && time.Now().After(p.until)
		if ctx.Err() != nil || late {
			break
		}
		hold = 0
	}
	return nil, failed
}

// waitAtTwo sends a long poll to two servers, and returns the first response. So a server that begins to hang delays
// nothing. The other request ends by itself, because cancelling it would close its connection.
func longPollTwoServers[T any](ctx context.Context, r *replicas, hold time.Duration, do call) (*T, error) {
	type result struct {
		at       int64
		response *T
		err      error
	}
	first := r.current.Load()
	count := min(int64(len(r.servers)), 2)
	results := make(chan result, count)
	for i := range count {
		go func() {
			at := (first + i) % int64(len(r.servers))
			response, err := requestOne[T](ctx, r.servers[at], r.timeout+hold, do)
			results <- result{at, response, err}
		}()
	}
	var failed error
	for range count {
		got := <-results
		if !isOutage(got.err) {
			r.current.Store(got.at)
			return got.response, got.err
		}
		failed = errors.Join(failed, r.outageAt(got.at, got.err))
	}
	if ctx.Err() == nil {
		r.skipCurrent() // otherwise a third server would never be tried
	}
	return nil, failed
}

// isOutage reports whether a call has failed, other than by the service's own refusal.
func isOutage(err error) bool { return err != nil && refusalOf(err) == nil }

// outageAt returns the error of a server that gave no usable response. It closes the idle connections after an error
// page, because the server's name may lead to another address by now.
func (r *replicas) outageAt(at int64, err error) error {
	if _, answered := errors.AsType[*RefusedError](err); answered {
		r.http.CloseIdleConnections()
	}
	return fmt.Errorf("%s: %w", r.routes[at], err)
}

func requestOne[T any](ctx context.Context, server *rest.Client, limit time.Duration, do call) (*T, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("no answer within %s", limit))
	defer cancel()
	resp, err := do(ctx, server)
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse))
	if err != nil {
		return nil, cmp.Or(context.Cause(ctx), err)
	}
	return readResponse[T](resp, text)
}

// route names a server for errors, with the proxy that the environment sets for it.
func describeRoute(server string, through *http.Client) string {
	transport, standard := through.Transport.(*http.Transport)
	target, err := url.Parse(server)
	if !standard || transport.Proxy == nil || err != nil {
		return server
	}
	if proxy, _ := transport.Proxy(&http.Request{URL: target}); proxy != nil {
		return server + " through the proxy " + proxy.Host
	}
	return server
}
