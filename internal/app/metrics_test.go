package app_test

import (
	"flag"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/model"
)

var update = flag.Bool("update", false, "write the golden file anew")

var typeLine = regexp.MustCompile(`(?m)^# (?:HELP|TYPE) (\S+) .*$`)

// Names, types and meanings of metrics are a contract: alerts and dashboards of others hang on them.
func TestMetricNamesAndTypesAreThoseOfTheGolden(t *testing.T) {
	text := exported(t)
	var ours []string
	for _, m := range typeLine.FindAllStringSubmatch(text, -1) {
		// The library's, which may add to them.
		if !strings.HasPrefix(m[1], "go_") && !strings.HasPrefix(m[1], "process_") {
			ours = append(ours, m[0])
		}
	}
	got := strings.Join(ours, "\n") + "\n"
	golden := filepath.Join("testdata", "metrics.golden")
	if *update {
		require.NoError(t, os.MkdirAll(filepath.Dir(golden), 0o755))
		require.NoError(t, os.WriteFile(golden, []byte(got), 0o644))
	}
	want, err := os.ReadFile(golden)
	require.NoError(t, err, "run the test with -update")
	assert.Equal(t, string(want), got,
		"metrics are only ever added to; when that is what happened, run the test with -update")
}

// An alert on the increase of a counter does not see a count that the series began with.
func TestDropReasons_EveryReasonToDropIsShownBeforeItsFirstCount(t *testing.T) {
	text := exported(t)
	for _, reason := range []string{
		"body_too_large", "bus_queue_full", "long_poll_limit", "stream_limit", "stream_too_slow", "peer_limit",
		"webhook_attempts_exhausted", "webhook_gone", "webhook_queue_full",
	} {
		assert.Contains(t, text, "\ncoordsvc_dropped_total{reason=\""+reason+"\"} 0\n")
	}
}

// exported is what a service shows that was asked for something, and whose RabbitMQ cannot be reached: no engine is
// needed to count what becomes of its messages.
func exported(t *testing.T) string {
	t.Helper()
	o := options(t)
	o.Build = app.Build{Version: "v9"}
	o.Bus.URL = "amqp://127.0.0.1:1/"
	o.Groups = map[string]app.GroupOptions{"orders": {Quotas: map[model.Resource]int{model.ResourceNames: 1}}}
	s := start(t, o)
	s.call(http.MethodPost, "/v1/heartbeats", map[string]any{"instance_id": "w1", "group": "orders"})
	s.call(http.MethodPost, "/v1/shutdowns", map[string]any{
		"instance_id": "w1", "group": "orders", "intent": "graceful",
	})
	s.call(http.MethodPost, "/v1/heartbeats", map[string]any{
		"instance_id": "w2", "group": "orders", "incarnation": "1", "can_serve": []string{"s"},
		"subscriptions": []string{"s"}, "work": map[string]any{"s": map[string]any{"behind_seconds": 2.5}},
	})
	s.call(http.MethodPut, "/v1/workloads/orders", map[string]any{"subscriptions": []string{"over-the-quota"}})
	s.call(http.MethodPut, "/v1/workloads/quiet", map[string]any{"subscriptions": []string{"s"}})
	text := s.text("/metrics")
	s.end()
	require.True(t, slices.ContainsFunc(strings.Split(text, "\n"), func(line string) bool {
		return strings.HasPrefix(line, "coordsvc_peers{")
	}))
	return text
}
