package app

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/telemetry"
)

// The timeouts of the steps of a stop, which add up to less than ten seconds.
const (
	webhookGrace   = 500 * time.Millisecond
	webhookLimit   = time.Second
	releaseLimit   = 2 * time.Second
	httpLimit      = 4 * time.Second
	busLimit       = time.Second
	termLimit      = 2 * time.Second
	flushLimit     = time.Second
	telemetryLimit = 500 * time.Millisecond
)

// Run runs the service until ctx ends, and then stops it in order. It returns an error only if a component has failed,
// or the store could not be closed.
func Run(ctx context.Context, o Options) error {
	if err := o.Validate(); err != nil {
		return err
	}
	log, err := newLogger(&o)
	if err != nil {
		return err
	}
	// Take the port first. A second process that is started by mistake then fails before it opens the store.
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", o.Listen)
	if err != nil {
		return fmt.Errorf("listen on %s: %w", o.Listen, err)
	}
	p, err := build(ctx, o, listener.Addr(), log)
	if err != nil {
		if ctx.Err() != nil && errors.Is(err, context.Canceled) {
			err = nil // a stop during startup is not an error
		}
		return errors.Join(err, listener.Close())
	}
	handler := serveWithoutBasePath(p.replica, o.BasePath)
	if len(o.TrustedProxies) > 0 { // a proxy may name another host, so both are checked
		handler = behindProxies(requireKnownHost(handler, &o), o.TrustedProxies)
	}
	handler = requireKnownHost(handler, &o)
	r := &runningService{parts: p, server: NewServer(handler, p.log), failed: make(chan error, 1)}
	r.listener = limitConnections(r.server, listener, &connLimiter{
		basePath:    o.BasePath,
		limit:       func() int { return connectionLimit(!p.replica.Active() && p.clustered()) },
		outOfMemory: p.memory.Exhausted,
		exempt:      func(path string) bool { return p.contract.Local(strings.TrimPrefix(path, o.BasePath)) },
		refused:     func() { p.replica.RecordRejection("open files") },
	})
	if o.OwnsProcess {
		pacing, end := context.WithCancel(context.WithoutCancel(ctx))
		defer end()
		go p.memory.Run(pacing)
	}
	r.startServing(ctx)
	fault := r.start(ctx)
	if fault == nil && ctx.Err() == nil {
		r.announce()
		fault = r.wait(ctx)
	}
	return errors.Join(fault, r.stop())
}

func newLogger(o *Options) (*slog.Logger, error) {
	if o.LogOutput == nil {
		o.LogOutput = os.Stderr
	}
	if o.Level == nil {
		o.Level = new(slog.LevelVar)
		o.Level.Set(o.LogLevel)
	}
	return telemetry.NewLogger(o.LogOutput, o.LogFormat, o.Level)
}

// firstTermLimit is how long the start waits for a leader.
const firstTermLimit = time.Second

// runningService is a service that has started. Each component has its own context, because they stop one after
// another.
type runningService struct {
	*parts

	listener net.Listener
	server   *http.Server

	// Each task is nil until it is started.
	coordinating, delivering, electing, tracking, admitting, rekeying, watchingMounts *task
	// failed receives the first error of a part that was not asked to stop.
	failed chan error
}

// task is one running component.
type task struct {
	name string
	end  context.CancelFunc
	done chan struct{}
}

// launch runs a component until its task is stopped. If the component returns earlier, the whole service fails.
func (r *runningService) launch(ctx context.Context, name string, run func(context.Context) error) *task {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	t := &task{name: name, end: cancel, done: make(chan struct{})}
	go func() {
		defer close(t.done)
		err := run(ctx)
		if ctx.Err() != nil {
			if err != nil && !errors.Is(err, context.Canceled) {
				r.log.Error("a part did not stop cleanly", "part", name, "error", err)
			}
			return
		}
		if err == nil {
			err = errors.New("ended by itself")
		}
		select {
		case r.failed <- fmt.Errorf("%s: %w", name, err):
		default: // another part failed first
		}
	}()
	return t
}

// stop stops the component, if it was started, and waits for it up to a limit.
func (t *task) stop(limit time.Duration, log *slog.Logger) {
	if t == nil {
		return
	}
	t.end()
	select {
	case <-t.done:
		return
	default:
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-t.done:
	case <-timer.C:
		log.Warn("a part took too long to stop", "part", t.name, "limit_seconds", limit.Seconds())
	}
}

// startServing starts the HTTP server and the store's background work. Until the state is loaded, only the probes
// respond.
func (r *runningService) startServing(ctx context.Context) {
	if r.tokens != nil {
		r.admitting = r.launch(ctx, "token file", r.tokens.Run)
	}
	if r.options.SecretKeyFile != "" {
		r.rekeying = r.launch(ctx, "key file", r.keyFile.Run)
	}
	if len(r.mounts.files) > 0 {
		r.watchingMounts = r.launch(ctx, "mounted files", r.mounts.run)
	}
	go func() {
		serve := r.server.Serve
		if r.certificate != nil {
			r.server.TLSConfig = r.certificate.ServerConfig()
			serve = func(l net.Listener) error { return r.server.ServeTLS(l, "", "") }
		}
		if err := serve(r.listener); !errors.Is(err, http.ErrServerClosed) {
			select {
			case r.failed <- fmt.Errorf("serve HTTP: %w", err):
			default:
			}
		}
	}()
}

// start joins the election and begins to serve. It waits briefly for a leader, so that the first requests need not
// wait.
func (r *runningService) start(ctx context.Context) error {
	hasLeader := r.replica.LeaderChanged()
	r.coordinating = r.launch(ctx, "coordinator", r.coordinator.Run)
	r.delivering = r.launch(ctx, "webhooks", r.webhooks.Run)
	r.tracking = r.launch(ctx, "cluster", func(ctx context.Context) error {
		return r.replica.Run(ctx, func() func() { return r.startBus(ctx) })
	})
	r.electing = r.launch(ctx, "elector", r.elector.Run)
	select {
	case fault := <-r.failed:
		return fault
	case <-hasLeader:
	case <-time.After(firstTermLimit):
	case <-ctx.Done():
	}
	return nil
}

// startBus connects to the bus for one term as leader, and returns the function that disconnects. Standbys do not use
// the bus.
func (r *runningService) startBus(ctx context.Context) (stop func()) {
	var consuming *task
	if r.broker != nil {
		consuming = r.launch(ctx, "bus", func(ctx context.Context) error { return r.broker.Run(ctx, r.coordinator) })
	}
	return func() { consuming.stop(busLimit, r.log) }
}

func (r *runningService) wait(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return nil
	case err := <-r.failed:
		r.log.Error("a part failed, stopping", "error", err)
		return err
	}
}

// announce logs the service's address, and a first command to try.
func (r *runningService) announce() {
	address := r.listener.Addr()
	base := r.options.scheme() + "://" + dialableAddress(address) + r.options.BasePath
	log := r.log.With("listen", address.String(), "dashboard", base+"/", "identity", r.options.Identity,
		"store", r.storeKind, "bus", r.bus.Health().Kind)
	if !r.clustered() {
		dir, err := filepath.Abs(r.options.DataDir)
		if err != nil {
			dir = r.options.DataDir
		}
		log = log.With("data_dir", dir)
	} else {
		log = log.With("cluster", r.options.Cluster)
	}
	log.Info("coordsvc is up", "version", r.options.Build.Version)
	r.log.Info("try it", "command", "curl "+base+"/v1/summary")
	for _, warning := range r.options.Warnings {
		r.log.Warn("setting ignored", "reason", warning)
	}
	if host, _, _ := net.SplitHostPort(address.String()); r.options.InContainer && isLoopback(host) {
		r.log.Warn("listening on the container's loopback: published ports reach it only with --listen 0.0.0.0:8080")
	}
	if r.options.OnListening != nil {
		r.options.OnListening(address)
	}
	if r.options.OnDashboard != nil {
		r.options.OnDashboard(base + "/")
	}
}

// dialableAddress returns an address that a client can connect to, so it replaces a wildcard.
func dialableAddress(a net.Addr) string {
	host, port, err := net.SplitHostPort(a.String())
	if err != nil {
		return a.String()
	}
	if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port)
}

// stop stops the components in the order that the package's documentation gives.
func (r *runningService) stop() error {
	began := time.Now()
	r.log.Info("stopping")
	r.replica.Stop()
	r.delivering.stop(webhookLimit, r.log)
	if r.clustered() {
		r.release() // this replica now forwards its requests to the next leader
	}
	r.drainHTTP()
	r.tracking.stop(termLimit, r.log)
	r.electing.stop(releaseLimit, r.log)
	r.coordinating.stop(flushLimit, r.log)
	r.admitting.stop(flushLimit, r.log)
	r.rekeying.stop(flushLimit, r.log)
	r.watchingMounts.stop(flushLimit, r.log)
	err := r.close(r.log)
	r.log.Info("stopped", "seconds", time.Since(began).Seconds())
	return err
}

// release gives up the leadership, and keeps tracking who leads.
func (r *runningService) release() {
	if err := r.elector.Release(context.Background()); err != nil {
		r.log.Warn("leadership was not released, and ends with its session", "error", err)
	}
}

func (r *runningService) drainHTTP() {
	ctx, cancel := context.WithTimeout(context.Background(), httpLimit)
	defer cancel()
	err := r.server.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		r.log.Warn("requests did not finish in time; closing their connections")
		err = r.server.Close()
	}
	if err != nil && !strings.Contains(err.Error(), net.ErrClosed.Error()) {
		r.log.Error("closing HTTP failed", "error", err)
	}
}
