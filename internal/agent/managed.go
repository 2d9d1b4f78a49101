package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/agent/preemption"
)

// managedAgent is the agent in the modes where the service decides when the command runs: Options.Each and
// Options.Elect.
type managedAgent struct {
	opts   Options
	worker *client.Worker
	// endpoint is nil unless Options.Each and Options.Endpoint are set.
	endpoint *shareEndpoint
	// list is nil unless Options.List is set. It sends a crashError to crashed.
	list    *listRunner
	crashed chan error

	// signalled is true once SIGTERM or SIGINT has arrived.
	signalled atomic.Bool
	// campaigned is closed when the candidacy has ended. failure is then why its last child failed, or nil.
	campaigned chan struct{}
	failure    error

	mu       sync.Mutex
	children map[*child]bool
	// forwardedStops are the SIGTERMs and SIGINTs that the children were sent.
	forwardedStops []os.Signal
}

// runManaged runs the agent in a managed mode. If a list program crashes, it starts over as a new incarnation of the
// worker.
func runManaged(ctx context.Context, o Options) (int, error) {
	for {
		m := &managedAgent{
			opts:       o,
			children:   map[*child]bool{},
			campaigned: make(chan struct{}),
			crashed:    make(chan error),
		}
		code, err := m.run(ctx)
		if _, crashed := errors.AsType[crashError](err); !crashed {
			return code, err
		}
		if m.signalled.Load() || ctx.Err() != nil {
			return code, nil //nolint:nilerr // the agent was asked to end
		}
		o.Logger.Warn("the program has crashed; starting it again with an empty list", "error", err)
		o.Worker.CrashCause = err.Error()
		o.Worker.Incarnation = ""
		if o.Worker.OnReady != nil {
			o.Worker.OnReady(false)
		}
	}
}

func (m *managedAgent) run(ctx context.Context) (int, error) {
	o := m.opts
	if _, err := exec.LookPath(o.Command[0]); err != nil && !strings.Contains(o.Command[0], "{") {
		return 0, fmt.Errorf("%w: %w", ErrNotStarted, err)
	}
	if len(o.Each) > 0 {
		m.setHandlers(&o.Worker)
	}
	var beside sync.WaitGroup
	defer beside.Wait()
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	if o.Elect != "" {
		o.Worker.OnDrain = m.awaitCampaign
		o.Worker.JoinLater = o.Once
		o.Worker.Transient = o.Once && !o.isJob()
		if o.isJob() {
			o.Worker.Subscriptions = []string{o.Elect}
		}
	}
	var err error
	if m.list != nil {
		stopProgram, err := m.list.begin(life)
		if err != nil {
			return 0, err
		}
		defer stopProgram()
		o.Worker.OnDrain = func(context.Context, client.Departure) error {
			stopProgram()
			return nil
		}
	} else if len(o.Each) > 0 && o.Endpoint != "" {
		if m.endpoint, err = openShareEndpoint(life, o.Endpoint, o.Worker); err != nil {
			return 0, err
		}
		defer m.endpoint.close()
		go m.endpoint.serve()
	}
	if m.worker, err = client.Start(life, o.Worker); err != nil {
		return 0, err
	}
	leave := func() { m.worker.Drain(client.Departure{Within: o.Worker.DrainTimeout}) }
	defer context.AfterFunc(ctx, leave)()
	beside.Go(func() { m.forwardSignals(life, leave) })
	beside.Go(func() { m.watchPreemption(life) })
	code := 0
	if o.Elect != "" {
		code, err = m.campaign(ctx)
	} else {
		select {
		case <-m.worker.Draining():
		case err = <-m.worker.Refused():
			m.worker.Abandon()
		case err = <-m.crashed:
			m.worker.Abandon()
			stop()
		}
	}
	<-m.worker.Done()
	return code, err
}

// setHandlers sets the subscriptions and their handlers in the worker's options.
func (m *managedAgent) setHandlers(worker *client.Options) {
	o := &m.opts
	o.Stdin = nil // several children cannot share a terminal
	if o.List.Path != "" {
		o.ReadyAfter = cmp.Or(o.ReadyAfter, DefaultReload)
		m.list = newList(m)
	}
	worker.Staged = worker.Staged || o.ReadyAfter > 0 || o.Prepare
	worker.Handlers = map[string]client.Handler{}
	for _, pattern := range o.Each {
		worker.Handlers[pattern] = m.handler()
	}
}

// forwardSignals forwards signals to all children. The first SIGTERM or SIGINT starts the agent's shutdown instead.
func (m *managedAgent) forwardSignals(ctx context.Context, leave func()) {
	for {
		select {
		case <-ctx.Done():
			return
		case s := <-m.opts.Signals:
			if isStopSignal(s) && !m.signalled.Load() {
				m.signalled.Store(true)
				leave()
			} else {
				m.signalAll(s)
			}
		}
	}
}

func (m *managedAgent) signalAll(s os.Signal) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if isStopSignal(s) {
		m.forwardedStops = append(m.forwardedStops, s)
	}
	for c := range m.children {
		c.signal(s)
	}
}

func (m *managedAgent) watchPreemption(ctx context.Context) {
	o := m.opts.Preemption
	o.Logger = m.opts.Logger
	preemption.Watch(ctx, o, func(n preemption.Notice) { m.worker.Drain(preempted(&m.opts, n)) })
}

// start runs the command with placeholders replaced. Each is in the environment too, as COORDSVC_ and its name.
func (m *managedAgent) start(values map[string]string, moreEnviron ...string) (*child, error) {
	o := m.opts
	environ := slices.Concat(m.opts.Environ, moreEnviron)
	for name, value := range values {
		environ = append(environ, "COORDSVC_"+strings.ToUpper(name)+"="+value)
	}
	var err error
	if o.Command, err = fillPlaceholders(o.Command, values); err != nil {
		return nil, err
	}
	m.mu.Lock()
	stopsBefore := len(m.forwardedStops)
	m.mu.Unlock()
	c, err := startChild(&o, environ)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNotStarted, err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.children[c] = true
	// The program runs before startChild returns, so it may have missed a request to stop. Other signals are not
	// repeated, because they would kill a program that has no handler for them yet.
	for _, s := range m.forwardedStops[stopsBefore:] {
		c.signal(s)
	}
	return c, nil
}

// await waits for a child to exit. When ctx is cancelled it sends SIGTERM. It sends SIGKILL after the drain timeout, or
// as soon as mayRun, which it polls at the given interval, returns false.
func (m *managedAgent) await(ctx context.Context, c *child, mayRun func() bool, every time.Duration) exitStatus {
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.children, c)
	}()
	select {
	case end := <-c.exited:
		return end
	case <-ctx.Done():
		c.signal(syscall.SIGTERM)
	}
	deadline := time.Now().Add(m.opts.Worker.DrainTimeout)
	for ticks := time.Tick(every); ; {
		select {
		case end := <-c.exited:
			return end
		case now := <-ticks:
			if !mayRun() || !m.opts.Overstay && now.After(deadline) {
				m.opts.Logger.Warn("the child did not stop in time, and is killed", "pid", c.program.Pid())
				c.signal(syscall.SIGKILL)
				return <-c.exited
			}
		}
	}
}
