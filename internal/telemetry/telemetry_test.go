package telemetry_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/telemetry"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func newMetrics(t *testing.T) *telemetry.Metrics {
	t.Helper()
	m, err := telemetry.NewMetrics(telemetry.Options{
		Version: "v1.2.3", Revision: "abc", GoVersion: "go1.26",
		DropReasons:     []string{"peer_limit"},
		AttemptOutcomes: []string{"delivered"},
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, m.Close(t.Context())) })
	return m
}

func scrape(t *testing.T, m *telemetry.Metrics) string {
	t.Helper()
	recorder := httptest.NewRecorder()
	m.Handler().ServeHTTP(recorder,
		httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", http.NoBody))
	require.Equal(t, http.StatusOK, recorder.Code)
	body, err := io.ReadAll(recorder.Body)
	require.NoError(t, err)
	return string(body)
}

func TestHandler_EveryMetricIsShownUnderItsName(t *testing.T) {
	m := newMetrics(t)
	for range 3 {
		m.Heartbeat("accepted", "http")
	}
	m.Heartbeat("invented", "bus")
	m.ClaimGranted()
	m.Event("peer.stale")
	m.Attempt("delivered", 20*time.Millisecond)
	m.FirstAttempt(30 * time.Millisecond)
	m.Shutdown("merged")
	m.Paused()
	m.Dropped("peer_limit", 4)
	m.Refusals.Inc("scope")
	m.Forwarded(true)
	m.Actions("drain", 3)
	m.Commit(3*time.Millisecond, nil)
	m.ObserveRequest("/v1/heartbeats", "POST", 200, 200*time.Microsecond)
	m.ObserveRequest("/v1/heartbeats", "BREW", 405, time.Hour)
	m.ReadState(func() telemetry.State {
		return telemetry.State{Summary: query.Summary{
			Groups: []query.GroupSummary{
				{
					Group: "orders", Peers: map[model.Status]int{"healthy": 2, "stale": 1},
					OpenOrphans: 5, Overdue: 6, Stuck: 3, Flapping: 4,
				},
			},
			Leader: query.Leader{IsLeader: true, Epoch: 7}, Parts: []model.PartHealth{{Name: "bus"}},
		}, WebhookQueueDepth: 9, Streams: 2}
	})
	text := scrape(t, m)
	for _, want := range []string{
		`coordsvc_build_info{go_version="go1.26",revision="abc",version="v1.2.3"} 1`,
		`coordsvc_heartbeats_total{entrance="http",outcome="accepted"} 3`,
		`coordsvc_heartbeats_total{entrance="bus",outcome="rejected"} 0`,
		`coordsvc_heartbeats_total{entrance="bus",outcome="invented"} 1`,
		`coordsvc_claims_total 1`,
		`coordsvc_events_total{type="peer.stale"} 1`,
		`coordsvc_events_total{type="peer.joined"} 0`,
		`coordsvc_webhook_attempts_total{outcome="delivered"} 1`,
		`coordsvc_webhook_attempt_duration_seconds_sum 0.02`,
		`coordsvc_webhook_first_attempt_delay_seconds_sum 0.03`,
		`coordsvc_shutdowns_total{outcome="merged"} 1`,
		`coordsvc_own_pauses_total 1`,
		`coordsvc_dropped_total{reason="peer_limit"} 4`,
		`coordsvc_dashboard_actions_total{action="drain"} 3`,
		`coordsvc_requests_refused_total{reason="scope"} 1`,
		`coordsvc_passed_on_total{result="answered"} 1`,
		`coordsvc_passed_on_total{result="refused"} 0`,
		`coordsvc_peers{group="orders",status="healthy"} 2`,
		`coordsvc_peers{group="orders",status="stale"} 1`,
		`coordsvc_orphans_open{group="orders"} 5`,
		`coordsvc_peers_overdue{group="orders"} 6`,
		`coordsvc_peers_stuck{group="orders"} 3`,
		`coordsvc_peers_flapping{group="orders"} 4`,
		`coordsvc_leader 1`,
		`coordsvc_epoch 7`,
		`coordsvc_part_ready{part="bus"} 0`,
		`coordsvc_webhook_queue_depth 9`,
		`coordsvc_sse_clients 2`,
		`coordsvc_store_commit_duration_seconds_bucket{le="0.0025"} 0`,
		`coordsvc_store_commit_duration_seconds_bucket{le="0.005"} 1`,
		`coordsvc_store_commit_duration_seconds_sum 0.003`,
		`http_server_request_duration_seconds_count{http_request_method="POST",http_response_status_code="200",http_route="/v1/heartbeats",method="POST",status="200",url_scheme="http"} 1`,
		`http_server_request_duration_seconds_bucket{http_request_method="_OTHER",http_response_status_code="405",http_route="/v1/heartbeats",method="other",status="405",url_scheme="http",le="10"} 0`,
		`http_server_request_duration_seconds_bucket{http_request_method="_OTHER",http_response_status_code="405",http_route="/v1/heartbeats",method="other",status="405",url_scheme="http",le="+Inf"} 1`,
		`go_goroutines`,
		`process_open_fds`,
	} {
		assert.Contains(t, text, "\n"+want, want)
	}
	assert.NotContains(t, text, "otel_scope")
}

func TestRequestTook_CountingCostsAHeartbeatNoAllocation(t *testing.T) {
	m := newMetrics(t)
	m.ObserveRequest("/v1/heartbeats", "POST", 200, time.Millisecond)
	assert.Zero(t, testing.AllocsPerRun(100, func() {
		m.Heartbeat("accepted", "http")
		m.ObserveRequest("/v1/heartbeats", "POST", 200, time.Millisecond)
	}))
}

func TestFold_GroupsBeyondTheLimitAreSummedAsOther(t *testing.T) {
	m := newMetrics(t)
	groups := func(from, n int) []query.GroupSummary {
		var all []query.GroupSummary
		for i := from; i < from+n; i++ {
			all = append(all, query.GroupSummary{
				Group: fmt.Sprintf("g%04d", i), Peers: map[model.Status]int{"healthy": 1}, OpenOrphans: 2, Overdue: 1,
				Health: health.Group{Tally: state.Tally{state.RowStalled: 3}},
			})
		}
		return all
	}
	now := groups(0, telemetry.MaxGroups+30)
	m.ReadState(func() telemetry.State {
		return telemetry.State{Summary: query.Summary{
			Groups: now,
		}}
	})
	text := scrape(t, m)
	assert.Equal(t, telemetry.MaxGroups+1, strings.Count(text, "\ncoordsvc_orphans_open{"))
	assert.Contains(t, text, `coordsvc_peers{group="other",status="healthy"} 30`)
	assert.Contains(t, text, `coordsvc_orphans_open{group="other"} 60`)
	assert.Contains(t, text, `coordsvc_peers_overdue{group="other"} 30`)
	assert.Contains(t, text, `coordsvc_subscriptions{condition="stalled",group="other"} 90`)

	// New groups that sort first do not push out one that has its series; a place that became free is given away.
	now = append(groups(0, telemetry.MaxGroups-1),
		query.GroupSummary{Group: "aaa", Peers: map[model.Status]int{"healthy": 1}},
		query.GroupSummary{Group: "bbb", Peers: map[model.Status]int{"healthy": 1}})
	text = scrape(t, m)
	assert.Contains(t, text, `coordsvc_peers{group="g0098",status="healthy"} 1`)
	assert.Contains(t, text, `coordsvc_peers{group="aaa",status="healthy"} 1`)
	assert.Contains(t, text, `coordsvc_peers{group="other",status="healthy"} 1`)
	assert.NotContains(t, text, `group="bbb"`)
}

func TestFold_AGroupNamedOtherSharesTheSeriesOfTheRest(t *testing.T) {
	m := newMetrics(t)
	m.ReadState(func() telemetry.State {
		return telemetry.State{Summary: query.Summary{
			Groups: []query.GroupSummary{{Group: "other", Peers: map[model.Status]int{"stale": 1}}},
		}}
	})
	assert.Contains(t, scrape(t, m), `coordsvc_peers{group="other",status="stale"} 1`)
}

func TestNewLogger_LogsAreWrittenInTheChosenFormatAndLevel(t *testing.T) {
	var out bytes.Buffer
	level := new(slog.LevelVar)
	logger, err := telemetry.NewLogger(&out, telemetry.LogFormatJSON, level)
	require.NoError(t, err)
	logger.Debug("hidden")
	level.Set(slog.LevelDebug)
	logger.Debug("shown", "peer", "w\n1")
	var record struct {
		Time       time.Time
		Level, Msg string
		Peer       string
	}
	require.NoError(t, json.Unmarshal(out.Bytes(), &record), "one record only: %s", out.String())
	assert.Equal(t, "shown", record.Msg)
	assert.Equal(t, "w\n1", record.Peer)
	_, offset := record.Time.Zone()
	assert.Zero(t, offset)

	out.Reset()
	logger, err = telemetry.NewLogger(&out, telemetry.LogFormatText, slog.LevelInfo)
	require.NoError(t, err)
	logger.Info("hello", "peer", "w1")
	assert.Contains(t, out.String(), "level=INFO msg=hello peer=w1")

	_, err = telemetry.NewLogger(&out, "xml", slog.LevelInfo)
	assert.ErrorContains(t, err, `log format "xml" is unknown, use "text" or "json"`)
}
