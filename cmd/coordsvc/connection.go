package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/cenkalti/backoff/v5"
)

// maxAnswer bounds what is read of an answer: the largest lists a workload's 10,000 names.
const maxAnswer = 16 << 20

// connection sends a command's requests to any of the replicas.
type connection struct {
	flags   *clientFlags
	http    *http.Client
	token   string
	servers []string
}

// request is one call. Without accept, it asks for JSON.
type request struct {
	method, path, accept string
	payload              []byte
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
	c.http = &http.Client{Transport: transport}
	return c, err
}

func (c *connection) close() { c.http.CloseIdleConnections() }

// fetch sends a request until a replica answers or --timeout ends, and returns the answer's body.
func (c *connection) fetch(ctx context.Context, r request) ([]byte, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, c.flags.timeout, fmt.Errorf("no answer within %s", c.flags.timeout))
	defer cancel()
	var answer []byte
	err := c.retry(ctx, r, func(body io.Reader) (err error) {
		if answer, err = io.ReadAll(io.LimitReader(body, maxAnswer)); err != nil {
			return fmt.Errorf("read the answer: %w", err)
		}
		return nil
	})
	return answer, err
}

// retry tries the replicas in turn, and again while that can help. read gets the body of a successful answer.
func (c *connection) retry(ctx context.Context, r request, read func(io.Reader) error) error {
	waits := &backoff.ExponentialBackOff{
		InitialInterval: 200 * time.Millisecond, RandomizationFactor: 0.5, Multiplier: 2, MaxInterval: 2 * time.Second,
	}
	_, err := backoff.Retry(
		ctx,
		func() (struct{}, error) { return struct{}{}, c.inTurn(ctx, r, read) },
		backoff.WithBackOff(
			waits,
		),
		backoff.WithMaxTries(uint(max(c.flags.retries, 0))+1),
		backoff.WithMaxElapsedTime(0),
	)
	return classify(c.servers, err)
}

// inTurn begins with the replica that answered last.
func (c *connection) inTurn(ctx context.Context, r request, read func(io.Reader) error) (err error) {
	for range c.servers {
		err = c.attempt(ctx, c.servers[c.flags.current%len(c.servers)], r, read)
		if _, final := errors.AsType[*backoff.PermanentError](err); err == nil || final || ctx.Err() != nil {
			break
		}
		c.flags.current++
	}
	return err
}

func (c *connection) attempt(ctx context.Context, server string, r request, read func(io.Reader) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	share := c.flags.timeout / time.Duration(len(c.servers)) // a hanging replica must leave time for the others
	patience := time.AfterFunc(
		share,
		func() { cancel(fmt.Errorf("no answer within %s", share.Round(time.Millisecond))) },
	)
	resp, err := c.send(ctx, server, r)
	patience.Stop()
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode < http.StatusMultipleChoices {
		return read(resp.Body)
	}
	text, _ := io.ReadAll(io.LimitReader(resp.Body, maxAnswer)) // the status says enough
	refused := readRefusal(resp.StatusCode, text)
	if !refused.again() {
		return backoff.Permanent(refused)
	}
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil && seconds > 0 {
		return errors.Join(refused, backoff.RetryAfter(seconds))
	}
	return refused
}

func (c *connection) send(ctx context.Context, server string, r request) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, r.method, server+r.path, bytes.NewReader(r.payload))
	if err != nil {
		return nil, backoff.Permanent(err)
	}
	req.Header.Set("Accept", orDefault(r.accept, "application/json"))
	if c.token != "" {
		req.Header.Set("Authorization", "Bearer "+c.token)
	}
	if r.payload != nil {
		req.Header.Set("Content-Type", "application/json")
	}
	return c.http.Do(req)
}
