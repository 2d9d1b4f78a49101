package api

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/auth/ratelimit"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// Options configures New. Service, Webhooks and Spec are required.
type Options struct {
	Service  *coordinator.Coordinator
	Webhooks *webhook.Webhooks
	// Spec is openapi.yaml. The API serves it, with the base path filled in, and renders it at /docs.
	Spec *contract.Contract
	// Calls are the access rules. The default is those of Spec.
	Calls  map[string]*contract.Call
	Logger *slog.Logger
	// Now is the clock for measuring requests. The default is time.Now.
	Now func() time.Time

	// Access authenticates requests. If it is nil, every caller may do everything.
	Access Access
	// Limiter limits the rate of requests. By default, there is no general limit.
	Limiter *ratelimit.Limiter
	// OnRejected is called with one of auth.RefusalReasons for each rejected request. It may be nil.
	OnRejected func(reason string)

	// Ready reports whether this replica should get traffic, and if not, why. /readyz adds the dependencies that are
	// unavailable. By default, the replica is always ready.
	Ready func() (ready bool, reasons []string)
	// Term returns the context of the leader's term, with which streams and long polls end. By default, it never ends.
	Term func() context.Context
	// Metrics serves /metrics. If it is nil, that path gets a 404.
	Metrics http.Handler
	// Web serves every path outside the API. If it is nil, those paths get a 404. It sees paths without BasePath, and
	// may replace the security headers.
	Web http.Handler
	// Observe, if set, is called after each response. route is the path's template, or "" for the dashboard and for
	// unknown paths.
	Observe func(method, route string, status int, elapsed time.Duration)
	// Tracer records all requests but probes and streams. It may be nil.
	Tracer trace.Tracer

	// BasePath is where an ingress mounts the service, such as /coordsvc. It is removed from requests' paths, and added
	// to Location headers.
	BasePath string
	// DashboardURL is the dashboard's address in a browser, or "" if nobody has set it.
	DashboardURL string

	// MaxBody and MaxBatchBody limit the size of a body in bytes. The defaults are 1 MiB, and 8 MiB for a batch of
	// heartbeats.
	MaxBody, MaxBatchBody int64
	// MaxBatch limits the heartbeats in a batch. The default is 10,000.
	MaxBatch int
	// MaxStreams limits the open event streams. The default is 1,000.
	MaxStreams int
	// MaxPolls limits the waiting long polls. The default is 1,000.
	MaxPolls int
	// StreamKeepAlive is the longest time for which a stream sends nothing. The default is 15 s.
	StreamKeepAlive time.Duration
	// StreamWriteTimeout is how long a stream's client may not read before it is disconnected. The default is 10 s.
	StreamWriteTimeout time.Duration
}

func (o Options) withDefaults() Options {
	if o.Calls == nil && o.Spec != nil {
		o.Calls = o.Spec.Calls
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Limiter == nil {
		o.Limiter = ratelimit.New(ratelimit.Options{})
	}
	if o.Term == nil {
		o.Term = context.Background
	}
	if o.Ready == nil {
		o.Ready = func() (bool, []string) { return true, nil }
	}
	o.MaxBody = cmp.Or(o.MaxBody, 1<<20)
	o.MaxBatchBody = cmp.Or(o.MaxBatchBody, 8<<20)
	o.MaxBatch = cmp.Or(o.MaxBatch, 10_000)
	o.MaxStreams = cmp.Or(o.MaxStreams, 1000)
	o.MaxPolls = cmp.Or(o.MaxPolls, 1000)
	o.StreamKeepAlive = cmp.Or(o.StreamKeepAlive, 15*time.Second)
	o.StreamWriteTimeout = cmp.Or(o.StreamWriteTimeout, 10*time.Second)
	return o
}
