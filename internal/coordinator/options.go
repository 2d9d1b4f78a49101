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
	"github.com/coordsvc/coordsvc/internal/state/seal"
)

// Options configures New. All but Store, Elector, Rules and Limits have defaults.
type Options struct {
	Store ledger.Store
	// StoreKind is the name of the store's engine in health reports.
	StoreKind string
	// LeaseSettings names the settings that let a leader outlast a slow store, for the text of an alarm.
	LeaseSettings string
	// Origin names this service in its backups.
	Origin ledger.Origin
	// Keys returns the keys that encrypt the stored secrets; default: none.
	Keys    func() seal.Keys
	Elector ports.Elector
	Rules   rules.Rules
	Limits  model.Limits
	// JournalSize is how many events are kept (10,000).
	JournalSize int
	// AuditSize is how many records the audit keeps (10,000).
	AuditSize int
	// TokenFile is the token file whose changes are audited, or nil.
	TokenFile TokenFile
	// AutoAssign has the groups whose unclaimed orphans are assigned automatically.
	AutoAssign map[string]AutoAssign
	// Bus is where the coordinator publishes shutdown notifications, assignments and each worker's subscription list.
	// If PublishHeartbeats is set, heartbeats that arrive over HTTP are published there too.
	Bus               ports.Bus
	PublishHeartbeats bool
	// Parts returns the health of the elector and the bus. Replicas returns the registered replicas.
	Parts    func() []model.PartHealth
	Replicas func() []model.ReplicaView
	// StoreTimeout is how long a command waits for the store (5 s). After that it fails, although it may still be
	// stored.
	StoreTimeout time.Duration
	Now          func() time.Time
	// Jitter returns a random number in [0,1).
	Jitter  func() float64
	Logger  *slog.Logger
	Metrics ports.Metrics
	// Tracer creates a span for the time that a request spends waiting for the store, and starts the traces of
	// crashes and alarms.
	Tracer trace.Tracer
	// Actor returns the name of the operator who sent a request. The request's events include it.
	Actor func(context.Context) string
}

func (o *Options) setDefaults() {
	o.JournalSize = cmp.Or(o.JournalSize, 10_000)
	o.AuditSize = cmp.Or(o.AuditSize, 10_000)
	o.StoreTimeout = cmp.Or(o.StoreTimeout, 5*time.Second)
	o.Rules.AssignmentTTL = cmp.Or(o.Rules.AssignmentTTL, 10*time.Minute)
	o.Rules.DirectiveTTL = cmp.Or(o.Rules.DirectiveTTL, 10*time.Minute)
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
