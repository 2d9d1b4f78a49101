package coordinator

import (
	"cmp"
	"context"
	"log/slog"
	"math/rand/v2"
	"time"

	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/rules"
)

// Options configures New. All but Store, Elector, Rules and Limits have defaults.
type Options struct {
	Store ledger.Store
	// StoreKind names the store where its health is shown.
	StoreKind string
	Elector   ports.Elector
	Rules     rules.Rules
	Limits    model.Limits
	// JournalSize is how many events are kept (10,000).
	JournalSize int
	// AutoAssign names the groups of which the work that nobody takes over is assigned.
	AutoAssign map[string]AutoAssign
	// Bus tells workers of shutdowns and assignments, and where PublishHeartbeats is set, of heartbeats that
	// came over HTTP.
	Bus               ports.Bus
	PublishHeartbeats bool
	// Parts are what this replica depends on besides the store, Replicas those that are registered.
	Parts    func() []model.PartHealth
	Replicas func() []model.ReplicaView
	// Patience is how long a change may wait for the store (5 s): it may come to be made all the same.
	Patience time.Duration
	Now      func() time.Time
	// Jitter returns a number in [0,1).
	Jitter  func() float64
	Logger  *slog.Logger
	Metrics ports.Metrics
	// Tracer records what requests wait for.
	Tracer trace.Tracer
	// Actor names the operator behind a call, for the events that it causes.
	Actor func(context.Context) string
}

func (o *Options) setDefaults() {
	o.JournalSize, o.Patience = cmp.Or(o.JournalSize, 10_000), cmp.Or(o.Patience, 5*time.Second)
	o.Rules.AssignmentTTL, o.Rules.DirectiveTTL = cmp.Or(o.Rules.AssignmentTTL, 10*time.Minute),
		cmp.Or(o.Rules.DirectiveTTL, 10*time.Minute)
	o.Rules.MaxSubscriptions = o.Limits.Subscriptions
	o.Rules.MaxDrain = o.Limits.MaxDrain
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Jitter == nil {
		o.Jitter = rand.Float64
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Tracer == nil {
		o.Tracer = noop.NewTracerProvider().Tracer("")
	}
	if o.Actor == nil {
		o.Actor = func(context.Context) string { return "" }
	}
	if o.Bus == nil {
		o.Bus = ports.NoBus{}
	}
	if o.Metrics == nil {
		o.Metrics = ports.NoMetrics{}
	}
	if o.Parts == nil {
		o.Parts = func() []model.PartHealth { return nil }
	}
	if o.Replicas == nil {
		o.Replicas = func() []model.ReplicaView { return nil }
	}
}
