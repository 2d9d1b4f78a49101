package app

import (
	"net/http"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/telemetry"
)

// The labels for what HTTP and the bus drop at a limit. The coordinator and the webhooks count their own drops.
const (
	dropBody       = "body_too_large"
	dropStream     = "stream_limit"
	dropPoll       = "long_poll_limit"
	dropSlowStream = "stream_too_slow"
	dropConnection = "connection_limit"
	dropBus        = "bus_queue_full"
)

// observe records the metrics of a finished request.
func (p *parts) observe(method, route string, status int, elapsed time.Duration) {
	switch {
	case status == http.StatusRequestEntityTooLarge:
		p.metrics.Dropped(dropBody, 1)
	case status == http.StatusTooManyRequests && method == http.MethodGet && route == "/v1/events":
		p.metrics.Dropped(dropStream, 1)
	case status == http.StatusTooManyRequests && method == http.MethodGet:
		p.metrics.Dropped(dropPoll, 1) // the only reads with a limit are streams and long polls
	}
	if route == "" {
		route = "other"
	}
	p.metrics.ObserveRequest(route, method, status, elapsed)
}

func (p *parts) metricsHandler() http.Handler {
	whole := p.metrics.Handler()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if team := auth.TeamOf(r.Context()); team.Restricted() {
			p.metrics.TeamHandler(p.gaugesFor(team)).ServeHTTP(w, r)
			return
		}
		whole.ServeHTTP(w, r)
	})
}

// gaugesFor returns the values of the gauges for a team's groups.
func (p *parts) gaugesFor(team model.Team) telemetry.State {
	reader := p.coordinator.Reader()
	s := telemetry.State{Summary: reader.SummaryOf(team)}
	if !p.replica.Active() {
		s.Groups = nil // only the leader reports on workers
		s.ServiceAlarms = nil
		return s
	}
	s.Lags = reader.DeclaredLags(team, telemetry.MaxLags)
	s.Usages = reader.Usages(team, telemetry.MaxShares)
	s.Limited = reader.LimitCounts(team)
	return s
}

// gauges returns the values of the gauges. It also counts what the streams and the bus have dropped since the last
// scrape.
func (p *parts) gauges() telemetry.State {
	s := p.gaugesFor(model.Team{})
	s.LongPolls = p.api.Polls()
	p.counted.Lock()
	defer p.counted.Unlock()
	catchUp := func(reason string, last *uint64, now uint64) {
		p.metrics.Dropped(reason, int(now-*last))
		*last = now
	}
	var cut uint64
	s.Streams, cut = p.api.Streams()
	catchUp(dropSlowStream, &p.counted.slowStreams, cut)
	if p.broker != nil {
		b := p.broker.Stats()
		catchUp(dropBus, &p.counted.busDrops, b.Dropped)
		s.BusMessages = map[string]uint64{
			"published": b.Published, "confirmed": b.Confirmed, "refused": b.Refused, "consumed": b.Consumed,
			"own": b.Own, "poison": b.Poison, "poison_lost": b.PoisonLost, "unrecognised": b.Unrecognised,
		}
	}
	if p.clustered() {
		s.ReplicaCount = p.replica.Count()
	}
	if p.replica.Active() {
		s.Elections = p.coordinator.Reader().ElectionCounts()
		s.WebhookQueueDepth = p.webhooks.Pending()
		s.HeldHeartbeats = p.coordinator.Reader().HeldHeartbeats()
	}
	return s
}

type dropCounts struct {
	sync.Mutex

	slowStreams, busDrops uint64
}

func dropReasons() []string {
	return []string{
		dropBody, dropStream, dropPoll, dropSlowStream, dropBus, dropConnection, ports.DroppedPeerLimit,
		"webhook_" + notify.DeadQueueFull, "webhook_" + notify.DeadExhausted, "webhook_" + notify.DeadGone,
	}
}
