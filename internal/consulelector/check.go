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

	"github.com/coordsvc/coordsvc/internal/elector"
)

const (
	// checkInterval and checkTimeout say how soon a killed and a frozen replica is noticed.
	checkInterval, checkTimeout = time.Second, 3 * time.Second
	// agentTimeout is how long the agent may take to answer during a check. It is below checkTimeout.
	agentTimeout = 2 * time.Second
	// deregisterAfter is the least that Consul allows.
	deregisterAfter = time.Minute
	// probeFresh: a check that Consul called this recently works, from Consul to this replica.
	probeFresh = 5 * time.Second
	// syncTimeout is how long a session may wait for its check before it is made without.
	syncTimeout = 5 * time.Second
	syncRetry   = 100 * time.Millisecond
)

var errNotProbed = errors.New("Consul's agent has not called the check recently") //nolint:staticcheck // Consul is a name

// check is the service check that Consul's agent runs against this process, so that a session ends with the process and
// not only with its TTL. It answers on a listener of its own, which nothing but the process's end can close or clog.
type check struct {
	lock     *lock
	id       string
	url      string
	listener net.Listener
	// probed is when Consul called last, on the clock of elector.Elapsed; 0: not yet.
	probed atomic.Int64
	// failure is why the check does not work, "" while it does; nil: not known yet.
	failure atomic.Pointer[string]
}

// listenForCheck opens the listener and says where Consul finds it.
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

// checkPath is each process's own: one that was started again at the same address must not answer for the one
// that was killed.
func checkPath(id string) string { return "/livez/" + id }

// run serves Consul's calls and keeps the check registered until ctx ends.
func (c *check) run(ctx context.Context) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+checkPath(c.id), c.answer)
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

// answer serves the agent's call. The check fails if the leader cannot renew its session, because it cannot reach the
// agent that is calling. Otherwise its session would block the other replicas until the TTL ends. If only the agent's
// answers were lost, the renewals would even keep that session alive.
func (c *check) answer(w http.ResponseWriter, r *http.Request) {
	c.probed.Store(int64(elector.Elapsed()))
	if c.lock.renewalFailed.Load() && !c.agentAnswers(r.Context()) {
		http.Error(w, "this replica cannot reach Consul's agent", http.StatusServiceUnavailable)
		return
	}
	_, _ = w.Write([]byte("ok\n"))
}

// agentAnswers asks for the agent's local state. So an outage of Consul's servers does not fail the check.
func (c *check) agentAnswers(ctx context.Context) bool {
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

// keepRegistered registers the check, and again when Consul has stopped calling because its agent forgot it.
func (c *check) keepRegistered(ctx context.Context) {
	retry := elector.Retries()
	for ctx.Err() == nil {
		if c.fresh() {
			c.note(nil)
			retry.Reset()
			elector.Pause(ctx, checkInterval)
			continue
		}
		err := c.ensureRegistered(ctx)
		if err == nil && !c.awaitProbe(ctx, probeFresh) {
			err = fmt.Errorf("Consul's agent does not reach %s; check --consul-check-address and the network", c.url) //nolint:staticcheck // Consul is a name
		}
		if ctx.Err() == nil && err != nil {
			c.note(err)
			elector.Pause(ctx, retry.NextBackOff())
		}
	}
}

// note keeps whether the check works and why not, and logs the edges.
func (c *check) note(err error) {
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

// ids are those of the agent's checks. It makes each once a second, at a moment of its own choice, and not more often:
// the death of the process shows in the first of two, a third of a second later on average.
func (c *check) ids() []string { return []string{c.id + "-1", c.id + "-2"} }

// ensureRegistered registers the check unless the agent has it. To register it again would do harm: an agent that
// had yet to tell Consul's servers that the check recovered takes them for told, and they refuse sessions for a
// minute or longer.
func (c *check) ensureRegistered(ctx context.Context) error {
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

// register is not cut short by a stop: the agent might then hear of the service after it heard that it is gone.
func (c *check) register(ctx context.Context) error {
	ctx, cancel := elector.Outliving(ctx)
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
	ctx, cancel := elector.Outliving(ctx)
	defer cancel()
	if err := c.lock.options.Client.Agent().ServiceDeregisterOpts(c.id,
		(&api.QueryOptions{}).WithContext(ctx)); err != nil {
		c.lock.options.Logger.Info("cannot deregister the check; Consul will remove it", "service_id", c.id,
			"after", deregisterAfter, "error", err)
	}
}

func (c *check) fresh() bool {
	probed := time.Duration(c.probed.Load())
	return probed > 0 && elector.Elapsed()-probed < probeFresh
}

// awaitProbe waits until Consul has called.
func (c *check) awaitProbe(ctx context.Context, timeout time.Duration) bool {
	for end := elector.Elapsed() + timeout; ctx.Err() == nil && elector.Elapsed() < end && !c.fresh(); {
		elector.Pause(ctx, syncRetry/4)
	}
	return c.fresh()
}

// sessionWithCheck makes a session that ends with the check. A check that does not work would end it at once, again and
// again: then, and when Consul's servers do not know the check after a while, it makes one that ends by its TTL alone.
func (l *lock) sessionWithCheck(ctx context.Context) (string, error) {
	c := l.check.Load()
	if c == nil {
		return l.createSession(ctx)
	}
	err := errNotProbed
	for begin := elector.Elapsed(); c.fresh() && elector.Elapsed()-begin < syncTimeout; elector.Pause(ctx, syncRetry) {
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
	return l.createSession(ctx)
}
