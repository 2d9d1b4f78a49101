package webhook

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/state"
)

func sendOnce(t *testing.T, url string, adapt func(*Options)) (state.Attempt, attemptOutcome) {
	t.Helper()
	opts := Options{Timeout: testTimeout, DenyNetworks: nil}
	if adapt != nil {
		adapt(&opts)
	}
	opts = opts.withDefaults()
	c := newClient(&opts, newGuard(opts.AllowNetworks, opts.DenyNetworks))
	t.Cleanup(c.close)
	a, v, err := c.send(t.Context(), &state.Webhook{URL: url, Secret: newSecret()},
		&state.Delivery{ID: "msg_1", Event: []byte(`{}`)}, []byte(`{}`))
	require.NoError(t, err)
	return a, v
}

func TestAttempt_AnswersAreJudged(t *testing.T) {
	t.Parallel()
	response := func(status int, header ...string) func(int, http.ResponseWriter, *http.Request) {
		return func(_ int, w http.ResponseWriter, _ *http.Request) {
			for i := 0; i < len(header); i += 2 {
				w.Header().Set(header[i], header[i+1])
			}
			w.WriteHeader(status)
			if status != http.StatusNoContent {
				_, _ = io.WriteString(w, "said")
			}
		}
	}
	for name, c := range map[string]struct {
		script  func(int, http.ResponseWriter, *http.Request)
		status  int
		verdict attemptOutcome
		errText string
	}{
		"200": {response(200), 200, attemptOutcome{outcome: OutcomeSuccess, success: true}, ""},
		"204": {response(204), 204, attemptOutcome{outcome: OutcomeSuccess, success: true}, ""},
		"299": {response(299), 299, attemptOutcome{outcome: OutcomeSuccess, success: true}, ""},
		"300": {response(300), 300, attemptOutcome{outcome: OutcomeStatus}, "redirects are not followed"},
		"400": {response(400), 400, attemptOutcome{outcome: OutcomeStatus}, "answered 400"},
		"410": {response(410), 410, attemptOutcome{outcome: OutcomeStatus, gone: true}, "answered 410"},
		"429, seconds": {
			response(429, "Retry-After", "7"), 429, attemptOutcome{outcome: OutcomeStatus, retryAfter: 7 * time.Second}, "429",
		},
		"503, beyond the cap": {
			response(503, "Retry-After", "86400"), 503, attemptOutcome{outcome: OutcomeStatus, retryAfter: time.Hour}, "503",
		},
		"504 with Retry-After": {
			response(504, "Retry-After", "7"), 504, attemptOutcome{outcome: OutcomeStatus, retryAfter: 7 * time.Second}, "504",
		},
		"500 has no Retry-After": {
			response(500, "Retry-After", "7"), 500, attemptOutcome{outcome: OutcomeStatus}, "500",
		},
		"503 without Retry-After": {response(503), 503, attemptOutcome{outcome: OutcomeStatus}, "503"},
	} {
		rc := newReceiver(t, c.script)
		a, v := sendOnce(t, rc.URL, nil)
		assert.Equal(t, c.status, a.Status, name)
		assert.Equal(t, c.verdict, v, name)
		assert.Equal(t, c.verdict.retryAfter, a.RetryAfter, name)
		if c.errText == "" {
			assert.Empty(t, a.Error, name)
		} else {
			assert.Contains(t, a.Error, c.errText, name)
		}
		if c.status != 204 {
			assert.Equal(t, "said", a.Response, name)
		}
		assert.Positive(t, a.Duration, name)
	}
}

func TestAttempt_RetryAfterAsDate(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC)
	rc := newReceiver(t, func(_ int, w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", now.Add(time.Minute).Format(http.TimeFormat))
		w.WriteHeader(http.StatusServiceUnavailable)
	})
	_, v := sendOnce(t, rc.URL, func(o *Options) { o.Now = func() time.Time { return now } })
	assert.Equal(t, time.Minute, v.retryAfter)
}

func TestAttempt_RedirectsAreNotFollowed(t *testing.T) {
	t.Parallel()
	target := newReceiver(t, nil)
	rc := newReceiver(t, func(_ int, w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, target.URL, http.StatusTemporaryRedirect)
	})
	a, v := sendOnce(t, rc.URL, nil)
	assert.Equal(t, http.StatusTemporaryRedirect, a.Status)
	assert.False(t, v.success)
	assert.Empty(t, target.requests)
}

func TestAttempt_NoAnswerIsAFailure(t *testing.T) {
	t.Parallel()
	a, v := sendOnce(t, newReceiver(t, hang).URL, func(o *Options) { o.Timeout = 300 * time.Millisecond })
	assert.Equal(t, OutcomeTimeout, v.outcome)
	assert.Equal(t, "no answer within 300ms", a.Error)
	assert.GreaterOrEqual(t, a.Duration, 300*time.Millisecond)

	closing := newReceiver(t, func(_ int, _ http.ResponseWriter, _ *http.Request) { panic(http.ErrAbortHandler) })
	a, v = sendOnce(t, closing.URL, nil)
	assert.Equal(t, OutcomeError, v.outcome)
	assert.Contains(t, a.Error, "EOF")
	assert.NotContains(t, a.Error, closing.URL, "the URL may carry credentials")

	gone := newReceiver(t, nil)
	gone.Close()
	a, v = sendOnce(t, gone.URL, nil)
	assert.Equal(t, OutcomeError, v.outcome)
	assert.Contains(t, a.Error, "connection refused")
}

func TestAttempt_StatusCountsThoughTheBodyDribbles(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, func(_ int, w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, "first")
		_ = http.NewResponseController(w).Flush()
		<-r.Context().Done()
	})
	a, v := sendOnce(t, rc.URL, nil)
	assert.True(t, v.success)
	assert.Equal(t, "first", a.Response)
}

func TestAttempt_AnswerIsReadBounded(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, func(_ int, w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		for range 64 << 10 {
			if _, err := io.WriteString(w, strings.Repeat("é", 1<<10)); err != nil {
				return
			}
		}
	})
	a, _ := sendOnce(t, rc.URL, nil)
	assert.Equal(t, strings.Repeat("é", excerptBytes/2), a.Response)
}

func TestAttempt_ConnectionsAreUsedAgain(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, nil)
	connections := map[string]bool{}
	opts := Options{}.withDefaults()
	c := newClient(&opts, newGuard(nil, nil))
	t.Cleanup(c.close)
	inner := rc.Config.Handler
	rc.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		connections[r.RemoteAddr] = true
		inner.ServeHTTP(w, r)
	})
	for range 5 {
		_, v, err := c.send(t.Context(), &state.Webhook{URL: rc.URL, Secret: newSecret()},
			&state.Delivery{ID: "msg_1", Event: []byte(`{}`)}, []byte(`{}`))
		require.NoError(t, err)
		require.True(t, v.success)
	}
	assert.Len(t, connections, 1)
}

func TestAttempt_DialRefusesAfterDNS(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, nil)
	name := strings.Replace(rc.URL, "127.0.0.1", "localhost", 1)
	_, v := sendOnce(t, name, nil)
	require.True(t, v.success, "loopback may be called")
	a, v := sendOnce(t, name, func(o *Options) { o.DenyNetworks = parsePrefixes("127.0.0.0/8", "::1/128") })
	assert.Equal(t, OutcomeRefused, v.outcome)
	assert.Contains(t, a.Error, "may not be called")
	// Linux connects this address to loopback, so a broken guard reaches only the receiver.
	a, v = sendOnce(t, strings.Replace(rc.URL, "127.0.0.1", "0.0.0.0", 1), nil)
	assert.Equal(t, OutcomeRefused, v.outcome, "the built-in networks are denied too")
	assert.Contains(t, a.Error, "0.0.0.0 may not be called")
	assert.Len(t, rc.requests, 1)
}

func TestAttempt_EnvironmentProxyIsIgnored(t *testing.T) {
	proxy := newReceiver(t, nil)
	t.Setenv("HTTP_PROXY", proxy.URL)
	t.Setenv("http_proxy", proxy.URL)
	opts := Options{}.withDefaults()
	c := newClient(&opts, newGuard(nil, nil))
	t.Cleanup(c.close)
	transport, ok := c.ofAdmin.Transport.(*http.Transport)
	require.True(t, ok)
	assert.Nil(t, transport.Proxy)
}

func TestAttempt_ConfiguredProxyIsUsed(t *testing.T) {
	t.Parallel()
	proxy := newReceiver(t, nil)
	_, v := sendOnce(t, "http://localhost:1/hook", func(o *Options) { o.Proxy = mustURL(t, proxy.URL) })
	assert.True(t, v.success)
	assert.Equal(t, "http://localhost:1/hook", proxy.next(t).path)
}

func TestAttempt_CutAttemptWasNotMade(t *testing.T) {
	t.Parallel()
	rc := newReceiver(t, hang)
	opts := Options{}.withDefaults()
	c := newClient(&opts, newGuard(nil, nil))
	t.Cleanup(c.close)
	ctx, cut := context.WithCancelCause(t.Context())
	go func() {
		<-rc.requests
		cut(errInterrupted)
	}()
	_, v, err := c.send(ctx, &state.Webhook{URL: rc.URL, Secret: newSecret()},
		&state.Delivery{ID: "msg_1", Event: []byte(`{}`)}, []byte(`{}`))
	require.ErrorIs(t, err, errInterrupted)
	assert.Equal(t, OutcomeCut, v.outcome)
}

func TestEscape(t *testing.T) {
	t.Parallel()
	for in, want := range map[string]string{
		"plain ünïcode":     "plain ünïcode",
		"a\nb\tc\x00d\x1b[": `a\nb\tc\x00d\x1b[`,
		"\u202eevil\u200b":  `\u202eevil\u200b`,
		"\u2028x\u0085":     `\u2028x\u0085`,
		"bad\xffutf8":       `bad\xffutf8`,
		"kept \ufffd":       "kept \ufffd",
		"it's":              "it's",
	} {
		assert.Equal(t, want, escape(in, 100))
	}
	assert.Equal(t, "aé", escape("aéé", 4), "a split rune is dropped")
	assert.Equal(t, "éé", escape("éé", 4))
}
