package app

import (
	"net/http"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/telemetry"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// serviceMetrics hands what the service measures to the metrics.
type serviceMetrics struct{ m *telemetry.Metrics }

var _ coordinator.Metrics = serviceMetrics{}

// Heartbeat implements coordinator.Metrics.
func (s serviceMetrics) Heartbeat(outcome model.Outcome, entrance model.Entrance) {
	if outcome == "" {
		outcome = "rejected"
	}
	s.m.Heartbeats(string(outcome), string(entrance), 1)
}

// Shutdown implements coordinator.Metrics.
func (s serviceMetrics) Shutdown(outcome model.Outcome) { s.m.ShutdownReceived(string(outcome)) }

// Claim implements coordinator.Metrics: only what was granted is a claim.
func (s serviceMetrics) Claim(result string) {
	if result == "granted" {
		s.m.ClaimGranted()
	}
}

// Acquire implements coordinator.Metrics.
func (s serviceMetrics) Acquire(result string) { s.m.ElectionAcquire(result) }

// Event implements coordinator.Metrics.
func (s serviceMetrics) Event(t model.EventType) { s.m.EventRaised(string(t)) }

// Commit implements coordinator.Metrics.
func (s serviceMetrics) Commit(d time.Duration, err error) {
	if err == nil {
		s.m.CommitTook(d)
	}
}

// Dropped implements coordinator.Metrics.
func (s serviceMetrics) Dropped(reason string, n int) { s.m.Dropped(reason, n) }

// Silenced implements coordinator.Metrics.
func (s serviceMetrics) Silenced(deliveries int) { s.m.DeliveriesSilenced(deliveries) }

// Refused implements coordinator.Metrics.
func (s serviceMetrics) Refused(deliveries int) {
	s.m.Dropped(dropWebhook+string(webhook.DropQueueFull), deliveries)
}

// Paused implements coordinator.Metrics.
func (s serviceMetrics) Paused(time.Duration) { s.m.PauseMadeUpFor() }

// webhookMetrics hands what the webhooks measure to the metrics.
type webhookMetrics struct{ m *telemetry.Metrics }

var _ webhook.Metrics = webhookMetrics{}

// Attempt implements webhook.Metrics.
func (w webhookMetrics) Attempt(outcome webhook.Outcome, took time.Duration) {
	w.m.WebhookAttempt(string(outcome), took)
}

// FirstAttempt implements webhook.Metrics.
func (w webhookMetrics) FirstAttempt(delay time.Duration) { w.m.WebhookFirstAttempt(delay) }

// Dropped implements webhook.Metrics.
func (w webhookMetrics) Dropped(reason webhook.DropReason) {
	w.m.Dropped(dropWebhook+string(reason), 1)
}

// What HTTP and the bus refuse or drop at a limit, besides what the service and the webhooks count.
const (
	dropBody       = "body_too_large"
	dropStream     = "stream_limit"
	dropPoll       = "long_poll_limit"
	dropSlowStream = "stream_too_slow"
	dropBus        = "bus_queue_full"
	dropWebhook    = "webhook_" // before the webhooks' own reasons
)

// observe hears of every answered request.
func (p *parts) observe(method, route string, status int, elapsed time.Duration) {
	switch {
	case status == http.StatusRequestEntityTooLarge:
		p.metrics.Dropped(dropBody, 1)
	case status == http.StatusTooManyRequests && method == http.MethodGet && route == "/v1/events":
		p.metrics.Dropped(dropStream, 1)
	case status == http.StatusTooManyRequests && method == http.MethodGet:
		p.metrics.Dropped(dropPoll, 1) // only streams and requests that wait are limited among what is read
	}
	if route == "" {
		route = "other"
	}
	p.metrics.RequestTook(route, method, status, elapsed)
}

// counted is what the metrics have heard of counters that are read rather than told.
type counted struct {
	mu                    sync.Mutex
	slowStreams, busDrops uint64
}

// catchUp counts what came since the last look.
func (c *counted) catchUp(m *telemetry.Metrics, slowStreams, busDrops uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m.Dropped(dropSlowStream, int(slowStreams-c.slowStreams))
	m.Dropped(dropBus, int(busDrops-c.busDrops))
	c.slowStreams, c.busDrops = slowStreams, busDrops
}

// state is what the gauges show.
func (p *parts) state() telemetry.State {
	summary := p.coordinator.Summary()
	streams, cut := p.api.Streams()
	bus := p.busStats()
	p.counted.catchUp(p.metrics, cut, bus.dropped)
	s := telemetry.State{
		Groups:   make([]telemetry.GroupState, len(summary.Groups)),
		Replicas: p.replicaCount(), CrashDetectionSuspended: summary.CrashDetectionSuspended,
		Leading: summary.Leader.IsLeader, Epoch: summary.Leader.Epoch,
		Parts: map[string]bool{}, WebhookQueueDepth: p.webhooks.Pending(), Streams: streams,
		BusMessages: bus.messages,
		Elections:   map[string]int{}, LongPolls: p.api.Polls(),
	}
	for _, part := range summary.Parts {
		s.Parts[part.Name] = part.Ready
	}
	if !p.replica.Active() {
		s.Groups, s.WebhookQueueDepth = nil, 0 // the leader tells of workers, and nobody else
		return s
	}
	for state, n := range p.coordinator.ElectionCounts() {
		s.Elections[string(state)] = n
	}
	for i, g := range summary.Groups {
		peers := make(map[string]int, len(g.Peers))
		for status, n := range g.Peers {
			peers[string(status)] = n
		}
		s.Groups[i] = telemetry.GroupState{
			Group: g.Group, Peers: peers, OpenOrphans: g.OpenOrphans, Stuck: g.Stuck, Flapping: g.Flapping,
			Overdue: g.Overdue,
		}
	}
	return s
}

// replicaCount is 0 with the embedded store.
func (p *parts) replicaCount() int {
	if !p.clustered() {
		return 0
	}
	return p.replica.Count()
}

func eventTypes() []string {
	known := model.EventTypes()
	names := make([]string, len(known))
	for i, t := range known {
		names[i] = string(t)
	}
	return names
}

// dropReasons are all there are: a counter that shows up with its first count hides that count from an alert
// on its increase.
func dropReasons() []string {
	reasons := append([]string{dropBody, dropStream, dropPoll, dropSlowStream, dropBus}, coordinator.DropReasons()...)
	for _, r := range webhook.DropReasons() {
		reasons = append(reasons, dropWebhook+string(r))
	}
	return reasons
}

func attemptOutcomes() []string {
	return []string{
		string(webhook.OutcomeSuccess), string(webhook.OutcomeStatus), string(webhook.OutcomeTimeout),
		string(webhook.OutcomeRefused), string(webhook.OutcomeError), string(webhook.OutcomeCut),
	}
}
