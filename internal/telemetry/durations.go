package telemetry

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

type durations struct {
	commits, attemptTimes, firstAttempts prometheus.Observer
	requests                             prometheus.ObserverVec
	// byRequest caches the series of requests, so that a heartbeat formats no labels. Each new series replaces the
	// map, because a lock would cost more than the lookup.
	byRequest atomic.Pointer[map[requestKind]prometheus.Observer]
}

type requestKind struct {
	route, method string
	status        int
}

func (m *Metrics) instrumentDurations(scheme string) {
	histogram := func(name, help string, labels ...string) *prometheus.HistogramVec {
		return promauto.With(m.registry).NewHistogramVec(prometheus.HistogramOpts{
			Name: name, Help: help,
			Buckets: []float64{.0001, .00025, .0005, .001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 10},
		}, labels)
	}
	m.commits = histogram("coordsvc_store_commit_duration_seconds",
		"How long a durable commit took, until its data was on disk.").With(nil)
	m.attemptTimes = histogram("coordsvc_webhook_attempt_duration_seconds",
		"Duration of webhook attempts, including timeouts.").With(nil)
	m.firstAttempts = histogram("coordsvc_webhook_first_attempt_delay_seconds",
		"Time from an event to its first delivery attempt.").With(nil)
	m.byRequest.Store(&map[requestKind]prometheus.Observer{})
	m.requests = histogram("http_server_request_duration_seconds",
		"How long answering a request took, by route, method and status.", "http_route", "method", "status",
		"http_request_method", "http_response_status_code", "url_scheme", // OpenTelemetry's names
	).MustCurryWith(prometheus.Labels{"url_scheme": scheme})
}

// Commit implements ports.Metrics.
func (m *Metrics) Commit(d time.Duration, err error) {
	if err == nil {
		m.commits.Observe(d.Seconds())
	}
}

// Attempt implements webhook.Metrics.
func (m *Metrics) Attempt(outcome string, took time.Duration) {
	m.attempts.Inc(outcome)
	m.attemptTimes.Observe(took.Seconds())
}

// FirstAttempt implements webhook.Metrics.
func (m *Metrics) FirstAttempt(delay time.Duration) { m.firstAttempts.Observe(delay.Seconds()) }

// ObserveRequest records the duration of one request. route is the pattern that matched, never the request's path.
func (m *Metrics) ObserveRequest(route, method string, status int, d time.Duration) {
	if !slices.Contains([]string{"POST", "GET", "HEAD", "PUT", "PATCH", "DELETE", "OPTIONS"}, method) {
		method = "other" // otherwise clients could create any number of series
	}
	kind := requestKind{route, method, status}
	series := *m.byRequest.Load()
	h, known := series[kind]
	if !known {
		code := strconv.Itoa(status)
		h = m.requests.WithLabelValues(route, method, code, strings.Replace(method, "other", "_OTHER", 1), code)
		more := maps.Clone(series)
		more[kind] = h
		m.byRequest.Store(&more) // this may drop another request's new series, which is then looked up again
	}
	h.Observe(d.Seconds())
}
