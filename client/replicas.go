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
	"github.com/coordsvc/coordsvc/internal/model/plaintext"
	"github.com/coordsvc/coordsvc/internal/transport/certs"
	"github.com/coordsvc/coordsvc/internal/transport/redial"
)

// maxResponse limits the size of a response that is read. A usual one has a few KiB.
const maxResponse = 8 << 20

const connectTimeout = 30 * time.Second

// replicas sends requests to the configured servers, with failover. All of a worker's requests are idempotent, so one
// that got no response is simply repeated at the next server.
type replicas struct {
	names, routes []string
	servers       []*rest.Client
	timeout       time.Duration
	http          *http.Client
	// trust is the TLS configuration, or nil if the caller has supplied an HTTP client.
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
		// Use HTTP/1.1, because with HTTP/2, closing a timed-out request's connection would also break the long-polling
		// heartbeat.
		var http1 http.Protocols
		http1.SetHTTP1(true)
		base = &http.Client{Transport: &http.Transport{
			TLSClientConfig: trust.Clone(), Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: 4,
			IdleConnTimeout: time.Minute, Protocols: &http1,
			// net/http keeps connecting after a request has timed out, so the dialer needs its own timeout.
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
			text = plaintext.Decode(text)
			value = string(bytes.TrimSpace(text))
		}
		if value != "" {
			req.Header.Set("Authorization", "Bearer "+value)
		}
		return nil
	}
}

// currentServer returns the URL of the server that responded last.
func (r *replicas) currentServer() string { return r.names[r.current.Load()] }

// skipCurrent makes the next call begin at the next server, because the current one has not answered in time.
func (r *replicas) skipCurrent() { r.current.Store((r.current.Load() + 1) % int64(len(r.servers))) }

type (
	call func(ctx context.Context, at *rest.Client) (*http.Response, error)
	// longPollCall sends a request, and asks the server to delay its response if waits is true.
	longPollCall func(ctx context.Context, at *rest.Client, waits bool) (*http.Response, error)
)

// request sends a request to the server that responded last, and fails over to the others until one responds.
func request[T any](ctx context.Context, r *replicas, do call) (*T, error) {
	return requestWithTimeout[T](ctx, r, r.timeout, do)
}

// requestWithTimeout is like request, with the given timeout for each server.
func requestWithTimeout[T any](ctx context.Context, r *replicas, limit time.Duration, do call) (*T, error) {
	return requestWithFailover[T](ctx, r, requestTimeouts{limit: limit},
		func(ctx context.Context, at *rest.Client, _ bool) (*http.Response, error) { return do(ctx, at) })
}

// longPoll is like request, for a long poll. Only the first server is asked to delay its response.
func longPoll[T any](ctx context.Context, r *replicas, hold time.Duration, do longPollCall) (*T, error) {
	return requestWithFailover[T](ctx, r, requestTimeouts{limit: r.timeout, hold: hold}, do)
}

// requestTimeouts has the timeouts of a request.
type requestTimeouts struct {
	// limit is the timeout for each server. The first server gets hold on top of it, for a long poll.
	limit, hold time.Duration
	// until is the time after which no further server is tried, or zero for no limit.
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

// longPollTwoServers sends a long poll to two servers, and returns the first response. So a server that begins to hang
// delays nothing.
func longPollTwoServers[T any](ctx context.Context, r *replicas, hold time.Duration, do call) (*T, error) {
	response, err := race[T](ctx, r, raceRules{servers: 2, limit: r.timeout + hold}, do)
	if isOutage(err) && ctx.Err() == nil {
		r.skipCurrent() // otherwise a third server would never be tried
	}
	return response, err
}

// headStart is how long a server has to respond to requestAll before the next one is asked too.
const headStart = 250 * time.Millisecond

// requestAll is like request, but a server that hangs delays the next one only briefly.
func requestAll[T any](ctx context.Context, r *replicas, do call) (*T, error) {
	return race[T](ctx, r, raceRules{servers: len(r.servers), limit: r.timeout, headStart: headStart}, do)
}

// anyIsAlive reports whether any server is a running replica, which need not have a leader.
func (r *replicas) anyIsAlive(ctx context.Context) bool {
	_, err := race[rest.Liveness](ctx, r, raceRules{servers: len(r.servers), limit: min(r.timeout, time.Second)},
		func(ctx context.Context, at *rest.Client) (*http.Response, error) { return at.GetLivez(ctx) })
	return err == nil
}

// raceRules says how many servers a request goes to, and how long each has to respond. The next server is asked after
// headStart, or as soon as one has failed.
type raceRules struct {
	servers          int
	limit, headStart time.Duration
}

// race sends a request to several servers, and returns the first response. The other requests end by themselves,
// because cancelling one would close its connection.
func race[T any](ctx context.Context, r *replicas, rules raceRules, do call) (*T, error) {
	type result struct {
		at       int64
		response *T
		err      error
	}
	first := r.current.Load()
	count := int64(min(len(r.servers), rules.servers))
	results := make(chan result, count)
	var failed error
	for asked, ended := int64(0), int64(0); ended < count; {
		var askNext <-chan time.Time
		if asked < count {
			at := (first + asked) % int64(len(r.servers))
			go func() {
				response, err := requestOne[T](ctx, r.servers[at], rules.limit, do)
				results <- result{at, response, err}
			}()
			asked++
			askNext = time.After(rules.headStart)
		}
		if asked < count && rules.headStart == 0 {
			continue
		}
		select {
		case <-askNext:
		case got := <-results:
			if !isOutage(got.err) {
				r.current.Store(got.at)
				return got.response, got.err
			}
			failed = errors.Join(failed, r.outageAt(got.at, got.err))
			ended++
		}
	}
	return nil, failed
}

// isOutage reports whether a request has failed for any other reason than a rejection by the service.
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

// describeRoute returns a server's URL for error messages, together with the proxy that the environment sets for it.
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
