package telemetry

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync/atomic"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/metric"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
)

// State has the values of the gauges, which are read at every scrape.
type State struct {
	query.Summary

	// ReplicaCount is 0 with the embedded store.
	ReplicaCount int
	// WebhookQueueDepth counts deliveries that are due or waiting for their next attempt.
	WebhookQueueDepth int
	// BusMessages counts the bus's messages since the start, by result. It is nil without a bus.
	BusMessages map[string]uint64
	// Elections are counted by state.
	Elections map[model.ElectionState]int
	// LongPolls counts requests that wait for a change.
	LongPolls int
	// Streams counts clients that hold an event stream open.
	Streams int
	// HeldHeartbeats counts the long-polling heartbeats that are waiting.
	HeldHeartbeats int
	// Lags has the lag of up to MaxLags declared subscriptions.
	Lags    []query.Lag
	Usages  []query.Usage
	Limited query.LimitCounts
}

// MaxGroups limits the values of the label "group". Further groups are summed up as otherGroups.
const MaxGroups = 100

// MaxLags is how many subscriptions have a series of their own.
const MaxLags = 1000

// MaxShares is how many of the largest groups have a series for each resource.
const MaxShares = 10

const otherGroups = "other"

// observeFunc records one value of a gauge with the given labels.
type observeFunc func(n int64, labels ...attribute.KeyValue)

// stateGauge is a gauge whose values are computed from a State.
type stateGauge struct {
	name, description string
	read              func(s *State, show observeFunc)
}

func stateGauges() []stateGauge {
	one := func(of func(s *State) int) func(*State, observeFunc) {
		return func(s *State, show observeFunc) { show(int64(of(s))) }
	}
	byGroup := func(of func(g *query.GroupSummary) int) func(*State, observeFunc) {
		return func(s *State, show observeFunc) {
			for i := range s.Groups {
				show(int64(of(&s.Groups[i])), attribute.String("group", s.Groups[i].Group))
			}
		}
	}
	return []stateGauge{
		{"coordsvc_group_health", "1 for a group's current health, and 0 for the other values.", showHealth},
		{
			"coordsvc_group_alarms", "Subscriptions or workers with an open alarm, by group and by the alarm's event.",
			showAlarms,
		},
		{"coordsvc_group_usage", "Usage of each shared resource, for the ten groups that use the most. Memory is an estimate in bytes.", showShares},
		{
			"coordsvc_rollouts_failing", "Rollouts whose version is failing, by group.",
			byGroup(alarmed(model.EventRolloutFailing)),
		},
		{
			"coordsvc_checkpoints_rewound", "Checkpoints that a restore has rewound, and that you have not yet undone or accepted.",
			byGroup(alarmed(model.EventSubscriptionRewound)),
		},
		{
			"coordsvc_checkpoints_unsaved", "Checkpoints that cannot be saved because of a limit, by group.",
			byGroup(alarmed(model.EventSubscriptionUnsaved)),
		},
		{"coordsvc_peers", "Peers, by group and status.", func(s *State, show observeFunc) {
			for _, g := range s.Groups {
				for _, status := range model.Statuses() { // also with 0, which an alert waits for
					n := g.Peers[status]
					show(int64(n), attribute.String("group", g.Group), attribute.String("status", string(status)))
				}
			}
		}},
		{
			"coordsvc_peers_stuck", "Peers whose work in flight makes no progress, by group.",
			byGroup(func(g *query.GroupSummary) int { return g.Stuck }),
		},
		{
			"coordsvc_peers_flapping", "Peers that repeatedly turned stale and recovered, by group.",
			byGroup(func(g *query.GroupSummary) int { return g.Flapping }),
		},
		{
			"coordsvc_peers_overdue", "Peers past their drain deadline that still report work, by group.",
			byGroup(func(g *query.GroupSummary) int { return g.Overdue }),
		},
		{
			"coordsvc_orphans_open", "Open orphans, including orderly handovers, by group.",
			byGroup(func(g *query.GroupSummary) int { return g.OpenOrphans }),
		},
		{
			"coordsvc_peers_missing", "Workers that a group lacks for its min_workers, once the alarm is raised.",
			byGroup(alarmed(model.EventSubscriptionUnderstaffed)),
		},
		{
			"coordsvc_subscriptions_orphaned", "Subscriptions with the alarm subscription.orphaned, by group.",
			byGroup(alarmed(model.EventSubscriptionOrphaned)),
		},
		{"coordsvc_subscriptions", "Placed and watched subscriptions, by group and condition.", showTally},
		{
			"coordsvc_subscriptions_crash_looping", "Watched subscriptions whose workers keep crashing, by group.",
			byGroup(func(g *query.GroupSummary) int { return g.InCrashLoops }),
		},
		{
			"coordsvc_subscriptions_declared", "Subscriptions that a workload declares or a worker offers, by group.",
			byGroup(func(g *query.GroupSummary) int { return g.Subscriptions.Declared }),
		},
		{
			"coordsvc_subscriptions_unserved", "Declared subscriptions whose alarm is raised, by group.",
			byGroup(alarmed(model.EventSubscriptionUnserved)),
		},
		{
			"coordsvc_subscriptions_paused", "Declared subscriptions that an operator has paused, by group.",
			byGroup(func(g *query.GroupSummary) int { return g.Subscriptions.Paused }),
		},
		{
			"coordsvc_subscriptions_stalled", "Subscriptions that have an owner but make no progress, by group.",
			byGroup(func(g *query.GroupSummary) int { return g.Stalled }),
		},
		{
			"coordsvc_places_used", "Subscriptions that are placed on a worker, by group.",
			byGroup(func(g *query.GroupSummary) int { return g.PlacesUsed }),
		},
		{
			"coordsvc_places_offered", "Total capacity of the healthy workers for placed work, by group.",
			byGroup(func(g *query.GroupSummary) int { return g.PlacesOffered }),
		},
		{
			"coordsvc_held_heartbeats", "Heartbeats that are currently open as long polls.",
			one(func(s *State) int { return s.HeldHeartbeats }),
		},
		{"coordsvc_elections", "Elections of workers, by state.", func(s *State, show observeFunc) {
			for state, n := range s.Elections {
				show(int64(n), attribute.String("state", string(state)))
			}
		}},
		{
			"coordsvc_long_polls", "Requests that wait for a change.",
			one(func(s *State) int { return s.LongPolls }),
		},
		{
			"coordsvc_part_ready", "1 while the store, bus, elector, token file or certificate can be used.",
			func(s *State, show observeFunc) {
				for _, p := range s.Parts {
					show(int64(boolToInt(p.Ready)), attribute.String("part", p.Name))
				}
			},
		},
		{
			"coordsvc_store_used_percent", "How full etcd or Redis is. It is 0 for another store, or without a known limit.",
			func(s *State, show observeFunc) {
				for _, p := range s.Parts {
					if p.Name == "store" {
						show(int64(p.Fill.Percent()))
					}
				}
			},
		},
		{
			"coordsvc_overloaded", "1 while writes queue for over a second, because the leader or its store is too slow.",
			one(func(s *State) int {
				return boolToInt(slices.ContainsFunc(s.Parts, func(p model.PartHealth) bool { return p.Overload > 0 }))
			}),
		},
		{
			"coordsvc_bus_info", "Always 1. The label kind is rabbitmq, redis, kafka or in-process.",
			func(s *State, show observeFunc) {
				for _, p := range s.Parts {
					if p.Name == "bus" {
						show(1, attribute.String("kind", p.Kind))
					}
				}
			},
		},
		{
			"coordsvc_leader",
			"1 while this replica leads.",
			one(func(s *State) int { return boolToInt(s.Leader.IsLeader) }),
		},
		{
			"coordsvc_epoch", "The epoch of the current leadership term.",
			func(s *State, show observeFunc) { show(int64(min(s.Leader.Epoch, math.MaxInt64))) },
		},
		{
			"coordsvc_replicas", "Registered replicas, including this one; 0 with the embedded store.",
			one(func(s *State) int { return s.ReplicaCount }),
		},
		{
			"coordsvc_crash_detection_suspended",
			"1 while the bus is down. Workers on the bus are not marked stale meanwhile.",
			one(func(s *State) int { return boolToInt(s.CrashDetectionSuspended) }),
		},
		{
			"coordsvc_service_alarms", "Open alarms about coordsvc itself, by the type of event that raises them.",
			showServiceAlarms,
		},
		{
			"coordsvc_webhook_queue_depth", "Webhook deliveries that wait for an attempt.",
			one(func(s *State) int { return s.WebhookQueueDepth }),
		},
		{
			"coordsvc_sse_clients", "Clients that hold an event stream open.",
			one(func(s *State) int { return s.Streams }),
		},
	}
}

func showHealth(s *State, show observeFunc) {
	for i := range s.Groups {
		g := &s.Groups[i]
		for _, level := range health.Levels() {
			show(int64(boolToInt(level == g.Health.Level)),
				attribute.String("group", g.Group), attribute.String("health", level.String()))
		}
	}
}

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}

// gauges show the state as it is at each scrape.
type gauges struct {
	source atomic.Pointer[func() State]
	folder groupFolder
}

// instrument registers the gauges, with one callback that reads the state once for all of them.
func (g *gauges) instrument(meter metric.Meter) error {
	// The bus counts its own messages, so this counter is read from the state too.
	messages, err := meter.Int64ObservableCounter("coordsvc_bus_messages_total",
		metric.WithDescription("Messages on the bus, by result."))
	faults := []error{err}
	badRuns, err := meter.Int64ObservableCounter("coordsvc_bad_runs_total",
		metric.WithDescription("Runs of subscriptions that ended badly. The label end is failed or crashed."))
	faults = append(faults, err)
	behind, err := meter.Float64ObservableGauge("coordsvc_subscription_behind_seconds",
		metric.WithDescription("Lag of each group's most delayed declared subscriptions, up to 1,000 series in total."))
	faults = append(faults, err)
	limited, err := meter.Int64ObservableCounter("coordsvc_group_limited_total",
		metric.WithDescription("How often a limit made coordsvc refuse a group's request or delete its oldest records."))
	faults = append(faults, err)
	steps, err := newStepInstruments(meter)
	faults = append(faults, err)
	all := []metric.Observable{
		messages, badRuns, behind, limited, steps.results, steps.seconds, steps.late, steps.lateness,
	}
	rows := stateGauges()
	instruments := make([]metric.Int64Observable, len(rows))
	for i, r := range rows {
		instruments[i], err = meter.Int64ObservableGauge(r.name, metric.WithDescription(r.description))
		faults = append(faults, err)
		all = append(all, instruments[i])
	}
	_, err = meter.RegisterCallback(func(_ context.Context, o metric.Observer) error {
		source := g.source.Load()
		if source == nil {
			return nil
		}
		s := (*source)()
		s.Groups = g.folder.fold(s.Groups)
		for i, r := range rows {
			r.read(&s, func(n int64, labels ...attribute.KeyValue) {
				o.ObserveInt64(instruments[i], n, metric.WithAttributes(labels...))
			})
		}
		for i := range s.Groups {
			observeBadRuns(o, badRuns, &s.Groups[i])
			steps.observe(o, &s.Groups[i])
		}
		observeLimited(o, limited, s.Limited)
		for i := range s.Lags {
			lag := &s.Lags[i]
			o.ObserveFloat64(behind, lag.BehindSeconds, metric.WithAttributes(
				attribute.String("group", lag.Group), attribute.String("subscription", lag.Subscription)))
		}
		for result, n := range s.BusMessages {
			o.ObserveInt64(messages, int64(min(n, math.MaxInt64)),
				metric.WithAttributes(attribute.String("result", result)))
		}
		return nil
	}, all...)
	return errors.Join(append(faults, err)...)
}

func observeBadRuns(o metric.Observer, counter metric.Int64Observable, g *query.GroupSummary) {
	for end, n := range map[model.RunEnd]int{model.RunFailed: g.BadRuns.Failed, model.RunCrashed: g.BadRuns.Crashed} {
		o.ObserveInt64(counter, int64(n),
			metric.WithAttributes(attribute.String("group", g.Group), attribute.String("end", string(end))))
	}
}

func showServiceAlarms(s *State, show observeFunc) {
	open := map[model.EventType]int{}
	for _, t := range s.ServiceAlarms {
		open[t.Event] += t.Count
	}
	for _, alarm := range notify.Alarms() {
		if alarm.IsAboutService() {
			show(int64(open[alarm.Raised]), attribute.String("type", string(alarm.Raised)))
		}
	}
}
