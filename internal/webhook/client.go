package webhook

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	excerptBytes = 1024
	// Up to drainBytes of a response are read, so that its connection can be reused. bodyTimeout limits the time for
	// that, so that a slow body cannot hold up other deliveries.
	drainBytes         = 64 << 10
	bodyTimeout        = time.Second
	maxErrorBytes      = 512
	maxResponseHeaders = 64 << 10
)

// errInterrupted cancels the running attempts at a stop or at the end of the leader's term. They do not count as
// attempts.
var errInterrupted = errors.New("attempt cut off")

// client sends the HTTP requests.
type client struct {
	ofAdmin, ofTeams *http.Client

	timeout   time.Duration
	limit     time.Duration
	userAgent string
	now       func() time.Time
	tracer    trace.Tracer
}

// attemptOutcome is the result of one HTTP request, as it affects the delivery and its webhook.
type attemptOutcome struct {
	outcome string
	success bool
	// gone is true if the receiver responded with 410.
	gone       bool
	retryAfter time.Duration
}

// signingSecrets returns a webhook's signing secrets that are valid at a given time, the newest first.
func signingSecrets(w *state.Webhook, at time.Time) []string {
	if w.OldSecret != "" && at.Before(w.OldSecretUntil) {
		return []string{w.Secret, w.OldSecret}
	}
	return []string{w.Secret}
}

func newClient(o *Options, g addressGuard) *client {
	ofAdmin, ofTeams := newHTTPClients(o, g)
	return &client{
		ofAdmin:   ofAdmin,
		ofTeams:   ofTeams,
		timeout:   o.Timeout,
		limit:     o.RetryAfterLimit,
		userAgent: o.UserAgent,
		now:       o.Now,
		tracer:    o.Tracer,
	}
}

func (c *client) close() {
	c.ofAdmin.CloseIdleConnections()
	c.ofTeams.CloseIdleConnections()
}

// send makes one attempt. It records a failure in the attempt, and returns only errInterrupted, if ctx was cancelled.
func (c *client) send(
	ctx context.Context, w *state.Webhook, d *state.Delivery, body []byte,
) (state.Attempt, attemptOutcome, error) {
	started := time.Now()
	at := c.now()
	ctx, span := c.beginAttempt(ctx, w.URL, d)
	defer span.End()
	response, v, err := c.exchange(ctx, w, d, body, at)
	if errors.Is(context.Cause(ctx), errInterrupted) && response.Status == 0 {
		return state.Attempt{}, attemptOutcome{outcome: OutcomeCut}, errInterrupted
	}
	response.At = at
	response.Duration = time.Since(started)
	if err != nil {
		response.Error = escape(errorText(err), maxErrorBytes)
	}
	addResponseToSpan(span, &response, v.outcome)
	return response, v, nil
}

func (c *client) exchange(
	ctx context.Context, w *state.Webhook, d *state.Delivery, body []byte, at time.Time,
) (state.Attempt, attemptOutcome, error) {
	failed := attemptOutcome{outcome: OutcomeError}
	timeout := fmt.Errorf("no answer within %s", c.timeout)
	ctx, cancel := context.WithTimeoutCause(ctx, c.timeout, timeout)
	defer cancel()
	req, err := c.request(ctx, w, d, body, at)
	if err != nil {
		return state.Attempt{}, failed, err
	}
	pool := c.ofAdmin
	if w.OfTeam {
		pool = c.ofTeams
	}
	resp, err := pool.Do(req)
	if err != nil {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			pool.CloseIdleConnections() // other idle connections may be dead too, and each would waste an attempt
		}
		return state.Attempt{}, attemptOutcome{outcome: failureOutcome(ctx, err)}, explainTimeout(ctx, err, timeout)
	}
	defer resp.Body.Close()
	timer := time.AfterFunc(bodyTimeout, cancel)
	defer timer.Stop()
	a := state.Attempt{Status: resp.StatusCode, Response: excerpt(w, resp.Body)}
	v := c.classify(resp, at)
	a.RetryAfter = v.retryAfter
	if !v.success {
		return a, v, fmt.Errorf("the receiver answered %d%s", resp.StatusCode, statusHint(resp.StatusCode))
	}
	return a, v, nil
}

func (c *client) request(
	ctx context.Context, w *state.Webhook, d *state.Delivery, body []byte, at time.Time,
) (*http.Request, error) {
	signature, err := signAll(signingSecrets(w, at), d.ID, at, body)
	if err != nil {
		return nil, fmt.Errorf("sign: %w", err)
	}
	method := http.MethodPost
	if body == nil {
		method = http.MethodGet
	}
	req, err := http.NewRequestWithContext(ctx, method, w.URL, bytes.NewReader(body))
	if err != nil {
		return nil, fmt.Errorf("build request: %w", err)
	}
	req.Header.Set("User-Agent", c.userAgent)
	for name, value := range w.Headers {
		req.Header.Set(name, value)
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("webhook-id", d.ID)
	req.Header.Set("webhook-timestamp", strconv.FormatInt(at.Unix(), 10))
	req.Header.Set("webhook-signature", signature)
	propagation.TraceContext{}.Inject(ctx, propagation.HeaderCarrier(req.Header))
	return req, nil
}

func (c *client) classify(resp *http.Response, at time.Time) attemptOutcome {
	switch code := resp.StatusCode; {
	case code >= 200 && code < 300:
		return attemptOutcome{outcome: OutcomeSuccess, success: true}
	case code == http.StatusGone:
		return attemptOutcome{outcome: OutcomeStatus, gone: true}
	case code == http.StatusTooManyRequests || code >= http.StatusBadGateway && code <= http.StatusGatewayTimeout:
		return attemptOutcome{
			outcome:    OutcomeStatus,
			retryAfter: parseRetryAfter(resp.Header.Get("Retry-After"), at, c.limit),
		}
	}
	return attemptOutcome{outcome: OutcomeStatus}
}

func statusHint(status int) string {
	if status >= 300 && status < 400 {
		return "; redirects are not followed"
	}
	return ""
}

func failureOutcome(ctx context.Context, err error) string {
	var network net.Error
	switch {
	case isRefusal(err):
		return OutcomeRefused
	case errors.Is(ctx.Err(), context.DeadlineExceeded), errors.As(err, &network) && network.Timeout():
		return OutcomeTimeout
	}
	return OutcomeError
}

// explainTimeout replaces "context deadline exceeded" by a message that names the timeout.
func explainTimeout(ctx context.Context, err, timeout error) error {
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return timeout
	}
	return err
}

// errorText returns an error's text without the URL that net/http adds, because that may contain credentials.
func errorText(err error) string {
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}
	if errors.As(err, new(x509.UnknownAuthorityError)) {
		return err.Error() + ". To trust a private CA, put its certificate into a directory, and start the service " +
			"with that directory in SSL_CERT_DIR"
	}
	return err.Error()
}

// excerpt returns the first kilobyte of a response's body. It hides the secrets first, because the cut may split one.
func excerpt(w *state.Webhook, body io.Reader) string {
	head, _ := io.ReadAll(io.LimitReader(body, drainBytes)) // the part before an error is worth showing too
	return escape(withoutSecrets(w, string(head)), excerptBytes)
}

// escape makes a receiver's text safe to show, by escaping control, format and invalid characters. It cuts the text at
// limit bytes, without splitting a character.
func escape(s string, limit int) string {
	s = cutText(s, limit)
	var b strings.Builder
	for i, r := range s {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(s[i:], "\uFFFD"):
			fmt.Fprintf(&b, `\x%02x`, s[i])
		case unicode.IsControl(r) || unicode.Is(unicode.Cf, r) || r == '\u2028' || r == '\u2029':
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

func cutText(s string, limit int) string {
	if len(s) < limit {
		return s
	}
	s = s[:limit]
	for back := 1; back < utf8.UTFMax && back <= len(s); back++ {
		if tail := s[len(s)-back:]; utf8.RuneStart(tail[0]) {
			if !utf8.FullRuneInString(tail) {
				return s[:len(s)-back]
			}
			break
		}
	}
	return s
}
