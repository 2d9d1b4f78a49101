package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cenkalti/backoff/v7"

	"github.com/coordsvc/coordsvc/internal/transport/certs"
)

// maxResponse limits the size of a response. The largest one lists a workload's 10,000 names.
const maxResponse = 16 << 20

// connection sends a command's requests to any of the replicas.
type connection struct {
	flags   *clientFlags
	http    *http.Client
	token   string
	servers []string
	// mayHaveChanged is true after a failed attempt at a change that a replica may have received.
	mayHaveChanged bool
}

// request is one call. Without accept, it asks for JSON.
type request struct {
	method, path, accept string
	// body is sent as JSON, unless it is nil.
	body any
	// checkWith marks a request that is not idempotent, and is retried only if it cannot have arrived. Its value is the
	// command with which the user can check the outcome.
	checkWith string
	// idleTimeout is how long the response's body may stall. The default is one replica's share of --timeout.
	idleTimeout time.Duration
}

func (f *clientFlags) connect() (*connection, error) {
	c := &connection{flags: f}
	var err error
	if c.servers, err = f.servers(); err != nil {
		return nil, err
	}
	if c.token, err = tokenOf(f.streams, f.tokenFile); err != nil {
		return nil, err
	}
	transport, err := f.transport()
	c.http = &http.Client{Transport: warningPrinter{transport, f}}
	return c, err
}

func (c *connection) close() { c.http.CloseIdleConnections() }

// fetch sends a request until a replica responds or --timeout ends, and returns the response's body.
func (c *connection) fetch(ctx context.Context, r request) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, c.flags.timeout, fmt.Errorf("no answer within %s", c.flags.timeout))
	defer cancel()
	var response []byte
	err := c.retry(ctx, r, func(body io.Reader) (err error) {
		if response, err = io.ReadAll(io.LimitReader(body, maxResponse)); err != nil {
			return fmt.Errorf("read the answer: %w", err)
		}
		return nil
	})
	return response, err
}

// retry tries the replicas in turn, for as long as a retry can help. read gets the body of a successful response.
func (c *connection) retry(ctx context.Context, r request, read func(io.Reader) error) error {
	waits := &backoff.ExponentialBackOff{
		InitialInterval: 200 * time.Millisecond, RandomizationFactor: 0.5, Multiplier: 2, MaxInterval: 2 * time.Second,
	}
	_, err := backoff.Retry(
		ctx,
		func() (struct{}, error) { return struct{}{}, c.tryReplicas(ctx, r, read) },
		backoff.WithBackOff(waits),
		backoff.WithMaxTries(uint(max(c.flags.retries, 0))+1),
		backoff.WithMaxElapsedTime(0),
	)
	if ended := backoff.AsRetryError(err); ended != nil {
		err = ended.Cause
		if errors.Is(err, backoff.ErrPermanent) || errors.Is(err, backoff.ErrExhausted) {
			err = ended.LastErr
		}
	}
	if _, refused := errors.AsType[*apiError](err); err != nil && !refused && c.mayHaveChanged {
		err = fmt.Errorf("%w; the request was sent, and may still take effect", err)
	}
	return classify(c.servers, err)
}

// tryReplicas tries each replica once, beginning with the one that responded last.
func (c *connection) tryReplicas(ctx context.Context, r request, read func(io.Reader) error) (err error) {
	for range c.servers {
		err = c.attempt(ctx, c.servers[c.flags.current%len(c.servers)], r, read)
		if err == nil || errors.Is(err, backoff.ErrPermanent) {
			return err
		}
		refused, is := errors.AsType[*apiError](err)
		switch {
		case !mayHaveArrived(err):
		case r.checkWith != "" && is && refused.kind != "": // the service's own answer says whether it did anything
			return backoff.Permanent(refused)
		case r.checkWith != "":
			return backoff.Permanent(fmt.Errorf("%w; see `coordsvc %s`: %w", errUnknownOutcome, r.checkWith, err))
		case r.method != http.MethodGet:
			c.mayHaveChanged = true
		}
		c.flags.current++
		if ctx.Err() != nil {
			break
		}
	}
	return err
}

var errUnknownOutcome = errors.New("the request may or may not have been carried out")

func mayHaveArrived(err error) bool {
	if refused, is := errors.AsType[*apiError](err); is {
		return refused.status != http.StatusTooManyRequests
	}
	failed, is := errors.AsType[*net.OpError](err)
	return !is || failed.Op != "dial"
}

// idleTimeoutReader reads a response's body, and fires its timer if a read takes too long.
type idleTimeoutReader struct {
	io.Reader

	timer   *time.Timer
	silence time.Duration
}

func (b idleTimeoutReader) Read(p []byte) (int, error) {
	b.timer.Reset(b.silence)
	defer b.timer.Stop() // a slow reader of the output is no fault of the replica
	return b.Reader.Read(p)
}

func (c *connection) attempt(ctx context.Context, server string, r request, read func(io.Reader) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	share := c.flags.timeout / time.Duration(len(c.servers)) // a hanging replica must leave time for the others
	timer := time.AfterFunc(share, func() { cancel(errSilent) })
	defer timer.Stop()
	resp, err := c.send(ctx, server, r)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body := idleTimeoutReader{resp.Body, timer, cmp.Or(r.idleTimeout, share)}
	if resp.StatusCode < http.StatusMultipleChoices {
		return read(body)
	}
	text, _ := io.ReadAll(io.LimitReader(body, maxResponse)) // the status says enough
	refused := readAPIError(resp.StatusCode, text)
	if !refused.retryable() {
		return backoff.Permanent(refused)
	}
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil && seconds > 0 {
		deadline, limited := ctx.Deadline()
		tooLong := limited && time.Until(deadline).Seconds() < float64(seconds)
		// Otherwise the user would see a timeout instead of the rate limit.
		if tooLong && refused.status == http.StatusTooManyRequests {
			return backoff.Permanent(refused)
		}
		return backoff.RetryAfter(time.Duration(seconds)*time.Second, refused)
	}
	return refused
}

// warningPrinter prints the warnings of successful responses, also for the requests of the Go package.
type warningPrinter struct {
	certs.Transport

	flags *clientFlags
}

func (p warningPrinter) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := p.Transport.RoundTrip(r)
	if err == nil && response.StatusCode < http.StatusMultipleChoices {
		p.flags.printWarnings(response.Header)
	}
	return response, err
}

// printWarnings prints each of the service's warnings once, although a command may repeat its request.
func (f *clientFlags) printWarnings(response http.Header) {
	for _, warning := range response.Values("Warning") {
		text, err := strconv.Unquote(strings.TrimPrefix(warning, "299 - "))
		if err == nil && !slices.Contains(f.warned, text) {
			f.warned = append(f.warned, text)
			f.streams.warnf("%s", printable(text))
		}
	}
}

var errSilent = errors.New("no answer in time; see --timeout")

func (c *connection) send(ctx context.Context, server string, r request) (*http.Response, error) {
	var payload bytes.Buffer
	if r.body != nil {
		if err := json.NewEncoder(&payload).Encode(r.body); err != nil {
			return nil, backoff.Permanent(usageError("write the request: %w", err))
		}
	}
	req, err := http.NewRequestWithContext(ctx, r.method, server+r.path, &payload)
	if err != nil {
		return nil, backoff.Permanent(err)
	}
	req.Header.Set("User-Agent", "coordsvc-command") // the audit shows it
	req.Header.Set("Accept", cmp.Or(r.accept, "application/json"))
	token, err := c.bearer(ctx)
	if err != nil {
		return nil, err
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	if r.body != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	return c.http.Do(req)
}
