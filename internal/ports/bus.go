package ports

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Bus carries heartbeats, shutdown notifications and assignments between replicas and workers. A bus never delivers a
// replica's own messages back to it.
type Bus interface {
	// PublishHeartbeat mirrors a heartbeat that arrived over HTTP. It never waits. If it cannot send at once, it drops
	// the heartbeat, because the next one comes soon.
	PublishHeartbeat(ctx context.Context, hb model.Heartbeat)
	PublishShutdown(ctx context.Context, n model.Shutdown) error
	PublishAssignment(ctx context.Context, a model.Assignment) error
	Health() model.PartHealth
}

// NoBus is the Bus of a service without a broker. It discards every message.
type NoBus struct{ Since time.Time }

// PublishHeartbeat implements Bus.
func (NoBus) PublishHeartbeat(context.Context, model.Heartbeat) {}

// PublishShutdown implements Bus.
func (NoBus) PublishShutdown(context.Context, model.Shutdown) error { return nil }

// PublishAssignment implements Bus.
func (NoBus) PublishAssignment(context.Context, model.Assignment) error { return nil }

// Health implements Bus.
func (b NoBus) Health() model.PartHealth {
	return model.PartHealth{Name: "bus", Kind: "in-process", Ready: true, Since: b.Since}
}
