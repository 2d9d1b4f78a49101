package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
	"github.com/coordsvc/coordsvc/internal/redial"
)

// maxAnswer bounds what is read of an answer: a peer's claims and assignments are a few KiB.
const maxAnswer = 8 << 20

const connectTimeout = 30 * time.Second

// RefusedError is an error response of the service.
type RefusedError struct {
	// Status is the HTTP status; Type one of the contract's urn:coordsvc:problem: names, where the answer has one.
	Status       int
	Type, Detail string
	// Holder names the conflicting peer or identity of a 409.
	Holder string
	// RetryAfter is what the service asked to wait; 0: nothing.
	RetryAfter time.Duration
}

func (r *RefusedError) Error() string {
	return fmt.Sprintf("coordsvc answered %d %s: %s", r.Status, r.Type, r.Detail)
}

// elsewhere: another replica, or the same one later, may carry it out.
func (r *RefusedError) elsewhere() bool {
	return r.Status >= 500 || r.Status == http.StatusTooManyRequests
}

// replicas are the servers of the list. Every call of a worker may be repeated safely, so a server that gave no answer
// is not asked what became of it: the next one is.
type replicas struct {
	names   []string
	servers []*rest.Client
	timeout time.Duration
	http    *http.Client
	// current is the server that answered last.
	current atomic.Int64
}

func newReplicas(o Options) (*replicas, error) {
	base := o.HTTPClient
	if base == nil {
		trust, err := authorities(o.CAFile)
		if err != nil {
			return nil, err
		}
		// With HTTP/2, giving up one request's connection would also break the held heartbeat.
		var http1 http.Protocols
		http1.SetHTTP1(true)
		base = &http.Client{Transport: &http.Transport{
			TLSClientConfig: trust, Proxy: http.ProxyFromEnvironment, MaxIdleConnsPerHost: 4,
			IdleConnTimeout: time.Minute, Protocols: &http1,
			// net/http goes on connecting after a request has timed out.
			DialContext: (&net.Dialer{Timeout: connectTimeout}).DialContext, TLSHandshakeTimeout: connectTimeout,
		}}
	}
	// A copy: the host's client is not changed. A redirect is refused, for it would carry the worker's word
	// to somebody else.
	own := *base
	own.Transport = redial.Transport{Next: base.Transport}
	own.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	r := &replicas{names: o.Servers, timeout: o.RequestTimeout, http: &own}
	for _, server := range o.Servers {
		c, err := rest.NewClient(server, rest.WithHTTPClient(&own),
			rest.WithRequestEditorFn(authorize(o.Token, o.TokenFile)))
		if err != nil {
			return nil, fmt.Errorf("client: %s: %w", server, err)
		}
		r.servers = append(r.servers, c)
	}
	return r, nil
}

// authorities is whom the worker trusts to vouch for servers; nil: whom the system does.
func authorities(file string) (*tls.Config, error) {
	if file == "" {
		return nil, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("client: Options.CAFile: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("client: Options.CAFile: %s holds no PEM certificate", file)
	}
	return &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}, nil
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
			value = string(bytes.TrimSpace(text))
		}
		if value != "" {
			req.Header.Set("Authorization", "Bearer "+value)
		}
		return nil
	}
}

// answering is the server that answered last.
func (r *replicas) answering() string { return r.names[r.current.Load()] }

type call func(ctx context.Context, at *rest.Client) (*http.Response, error)

// ask makes a call at the server that answered last, and at each other one of the list until one answers.
func ask[T any](ctx context.Context, r *replicas, do call) (*T, error) {
	return askWithin[T](ctx, r, r.timeout, do)
}

// askWithin is ask with another limit for each server.
func askWithin[T any](ctx context.Context, r *replicas, limit time.Duration, do call) (*T, error) {
	first := r.current.Load()
	var failed error
	for i := range int64(len(r.servers)) {
		at := (first + i) % int64(len(r.servers))
		answer, err := askOne[T](ctx, r.servers[at], limit, do)
		var refused *RefusedError
		if err == nil || errors.As(err, &refused) && !refused.elsewhere() {
			r.current.Store(at)
			return answer, err
		}
		failed = errors.Join(failed, fmt.Errorf("%s: %w", r.names[at], err))
		if ctx.Err() != nil {
			break
		}
	}
	return nil, failed
}

func askOne[T any](ctx context.Context, server *rest.Client, limit time.Duration, do call) (*T, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("no answer within %s", limit))
	defer cancel()
	resp, err := do(ctx, server)
	if err != nil {
		return nil, causeOf(ctx, err)
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	if err != nil {
		return nil, causeOf(ctx, err)
	}
	if resp.StatusCode >= 300 {
		return nil, refusal(resp, text)
	}
	answer := new(T)
	if len(text) == 0 {
		return answer, nil
	}
	if err := json.Unmarshal(text, answer); err != nil {
		return nil, fmt.Errorf("read the answer: %w", err)
	}
	return answer, nil
}

func causeOf(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil {
		return cause
	}
	return err
}

func refusal(resp *http.Response, text []byte) *RefusedError {
	refused := &RefusedError{Status: resp.StatusCode, Detail: http.StatusText(resp.StatusCode)}
	var problem rest.Problem
	if json.Unmarshal(text, &problem) == nil && problem.Type != "" {
		refused.Type = problem.Type
		refused.Detail = problem.Title
		if problem.Detail != nil {
			refused.Detail = *problem.Detail
		}
		if problem.Holder != nil {
			refused.Holder = *problem.Holder
		}
	}
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil && seconds > 0 {
		refused.RetryAfter = time.Duration(seconds) * time.Second
	}
	return refused
}

// retryAfter is how long the service asked to wait, 0 if it did not.
func retryAfter(err error) time.Duration {
	var refused *RefusedError
	if errors.As(err, &refused) {
		return refused.RetryAfter
	}
	return 0
}
