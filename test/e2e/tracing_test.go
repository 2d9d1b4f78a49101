//go:build e2e

package e2e

import (
	"encoding/hex"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	collectorpb "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

// collector takes traces as OTLP over HTTP has them, from any number of replicas.
type collector struct {
	*httptest.Server

	t     *testing.T
	mu    sync.Mutex
	spans []span
}

// span is one span with the replica that sent it.
type span struct {
	*tracepb.Span

	replica string
}

func newCollector(t *testing.T) *collector {
	t.Helper()
	c := &collector{t: t}
	c.Server = httptest.NewServer(c)
	t.Cleanup(c.Close)
	return c
}

// ServeHTTP takes one export.
func (c *collector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, "/livez/") { // another test's replica looks for one that had this port before
		http.NotFound(w, r)
		return
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return // the service was killed while it sent
	}
	var sent collectorpb.ExportTraceServiceRequest
	if !assert.Equal(c.t, "/v1/traces", r.URL.Path) || !assert.NoError(c.t, proto.Unmarshal(body, &sent)) {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, from := range sent.GetResourceSpans() {
		assert.Equal(c.t, "coordsvc", attribute(from.GetResource().GetAttributes(), "service.name"))
		for _, scope := range from.GetScopeSpans() {
			for _, s := range scope.GetSpans() {
				c.spans = append(c.spans, span{s, attribute(from.GetResource().GetAttributes(), "service.instance.id")})
			}
		}
	}
	w.Header().Set("Content-Type", "application/x-protobuf")
}

func attribute(all []*commonpb.KeyValue, key string) string {
	for _, kv := range all {
		if kv.GetKey() == key {
			return kv.GetValue().GetStringValue()
		}
	}
	return ""
}

// trace lists the spans of one trace.
func (c *collector) trace(id string) []span {
	c.mu.Lock()
	defer c.mu.Unlock()
	var found []span
	for _, s := range c.spans {
		if hex.EncodeToString(s.GetTraceId()) == id {
			found = append(found, s)
		}
	}
	return found
}

// named picks the spans of a name, of one replica if that is not empty.
func named(spans []span, name, replica string) []span {
	return slices.DeleteFunc(slices.Clone(spans), func(s span) bool {
		return s.GetName() != name || (replica != "" && s.replica != replica)
	})
}

const callersSpan = "00f067aa0ba902b7"

func TestOneHeartbeatThatEndsInAWebhookIsOneTraceOverItsReplicas(t *testing.T) {
	t.Parallel()
	col := newCollector(t)
	c := newCluster(t, consulOf(t).Addr(1))
	c.env = []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + col.URL, "OTEL_BSP_SCHEDULE_DELAY=100"}
	c.replicas = []*service{c.start(0), c.start(1)}
	leader := c.leader()
	follower := c.replicas[1-leader]

	headers := make(chan http.Header, 1)
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		headers <- r.Header
	}))
	t.Cleanup(receiver.Close)
	follower.call(http.StatusCreated, http.MethodPost, "/v1/webhooks", object{
		"url": receiver.URL, "event_types": []string{"peer.joined"},
	})

	const traceID = "0af7651916cd43dd8448eb211c80319c"
	req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, follower.url+"/v1/heartbeats",
		strings.NewReader(`{"instance_id": "worker"}`))
	require.NoError(t, err)
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Traceparent", "00-"+traceID+"-"+callersSpan+"-01")
	resp, err := follower.client.Do(req)
	require.NoError(t, err)
	require.NoError(t, resp.Body.Close())
	require.Equal(t, http.StatusOK, resp.StatusCode)
	var parts []string
	select {
	case got := <-headers:
		parts = strings.Split(got.Get("Traceparent"), "-")
	case <-time.After(patience):
		t.Fatal("no webhook")
	}
	require.Len(t, parts, 4)
	assert.Equal(t, traceID, parts[1], "the receiver can go on with the trace")

	// Spans come when they have ended, a parent after its children.
	var spans []span
	eventually(t, "all spans to come", func() bool {
		spans = col.trace(traceID)
		return len(named(spans, "pass on", "")) > 0 && len(named(spans, "POST", "")) > 0 &&
			len(named(spans, "store entry", identity(leader))) > 0 && len(hanging(spans)) == 0
	})
	passed, answered := named(spans, "pass on", identity(1-leader)),
		named(spans, "POST /v1/heartbeats", identity(leader))
	require.Len(t, passed, 1)
	require.Len(t, answered, 1)
	assert.Equal(t, callersSpan, hex.EncodeToString(passed[0].GetParentSpanId()))
	assert.Equal(t, passed[0].GetSpanId(), answered[0].GetParentSpanId())
	assert.Equal(t, "/v1/heartbeats", attribute(answered[0].GetAttributes(), "http.route"))
	assert.Equal(t, parts[2], hex.EncodeToString(named(spans, "POST", identity(leader))[0].GetSpanId()),
		"the attempt's own span is sent on")
}

// hanging are the spans whose parent is not there.
func hanging(spans []span) []span {
	known := map[string]bool{callersSpan: true}
	for _, s := range spans {
		known[hex.EncodeToString(s.GetSpanId())] = true
	}
	return slices.DeleteFunc(slices.Clone(spans),
		func(s span) bool { return known[hex.EncodeToString(s.GetParentSpanId())] })
}
