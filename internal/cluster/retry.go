package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
)

// maxBufferedBody is the number of bytes of a request body that are buffered for a retry.
const maxBufferedBody = 1 << 20

// These bound the delay between two attempts to reach the same leader. It grows by a quarter each time, because
// thousands of requests may be retrying.
const firstPause, longestPause = 20 * time.Millisecond, 250 * time.Millisecond

// ShouldTrace reports whether a request should get a span. A stream gets none. A long poll gets one only if its caller
// is tracing, because otherwise most traces would show nothing but idle workers waiting.
func ShouldTrace(r *http.Request) bool {
	waits := isLongLived(r) || strings.HasSuffix(r.URL.Path, "/v1/heartbeats/held")
	return !wantsStream(r) && (!waits || r.Header.Get("Traceparent") != "")
}

// forwardTraced forwards a request inside a span, which links the caller's span to the leader's.
func (s *forwarder) forwardTraced(r *http.Request) (*http.Response, error) {
	if s.opts.Tracer == nil || !ShouldTrace(r) {
		return s.retry(r)
	}
	ctx := propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header))
	ctx, span := s.opts.Tracer.Start(ctx, "pass on", trace.WithSpanKind(trace.SpanKindClient))
	defer span.End()
	propagation.TraceContext{}.Inject(ctx, propagation.HeaderCarrier(r.Header))
	resp, err := s.retry(r.WithContext(ctx))
	if err != nil {
		span.SetStatus(codes.Error, err.Error())
	}
	return resp, err
}

// retry sends a request to the leader, and retries it where that is safe.
func (s *forwarder) retry(r *http.Request) (*http.Response, error) {
	arrived := time.Now()
	kept, whole, err := bufferBody(r)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errBody, err)
	}
	pause := firstPause
	reason := errNoLeader              // for which no leader answers in time
	for ; ; r = r.Clone(r.Context()) { // clone, because the previous attempt may still be reading its request
		l, err := s.awaitLeader(r.Context(), arrived.Add(s.opts.Wait))
		switch {
		case errors.Is(err, errNoLeader):
			return nil, reason
		case err != nil:
			s.recordIfLocalLimit(err)
			return nil, err
		case s.freezeDetector.frozeSince(arrived):
			return nil, errPaused
		}
		resp, err := s.send(r, l, kept, whole)
		switch {
		case err == nil && resp.Header.Get(headerNotExecuted) == "":
			s.opts.OnForwarded(true)
			return resp, nil
		case err == nil:
			discard(resp)
		case errors.Is(err, errStopping) && wantsStream(r):
			return nil, err
		case errors.Is(err, errStopping):
			r = withoutWaiting(r)
			continue
		case isDialError(err):
			s.recordIfLocalLimit(err)
		default:
			reason = errLost
			if r.Context().Err() != nil || !s.repeatable(r) {
				return nil, fmt.Errorf("%w: %w", errLost, err)
			}
			// A long poll has waited long enough, so restart only its wait for a leader.
			if r.URL.Query().Has(paramSeen) {
				r = withoutWaiting(r)
				arrived = time.Now()
			}
		}
		if !whole {
			return nil, reason
		}
		if s.isReplacedWithin(r.Context(), l, min(pause, s.opts.Wait-time.Since(arrived))) {
			pause = firstPause
		} else {
			pause = min(pause+pause/4, longestPause)
		}
		if r.Context().Err() != nil || time.Since(arrived) >= s.opts.Wait {
			return nil, reason
		}
	}
}

// isReplacedWithin waits up to limit for another leader than l, and reports whether one came.
func (s *forwarder) isReplacedWithin(ctx context.Context, l *leader, limit time.Duration) bool {
	changed := s.LeaderChanged()
	if now, _ := s.target(); now != l {
		return true
	}
	select {
	case <-changed:
		return true
	case <-time.After(limit):
	case <-ctx.Done():
	}
	return false
}

// awaitLeader returns the leader as soon as there is one, or an error at the deadline.
func (s *forwarder) awaitLeader(ctx context.Context, until time.Time) (*leader, error) {
	if l, err := s.target(); l != nil || err != nil {
		return l, err
	}
	defer s.waiting.Add(-1)
	if s.waiting.Add(1) > s.maxWaiting {
		return nil, errTooMany
	}
	ctx, cancel := context.WithDeadline(ctx, until)
	defer cancel()
	for {
		changed := s.LeaderChanged()
		if l, err := s.target(); l != nil || err != nil {
			return l, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, errNoLeader
		}
	}
}

// send makes one attempt to forward a request to l. The attempt is cancelled shortly after another leader replaces l.
func (s *forwarder) send(r *http.Request, l *leader, kept []byte, whole bool) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	unwatch := context.AfterFunc(l.replaced, func() { cancel(errNoLeader) })
	if isLongLived(r) {
		replaced := unwatch
		ending := context.AfterFunc(s.stopping, func() { cancel(errStopping) })
		unwatch = func() bool { ending(); return replaced() }
	}
	resp, err := s.transport.RoundTrip(s.addressTo(r.WithContext(ctx), l, kept, whole))
	if err != nil {
		if errors.Is(context.Cause(ctx), errStopping) {
			err = errStopping
		}
		unwatch()
		cancel(nil)
		return nil, err
	}
	if !isStream(resp) {
		unwatch()
	}
	resp.Body = &streamBody{ReadCloser: resp.Body, ctx: ctx, end: func() { unwatch(); cancel(nil) }}
	return resp, nil
}

// addressTo addresses and signs r for the leader l, and sets its body. It modifies r and returns it.
func (s *forwarder) addressTo(r *http.Request, l *leader, kept []byte, whole bool) *http.Request {
	r.URL.Scheme, r.URL.Host, _ = strings.Cut(l.URL, "://")
	if s.stopping.Err() != nil { // this replica's exit must not look like the caller's crash
		delete(r.Header, headerKeepAlive)
	}
	r.Header.Set(headerProof, l.signer.proof(r.Method, r.URL.RequestURI(), r.Header.Get(headerCaller)))
	switch {
	case whole && len(kept) == 0:
		r.Body = http.NoBody
		r.ContentLength = 0
		r.TransferEncoding = nil
	case whole:
		r.Body = io.NopCloser(bytes.NewReader(kept))
		r.ContentLength = int64(len(kept))
		r.TransferEncoding = nil
	default:
		r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(kept), r.Body))
	}
	return r
}

// streamBody is the body of a streamed response. It returns EOF instead of an error if this replica ends the stream.
type streamBody struct {
	io.ReadCloser

	ctx context.Context //nolint:containedctx // of the answer that is being read
	end func()
}

// Read implements io.Reader.
func (b *streamBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && (errors.Is(context.Cause(b.ctx), errStopping) || errors.Is(context.Cause(b.ctx), errNoLeader)) {
		err = io.EOF
	}
	return n, err
}

// Close implements io.Closer.
func (b *streamBody) Close() error {
	defer b.end()
	return b.ReadCloser.Close()
}

// bufferBody reads up to maxBufferedBody bytes of a request's body. whole is true if that is all of it.
func bufferBody(r *http.Request) (kept []byte, whole bool, err error) {
	if r.Body == nil || r.Body == http.NoBody {
		return nil, true, nil
	}
	if r.ContentLength > 0 && r.ContentLength <= maxBufferedBody {
		kept = make([]byte, r.ContentLength)
		_, err = io.ReadFull(r.Body, kept)
		return kept, true, err
	}
	kept, err = io.ReadAll(io.LimitReader(r.Body, maxBufferedBody+1))
	return kept, len(kept) <= maxBufferedBody, err
}

// isDialError reports whether a request has failed before a connection was made.
func isDialError(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "dial"
}

func isStream(resp *http.Response) bool {
	return strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream")
}

// These query parameters make a request a long poll. paramWait is how long a read waits for a change, and a heartbeat
// with paramSeen waits until its response would differ.
const paramWait, paramSeen = "wait", "seen"

// isLongLived reports whether a request is a stream or a long poll.
func isLongLived(r *http.Request) bool {
	return wantsStream(r) || r.URL.RawQuery != "" && (r.URL.Query().Has(paramWait) || r.URL.Query().Has(paramSeen))
}

func wantsStream(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "text/event-stream")
}

// withoutWaiting turns a long poll into a request that returns at once.
func withoutWaiting(r *http.Request) *http.Request {
	query := r.URL.Query()
	query.Del(paramWait)
	query.Del(paramSeen)
	at := *r.URL
	at.RawQuery = query.Encode()
	out := r.WithContext(r.Context())
	out.URL = &at
	return out
}
