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

// Options are what the HTTP entrance is built from. Service, Webhooks and Spec are required.
type Options struct {
	Service  *coordinator.Coordinator
	Webhooks *webhook.Webhooks
	// Spec is openapi.yaml, served as it is (but for the base path) and rendered as the reference page.
	Spec *contract.Contract
	// Calls are the access rules. The default is those of Spec.
	Calls  map[string]*contract.Call
	Logger *slog.Logger
	// Now is the clock that times requests; default time.Now.
	Now func() time.Time

	// Access authenticates requests. If it is nil, every caller may do everything.
	Access Access
	// Limiter limits the rate of requests; default: no general limit.
	Limiter *ratelimit.Limiter
	// Refused, if set, hears why a request was refused: one of auth.RefusalReasons.
	Refused func(reason string)

	// Ready says whether this replica should get traffic, and what is missing. Parts of the service that are away are
	// reported besides. Default: always ready.
	Ready func() (ready bool, reasons []string)
	// Term returns the context with which streams and long polls end. Default: never.
	Term func() context.Context
	// Metrics serves /metrics; nil answers 404 there.
	Metrics http.Handler
	// Web serves every path that is not the API's; nil answers 404 there. It sees paths without BasePath and may
	// replace the security headers set for it.
	Web http.Handler
	// Observe, if set, hears of every request once it has been answered. route is the path's template, "" for Web and
	// unknown paths.
	Observe func(method, route string, status int, elapsed time.Duration)
	// Tracer records all requests but probes and streams. It may be nil.
	Tracer trace.Tracer

	// BasePath is where an ingress mounts the service, like /coordsvc; it is cut from paths and put before Locations.
	BasePath string
	// DashboardURL is the dashboard's address in a browser, or "" if nobody has set it.
	DashboardURL string

	// MaxBody and MaxBatchBody bound bodies in bytes: 1 MiB, and 8 MiB for a batch of heartbeats.
	MaxBody, MaxBatchBody int64
	// MaxBatch bounds how many heartbeats a batch may hold: 10,000.
	MaxBatch int
	// MaxStreams bounds how many clients may stream events at once: 1,000.
	MaxStreams int
	// MaxPolls bounds how many requests may wait for a change at once: 1,000.
	MaxPolls int
	// StreamKeepAlive is the longest silence of a stream: 15 s.
	StreamKeepAlive time.Duration
	// StreamWriteTimeout cuts a client that does not read: 10 s.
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
