package standby

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"strings"
	"time"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"
)

// maxKept is how much of a body is kept to send it again.
const maxKept = 1 << 20

// outgoing is the request as it came, but for what only this replica may say.
func (s *Standby) outgoing(r *http.Request) *http.Request {
	header := maps.Clone(r.Header)
	for _, named := range r.Header["Connection"] {
		for name := range strings.SplitSeq(named, ",") {
			header.Del(strings.TrimSpace(name))
		}
	}
	for _, name := range []string{
		"Connection", "Keep-Alive", "Proxy-Connection", "Proxy-Authorization", "Te", "Trailer", "Transfer-Encoding",
		"Upgrade", "Expect", headerProof, headerNotBegun, "Forwarded", "X-Forwarded-For", "X-Forwarded-Host",
		"X-Forwarded-Proto",
	} {
		delete(header, name)
	}
	header[headerCaller] = []string{caller{
		address: r.RemoteAddr, https: r.TLS != nil || r.URL.Scheme == "https", readOnly: s.opts.ReadOnly,
		receivedAt: time.Now(),
	}.String()}
	if header["User-Agent"] == nil {
		header["User-Agent"] = []string{""} // else one is made up
	}
	at := *r.URL
	out := r.WithContext(r.Context())
	out.URL, out.Header, out.RequestURI, out.Close = &at, header, "", false
	return out
}

// ServeHTTP implements http.Handler: it sends the request to the leader, and again where that is safe, and passes
// the answer back.
func (s *Standby) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if lasts(r) {
		w = &lasting{w, http.NewResponseController(w)}
	}
	resp, err := s.passTraced(s.outgoing(r))
	if err != nil {
		s.fail(w, r, err)
		return
	}
	defer resp.Body.Close()
	s.opts.PassedOn(true)
	header := w.Header()
	maps.Copy(header, resp.Header)
	delete(header, "Connection")
	w.WriteHeader(resp.StatusCode)
	if resp.ContentLength < 0 {
		w = &flushing{w, http.NewResponseController(w)}
	}
	buffer := s.buffers.Get().(*[]byte) //nolint:forcetypeassert // it holds nothing else
	defer s.buffers.Put(buffer)
	if _, err := io.CopyBuffer(struct{ io.Writer }{w}, resp.Body, *buffer); err != nil {
		panic(http.ErrAbortHandler) // the caller must not take it for all
	}
}

// flushing sends each part of an answer as it comes.
type flushing struct {
	http.ResponseWriter
	control *http.ResponseController
}

// Write implements io.Writer.
func (f *flushing) Write(p []byte) (int, error) {
	n, err := f.ResponseWriter.Write(p)
	if err == nil {
		err = f.control.Flush()
	}
	return n, err
}

func (s *Standby) pass(r *http.Request) (*http.Response, error) {
	arrived := time.Now()
	kept, whole, err := keep(r)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errBody, err)
	}
	reason := errNobodyLeads           // for which no leader answers in time
	for ; ; r = r.Clone(r.Context()) { // the last attempt may still read what it was given
		l, err := s.await(r.Context(), arrived.Add(s.opts.Wait))
		switch {
		case errors.Is(err, errNobodyLeads):
			return nil, reason
		case err != nil:
			return nil, err
		case s.pauses.since(arrived):
			return nil, errStoodStill
		}
		resp, err := s.send(r, l, kept, whole)
		switch {
		case err == nil && resp.Header.Get(headerNotBegun) == "":
			return resp, nil
		case err == nil:
			_ = resp.Body.Close()
		case errors.Is(err, errEnding) && wantsStream(r):
			return nil, err
		case errors.Is(err, errEnding):
			r = withoutWaiting(r)
			continue
		case notBegun(err):
		default:
			if reason = errLost; r.Context().Err() != nil || !s.opts.Repeatable(r) {
				return nil, fmt.Errorf("%w: %w", errLost, err)
			}
		}
		if !whole {
			return nil, reason
		}
		select {
		case <-time.After(lookEvery):
		case <-r.Context().Done():
			return nil, reason
		}
		if time.Since(arrived) >= s.opts.Wait {
			return nil, reason
		}
	}
}

// await waits until somebody leads, or an instant.
func (s *Standby) await(ctx context.Context, until time.Time) (*leader, error) {
	look := func() (*leader, <-chan struct{}) {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.leader, s.changed
	}
	l, changed := look()
	if l != nil {
		return l, nil
	}
	defer s.waiting.Add(-1)
	if s.waiting.Add(1) > int64(s.opts.MaxWaiting) {
		return nil, errTooMany
	}
	timeout := time.NewTimer(time.Until(until))
	defer timeout.Stop()
	for l == nil {
		select {
		case <-changed:
			l, changed = look()
		case <-timeout.C:
			return nil, errNobodyLeads
		case <-ctx.Done():
			return nil, errNobodyLeads
		}
	}
	return l, nil
}

// errEnding: this replica stops, and does not wait for a change any more.
var errEnding = errors.New("this replica stops")

// send makes one attempt at one leader. It is given up when that one is replaced.
func (s *Standby) send(r *http.Request, l *leader, kept []byte, whole bool) (*http.Response, error) {
	ctx, cancel := context.WithCancelCause(r.Context())
	unfollow := context.AfterFunc(l.replaced, func() { cancel(errNobodyLeads) })
	if lasts(r) {
		replaced, ending := unfollow, context.AfterFunc(s.ending, func() { cancel(errEnding) })
		unfollow = func() bool { ending(); return replaced() }
	}
	resp, err := s.transport.RoundTrip(s.addressed(r.WithContext(ctx), l, kept, whole))
	if err != nil {
		if errors.Is(context.Cause(ctx), errEnding) {
			err = errEnding
		}
		unfollow()
		cancel(nil)
		return nil, err
	}
	if !isStream(resp) {
		unfollow()
	}
	resp.Body = &body{ReadCloser: resp.Body, ctx: ctx, end: func() { unfollow(); cancel(nil) }}
	return resp, nil
}

// addressed is the request to one leader, signed for it.
func (s *Standby) addressed(r *http.Request, l *leader, kept []byte, whole bool) *http.Request {
	r.URL.Scheme, r.URL.Host, _ = strings.Cut(l.URL, "://")
	r.Header.Set(headerProof, l.signer.proof(r.Method, r.URL.RequestURI(), r.Header.Get(headerCaller)))
	switch {
	case whole && len(kept) == 0:
		r.Body, r.ContentLength, r.TransferEncoding = http.NoBody, 0, nil
	case whole:
		r.Body, r.ContentLength, r.TransferEncoding = io.NopCloser(bytes.NewReader(kept)), int64(len(kept)), nil
	default:
		r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(kept), r.Body))
	}
	return r
}

// body ends in order where this replica ends a stream.
type body struct {
	io.ReadCloser

	ctx context.Context //nolint:containedctx // of the answer that is being read
	end func()
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if err != nil && (errors.Is(context.Cause(b.ctx), errEnding) || errors.Is(context.Cause(b.ctx), errNobodyLeads)) {
		err = io.EOF
	}
	return n, err
}

// Close implements io.Closer.
func (b *body) Close() error {
	defer b.end()
	return b.ReadCloser.Close()
}

// keep reads the body as far as it is kept; whole when that is all of it.
func keep(r *http.Request) (kept []byte, whole bool, err error) {
	if r.Body == nil || r.Body == http.NoBody {
		return nil, true, nil
	}
	if r.ContentLength > 0 && r.ContentLength <= maxKept {
		kept = make([]byte, r.ContentLength)
		_, err = io.ReadFull(r.Body, kept)
		return kept, true, err
	}
	kept, err = io.ReadAll(io.LimitReader(r.Body, maxKept+1))
	return kept, len(kept) <= maxKept, err
}

// notBegun: no connection was made.
func notBegun(err error) bool {
	var op *net.OpError
	return errors.As(err, &op) && op.Op == "dial"
}

func isStream(resp *http.Response) bool {
	return strings.HasPrefix(resp.Header.Get("Content-Type"), "text/event-stream")
}

// paramWait is how long a read waits for a change.
const paramWait = "wait"

// lasts: the answer may take as long as the caller wants.
func lasts(r *http.Request) bool {
	return wantsStream(r) || r.URL.RawQuery != "" && r.URL.Query().Has(paramWait)
}

func wantsStream(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "text/event-stream")
}

// withoutWaiting asks for what there is.
func withoutWaiting(r *http.Request) *http.Request {
	query := r.URL.Query()
	query.Del(paramWait)
	at := *r.URL
	at.RawQuery = query.Encode()
	out := r.WithContext(r.Context())
	out.URL = &at
	return out
}

// passTraced passes a request on in a span between the caller's and the leader's.
func (s *Standby) passTraced(r *http.Request) (*http.Response, error) {
	if s.opts.Tracer == nil || lasts(r) {
		return s.pass(r)
	}
	ctx := propagation.TraceContext{}.Extract(r.Context(), propagation.HeaderCarrier(r.Header))
	ctx, span := s.opts.Tracer.Start(ctx, "pass on", trace.WithSpanKind(trace.SpanKindClient))
	defer span.End()
	propagation.TraceContext{}.Inject(ctx, propagation.HeaderCarrier(r.Header))
	resp, err := s.pass(r.WithContext(ctx))
	if err != nil {
		span.SetStatus(codes.Error, err.Error())
	}
	return resp, err
}
