package api

import (
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/attribute"
)

func TestServeHTTPExplainsWhatProxiesAndClientsGetWrong(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{api: func(o *Options) { o.Web = http.NotFoundHandler() }})
	// By default nginx replaces Host, and over plain HTTP a browser sends no Sec-Fetch-Site.
	assert.Contains(t, string(h.want(403, "POST", "/login", "{}", "Origin", "http://coord.intranet").body),
		"proxy_set_header Host")
	assert.Contains(t, string(h.want(404, "POST", "//v1/heartbeats", "{}").body), "two slashes")
	assert.Equal(t, "identity",
		h.want(415, "POST", "/v1/heartbeats", "{}", "Content-Encoding", "gzip").header.Get("Accept-Encoding"))
}

func TestSendNamesAnInvalidTokenOnlyIfOneWasSent(t *testing.T) {
	t.Parallel()
	h, out := start(t), newErrorResponse("unauthenticated", "")
	out.challenge = "Bearer"
	for sent, want := range map[string]bool{"": false, "Bearer x": true} {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", http.NoBody)
		r.Header.Set("Authorization", sent)
		h.api.send(w, r, out, nil)
		assert.Equal(t, want, strings.HasSuffix(w.Header().Get("WWW-Authenticate"), `, error="invalid_token"`))
	}
}

func TestListEventsHasMicrosecondsAtMost(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.on("node-1", "orders", "a")
	h.want(202, "POST", "/v1/shutdowns", `{"instance_id":"a","group":"orders","intent":"graceful"}`)
	events := string(h.want(200, "GET", "/v1/events", nil).body)
	assert.Contains(t, events, `"deadline":"`)
	assert.NotRegexp(t, `:\d\d\.\d{7}`, events)
}

func TestBeginKeepsPortsAndUnknownMethodsOutOfNames(t *testing.T) {
	t.Parallel()
	h, spans := startTraced(t)
	h.api.ServeHTTP(httptest.NewRecorder(),
		httptest.NewRequestWithContext(t.Context(), "BREW", "http://coordsvc:8080/v1/summary", http.NoBody))
	assert.Equal(t, "HTTP /v1/summary", spans.Ended()[0].Name())
	assert.Subset(t, spans.Ended()[0].Attributes(), []attribute.KeyValue{
		attribute.String("server.address", "coordsvc"), attribute.Int("server.port", 8080),
		attribute.String("http.request.method", "_OTHER"),
	})
}

func TestMaxWaitFitsTheShippedProxy(t *testing.T) {
	t.Parallel()
	config, err := os.ReadFile("../../deploy/haproxy.cfg")
	require.NoError(t, err)
	timeout, err := time.ParseDuration(string(regexp.MustCompile(`timeout server (\S+)`).FindSubmatch(config)[1]))
	require.NoError(t, err)
	assert.Greater(t, timeout, maxWait+waitMargin)
}
