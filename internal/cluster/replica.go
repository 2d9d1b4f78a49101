package cluster

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/wire"
	"github.com/coordsvc/coordsvc/internal/ports"
)

// Options configures New. Tracer, DialTLS, URL and Causes may be nil.
type Options struct {
	Elector     ports.Elector
	Coordinator *coordinator.Coordinator
	Contract    Routes
	BasePath    string
	// Self describes this replica to the leader.
	Self Status
	// URL returns the address at which the other replicas reach this one.
	URL func(context.Context) string
	// Clustered is false for a single replica on the embedded store.
	Clustered bool
	// ReadOnly hides the dashboard's actions from the callers of this replica.
	ReadOnly bool
	// Wait is how long a request waits for a leader.
	Wait   time.Duration
	Logger *slog.Logger
	Tracer trace.Tracer
	// OnForwarded is called after each forwarded request, for metrics.
	OnForwarded func(answered bool)
	// OnRejected is called when a limit of this replica rejects a request, for metrics.
	OnRejected func()
	// Causes returns the reasons why there is no leader, as far as the request's caller may see them.
	Causes func(*http.Request) []string
	// DialTLS connects to replicas with https:// URLs.
	DialTLS func(ctx context.Context, network, address string) (net.Conn, error)
}

// Replica handles requests while it is the leader, and forwards them otherwise.
type Replica struct {
	*forwarder
	*registry

	// Handler serves the API and the dashboard. Set it before the first request.
	Handler http.Handler
	// active is true from the start of this replica's term as leader until it learns of a newer term.
	active atomic.Bool
	term   atomic.Pointer[context.Context]
	// stoppedLeadingAt is when an active replica stopped leading, for any reason. It is nil while it leads.
	stoppedLeadingAt atomic.Pointer[time.Time]
	// contactAt is when the leader last accepted a status report. It is nil if the last report failed.
	contactAt atomic.Pointer[time.Time]
	// replicaURL caches the result of Options.URL. Only runStatusReports uses it.
	replicaURL string
	offers     leadOffers
}

// New returns a replica. Call Run to track the leader.
func New(o Options) *Replica {
	r := &Replica{forwarder: newForwarder(o), registry: newRegistry(o.Self, o.Logger)}
	r.term.Store(&r.stopping)
	return r
}

const (
	shutdownPath = "/v1/shutdowns"
	// shutdownTimeout limits the forwarding of a shutdown notification. It is longer than a leader waits for its store.
	shutdownTimeout = 10 * time.Second
)

// ServeHTTP implements http.Handler.
func (r *Replica) ServeHTTP(w http.ResponseWriter, in *http.Request) {
	path := strings.TrimPrefix(in.URL.Path, r.opts.BasePath)
	if path == LifelinePath && !IsForwarded(in) {
		r.serveLifeline(w, in)
		return
	}
	r.route(w, in, path)
}

// route decides whether this replica handles a request itself or forwards it to the leader.
func (r *Replica) route(w http.ResponseWriter, in *http.Request, path string) {
	readsPage := (in.Method == http.MethodGet || in.Method == http.MethodHead) && !strings.HasPrefix(path, "/v1/")
	switch {
	case IsForwarded(in):
		r.serveForwarded(w, in, path)
	case r.opts.Contract.Local(path) || strings.HasPrefix(path, "/static/") || wire.IsManual(path):
		if path == "/readyz" && r.opts.Clustered && r.hasContact() {
			w.Header().Set(headerContact, "true")
		}
		r.Handler.ServeHTTP(w, in)
	case r.opts.Clustered && r.freezeDetector.frozeRecently():
		r.refuse(w, in, "Nothing was done: "+errPaused.Error()+".")
	case r.Leads(), readsPage && r.Active() && r.opts.Elector.Address() == ports.Address{}: // see AsOf
		r.Handler.ServeHTTP(w, in)
	case path == shutdownPath: // its sender may exit while it waits for a leader
		ctx, cancel := context.WithTimeout(context.WithoutCancel(in.Context()), r.opts.Wait+shutdownTimeout)
		defer cancel()
		r.forward(w, in.WithContext(ctx))
	default:
		r.forward(w, in)
	}
}

func (r *Replica) serveForwarded(w http.ResponseWriter, in *http.Request, path string) {
	original, signed := r.verify(in)
	switch {
	case !signed || !r.Leads() || r.freezeDetector.frozeRecently():
		refuseNotExecuted(w)
	// The signature alone is not enough, because a standby signs every forwarded request.
	case path == statusPath && original.RemoteAddr == replicaCaller:
		r.serveStatus(w, in)
	case path == closedPath && original.RemoteAddr == replicaCaller:
		r.serveClose(w, in)
	default:
		r.Handler.ServeHTTP(w, original)
	}
}

// Active reports whether this replica was the leader of the newest term that it knows of, even if its lease has lapsed.
func (r *Replica) Active() bool { return r.active.Load() }

// Leads reports whether this replica is the leader and is serving requests.
func (r *Replica) Leads() bool { return r.Active() && r.opts.Elector.IsLeader() }

// Term returns a context that ends with this replica's newest term, or with Stop. Streams and long polls end with it,
// so that their callers move to the next leader.
func (r *Replica) Term() context.Context { return *r.term.Load() }

// AsOf returns the time at which this replica stopped leading, while it still shows its old data because there is no
// new leader. It returns zero otherwise.
func (r *Replica) AsOf() time.Time {
	if !r.Active() || r.opts.Elector.IsLeader() {
		return time.Time{}
	}
	return *cmp.Or(r.stoppedLeadingAt.Load(), new(time.Now()))
}

// Run tracks the leader until ctx ends. It calls lead whenever this replica becomes the leader, and the returned stop
// function when that term ends.
func (r *Replica) Run(ctx context.Context, lead func() (stop func())) error {
	var beside, ending sync.WaitGroup
	defer r.close()
	defer beside.Wait()
	defer ending.Wait()
	beside.Go(func() { r.freezeDetector.run(ctx) })
	beside.Go(func() { r.runStatusReports(ctx) })
	for {
		var fence model.Fence
		r.trackUntil(ctx, func() (leads bool) {
			fence, leads = r.opts.Elector.Fence()
			return leads && r.opts.Coordinator.Serves()
		})
		if ctx.Err() != nil {
			return ctx.Err()
		}
		term, end := context.WithCancel(r.stopping)
		r.term.Store(&term)
		r.reset()
		ending.Wait()
		stop := lead()
		r.active.Store(true)
		r.log.Info("became active leader", "epoch", fence.Epoch)
		r.trackUntil(ctx, func() bool { return r.opts.Elector.Epoch() != fence.Epoch })
		r.active.Store(false)
		end()
		ending.Go(stop) // a slow broker must not delay forwarding to the next leader
	}
}

// trackUntil passes each change of the leader to the forwarder, until done returns true or ctx ends.
func (r *Replica) trackUntil(ctx context.Context, done func() bool) {
	for ctx.Err() == nil {
		changed := r.opts.Elector.Changed()
		started := r.opts.Coordinator.Started()
		address := r.opts.Elector.Address()
		if !r.opts.Elector.IsLeader() {
			r.stoppedLeadingAt.CompareAndSwap(nil, new(time.Now()))
		} else {
			r.stoppedLeadingAt.Store(nil)
			if !r.Active() {
				address = ports.Address{} // elected, but not serving yet
			}
		}
		r.setLeader(address)
		if done() {
			return
		}
		select {
		case <-changed:
		case <-started:
		case <-ctx.Done():
		}
	}
}

// Ready reports whether this replica should get traffic. It stays ready if all replicas lose the store. Without any
// ready replica, callers would get no Retry-After and operators no dashboard.
func (r *Replica) Ready() (bool, []string) {
	notAdmitted := r.admissionProblem()
	switch since := r.unreachableSince.Load(); {
	case r.stopping.Err() != nil:
		return false, []string{"stopping"}
	case r.opts.Coordinator.Loading():
		return false, []string{"starting: the store is not loaded yet"}
	case r.last.Load() == nil:
		return false, []string{noLeaderYet}
	case r.isolated():
		return false, []string{errIsolated.Error()}
	case since != nil && time.Since(*since) > replicaTimeout && r.Leads():
		return false, []string{"this replica leads, but does not reach itself at its --replica-url"}
	case since != nil && time.Since(*since) > replicaTimeout:
		return false, []string{"the leader has not been reached for " + time.Since(*since).Round(time.Second).String()}
	case r.opts.Clustered && notAdmitted != "":
		return false, []string{notAdmitted}
	}
	return true, nil
}

// Routes is what a replica must know about the API's routes.
type Routes interface {
	// Local reports whether each replica serves a path itself.
	Local(path string) bool
	// Repeatable reports whether a request may be retried after its response was lost.
	Repeatable(method, escapedPath string) bool
}
