package consulelector

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/consul/api"
	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/elector"
)

const (
	// checkInterval and checkTimeout determine how soon Consul notices a killed replica, and a frozen one.
	checkInterval, checkTimeout = time.Second, 3 * time.Second
	// agentTimeout limits a request to the agent during a check. It is below checkTimeout.
	agentTimeout = 2 * time.Second
	// deregisterAfter is when Consul removes a failing check. It is the minimum that Consul allows.
	deregisterAfter = time.Minute
	// maxProbeAge is how recently Consul must have called the check for it to count as working.
	maxProbeAge = 5 * time.Second
	// syncTimeout is how long to wait for Consul's servers to learn of the check, before creating a session without it.
	syncTimeout = 5 * time.Second
	syncRetry   = 100 * time.Millisecond
	// trialEvery is how often a leader whose session has no check tries whether a new one could have it.
	trialEvery = 2 * time.Second
)

var errNotProbed = errors.New("Consul's agent has not called the check recently") //nolint:staticcheck // Consul is a name

// check is the health check that Consul's agent runs against this process, so that the session ends when the process
// dies instead of at the end of its TTL. The check has its own listener, so that load on the API cannot fail it.
type check struct {
	lock     *lock
	id       string
	url      string
	listener net.Listener
	// probed is the time of Consul's last call, on the clock of elector.Elapsed, or 0 before the first.
	probed atomic.Int64
	// failure says why the check does not work. It is "" while the check works, and nil until that is known.
	failure atomic.Pointer[string]
	// mayBeRegistered is true after the first attempt to register. Only keepRegistered uses it.
	mayBeRegistered bool
}

// listenForCheck opens the check's listener, and determines the address at which Consul reaches it.
func listenForCheck(ctx context.Context, l *lock) (*check, error) {
	var config net.ListenConfig
	listener, err := config.Listen(ctx, "tcp", l.options.CheckListen)
	if err != nil {
		return nil, fmt.Errorf("listen for Consul's check on %s: %w", l.options.CheckListen, err)
	}
	address := l.options.CheckAddress
	if address == "" {
		address = listener.Addr().String()
	}
	id := "coordsvc-" + rand.Text()
	return &check{lock: l, id: id, url: "http://" + address + checkPath(id), listener: listener}, nil
}

// checkPath is unique to each process, so that a restarted replica at the same address cannot pass the check of the
// killed one.
func checkPath(id string) string { return "/livez/" + id }

// run serves Consul's calls and keeps the check registered until ctx ends.
func (c *check) run(ctx context.Context) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+checkPath(c.id), c.serveProbe)
	server := &http.Server{Handler: mux, ReadHeaderTimeout: checkTimeout, IdleTimeout: time.Minute}
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(c.listener)
	}()
	c.keepRegistered(ctx)
	c.deregister(ctx)
	_ = server.Close()
	<-served
}

// serveProbe handles the agent's call. The check fails if the leader cannot renew its session, because it cannot reach
// the agent that is calling. Otherwise its session would block the other replicas until the TTL ends. If only the
// agent's responses were lost, the renewals would even keep that session alive.
func (c *check) serveProbe(w http.ResponseWriter, r *http.Request) {
	c.probed.Store(int64(elector.Elapsed()))
	if c.lock.renewalFailed.Load() && !c.isAgentReachable(r.Context()) {
		http.Error(w, "this replica cannot reach Consul's agent", http.StatusServiceUnavailable)
		return
	}
	_, _ = w.Write([]byte("ok\n"))
}

// isAgentReachable reports whether the local agent responds. It does not ask Consul's servers, so that their outage
// does not fail the check.
func (c *check) isAgentReachable(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, agentTimeout)
	defer cancel()
	err := c.lookUp(ctx)
	_, refused := errors.AsType[api.StatusError](err)
	return err == nil || refused
}

// lookUp asks the agent for this replica's service.
func (c *check) lookUp(ctx context.Context) error {
	_, _, err := c.lock.options.Client.Agent().Service(c.id, (&api.QueryOptions{}).WithContext(ctx))
	return err
}

// keepRegistered registers the check, and does so again if the agent has forgotten it and stops calling.
func (c *check) keepRegistered(ctx context.Context) {
	retry, trials := elector.NewBackOff(), rate.Sometimes{Interval: trialEvery}
	for ctx.Err() == nil {
		if c.fresh() {
			c.recordResult(nil)
			retry.Reset()
			trials.Do(func() { c.outdateUncheckedSession(ctx) })
			elector.Sleep(ctx, checkInterval)
			continue
		}
		err := c.ensureRegistered(ctx)
		if err == nil && !c.awaitProbe(ctx, maxProbeAge) {
			err = fmt.Errorf("Consul's agent does not reach %s; check --consul-check-address and the network", c.url) //nolint:staticcheck // Consul is a name
		}
		if ctx.Err() == nil && err != nil {
			c.recordResult(err)
			elector.Sleep(ctx, retry.NextBackOff())
		}
	}
}

// recordResult records whether the check works, and logs each change.
func (c *check) recordResult(err error) {
	failure := ""
	if err != nil {
		failure = err.Error()
	}
	logger := c.lock.options.Logger.With("url", c.url)
	switch was := c.failure.Swap(&failure); {
	case was != nil && *was == failure:
	case err == nil:
		logger.Info("Consul's check reaches this replica")
	default:
		logger.Warn("Consul's check does not reach this replica", "error", err)
	}
}

// ids returns the ids of two identical checks. The agent runs each at most once a second, at a random offset, so two of
// them notice the process's death after a third of a second on average.
func (c *check) ids() []string { return []string{c.id + "-1", c.id + "-2"} }

// ensureRegistered registers the check unless the agent already has it. Registering it again does harm: the agent would
// then never tell Consul's servers of a recovery that it has yet to report, and they would refuse sessions for a minute
// or longer.
func (c *check) ensureRegistered(ctx context.Context) error {
	if !c.mayBeRegistered { // Consul logs an error for each service that it does not find
		c.mayBeRegistered = true
		return c.register(ctx)
	}
	err := c.lookUp(ctx)
	var status api.StatusError
	switch {
	case err == nil:
		return nil
	case errors.As(err, &status) && status.Code == http.StatusNotFound:
		return c.register(ctx)
	default:
		return fmt.Errorf("look for the check: %w", c.lock.explain(ctx, err))
	}
}

// register registers the check. A stop does not cancel it, because the registration could then reach the agent after
// the deregistration.
func (c *check) register(ctx context.Context) error {
	ctx, cancel := elector.DetachedContext(ctx)
	defer cancel()
	registration := &api.AgentServiceRegistration{
		ID: c.id, Name: "coordsvc", Tags: []string{c.lock.options.Identity},
	}
	for _, id := range c.ids() {
		registration.Checks = append(registration.Checks, &api.AgentServiceCheck{
			CheckID:                        id,
			Name:                           "coordsvc process " + c.lock.options.Identity,
			HTTP:                           c.url,
			Interval:                       checkInterval.String(),
			Timeout:                        checkTimeout.String(),
			Status:                         api.HealthPassing,
			DeregisterCriticalServiceAfter: deregisterAfter.String(),
		})
	}
	err := c.lock.options.Client.Agent().ServiceRegisterOpts(registration,
		api.ServiceRegisterOpts{}.WithContext(ctx))
	if err != nil {
		return fmt.Errorf("register the check: %w", c.lock.explain(ctx, err))
	}
	return nil
}

func (c *check) deregister(ctx context.Context) {
	ctx, cancel := elector.DetachedContext(ctx)
	defer cancel()
	if err := c.lock.options.Client.Agent().ServiceDeregisterOpts(c.id,
		(&api.QueryOptions{}).WithContext(ctx)); err != nil {
		c.lock.options.Logger.Info("cannot deregister the check; Consul will remove it", "service_id", c.id,
			"after", deregisterAfter, "error", err)
	}
}

func (c *check) fresh() bool {
	probed := time.Duration(c.probed.Load())
	return probed > 0 && elector.Elapsed()-probed < maxProbeAge
}

// awaitProbe waits until Consul has called.
func (c *check) awaitProbe(ctx context.Context, timeout time.Duration) bool {
	for end := elector.Elapsed() + timeout; ctx.Err() == nil && elector.Elapsed() < end && !c.fresh(); {
		elector.Sleep(ctx, syncRetry/4)
	}
	return c.fresh()
}

// sessionWithCheck creates a session that ends when the check fails. If the check does not work, or if Consul's servers
// do not learn of it in time, every such session would end at once. It then creates a session with only a TTL.
func (l *lock) sessionWithCheck(ctx context.Context) (string, error) {
	c := l.check.Load()
	if c == nil {
		return l.createSession(ctx)
	}
	err := errNotProbed
	for begin := elector.Elapsed(); c.fresh() && elector.Elapsed()-begin < syncTimeout; elector.Sleep(ctx, syncRetry) {
		var id string
		if id, err = l.createSession(ctx, c.ids()...); err == nil || !strings.Contains(err.Error(), c.id) {
			return id, err
		}
	}
	if ctx.Err() != nil {
		return "", err
	}
	l.options.Logger.Warn("the session has no health check, so failover after a crash waits for its TTL",
		"session_ttl", l.options.SessionTTL, "error", err)
	id, err := l.createSession(ctx)
	if err == nil {
		l.unchecked.Store(&id)
	}
	return id, err
}

// outdateUncheckedSession ends a term whose session has no check, as soon as Consul accepts a session with one. A
// session cannot gain a check, so that takes a new election.
func (c *check) outdateUncheckedSession(ctx context.Context) {
	l := c.lock
	session := l.unchecked.Load()
	if session == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, agentTimeout)
	defer cancel()
	trial, err := l.createSession(ctx, c.ids()...)
	if err != nil {
		return
	}
	_, _ = l.options.Client.Session().Destroy(trial, (&api.WriteOptions{}).WithContext(ctx)) // or its TTL ends it
	if l.unchecked.CompareAndSwap(session, nil) {
		l.outdated.Store(session)
	}
}
