//go:build e2e

package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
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
