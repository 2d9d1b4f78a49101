package bus

import (
	"context"
	"crypto/rand"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/ports"
)

// Adapter is the implementation of the bus for one kind of broker.
type Adapter interface {
	ports.Bus
	// Run connects, and reconnects, until ctx ends.
	Run(ctx context.Context, r Receiver) error
	Stats() Stats
}

// Receiver gets the messages from a bus. The coordinator implements it. The messages of different workers arrive
// concurrently.
type Receiver interface {
	// ReceiveHeartbeat applies a heartbeat that a worker published.
	ReceiveHeartbeat(ctx context.Context, hb model.Heartbeat) error
	// ReceiveShutdown commits a shutdown notification; the message may be acknowledged only after nil.
	ReceiveShutdown(ctx context.Context, n model.Shutdown) error
	// ReceiveAssignment receives an assignment that a worker published on the reserved topic.
	ReceiveAssignment(ctx context.Context, a model.Assignment) error
	// ReceiveMessageError is told why a heartbeat or a shutdown notification was rejected. It must not block.
	ReceiveMessageError(ctx context.Context, r model.MessageError)
	// BusUp and BusDown report that consuming (re)started or stopped.
	BusUp()
	BusDown(reason error)
}

// Broker holds the broker-specific functions that an adapter gives to Core.
type Broker struct {
	// Kind is shown in health and metrics. Address is the URL without secrets.
	Kind, Address string
	// SourceOf returns where the messages of a reserved topic are published.
	SourceOf func(topic string) string
	// Describe returns the attributes of a message's span.
	Describe func(m *Message) []attribute.KeyValue
	// CanSend returns false while sending is known to fail.
	CanSend func() bool
	// Send returns nil when the broker has the message.
	Send func(ctx context.Context, m *Message) error
}

// The reasons why a bus is not ready before and after Run.
var (
	ErrNotYet  = errors.New("not connected yet")
	ErrStopped = errors.New("stopped")
)

// Core has the logic that all adapters share: encoding, decoding, health and statistics. It implements ports.Bus.
type Core struct {
	// Counts has the counters, which the adapter increments too.
	Counts Counts

	options Options
	broker  Broker
	// run is a random id of this process, by which it recognises its own messages.
	run string
	// groups has the group of each bound source.
	groups map[string]string
	// heartbeats is the queue of heartbeats that wait to be published.
	heartbeats chan *Message
	running    atomic.Bool
	// These limit warnings that every message could cause.
	ignoredWarnings, heldWarnings, refusals rate.Sometimes

	mu     sync.Mutex
	health model.PartHealth
}

// NewCore returns the shared part of an adapter. Call WithDefaults on the options first.
func NewCore(o Options, b Broker) *Core {
	c := &Core{
		options: o, broker: b, run: o.Identity + " " + rand.Text(), groups: map[string]string{},
		heartbeats:      make(chan *Message, o.MaxHeartbeats),
		ignoredWarnings: rate.Sometimes{Interval: time.Minute}, heldWarnings: rate.Sometimes{Interval: time.Minute},
		refusals: rate.Sometimes{First: 10, Interval: time.Second},
		health:   model.PartHealth{Name: "bus", Kind: b.Kind, Reason: ErrNotYet.Error(), Since: o.Now()},
	}
	for _, binding := range o.Bindings {
		c.groups[binding.Source] = binding.Group
	}
	return c
}

// LogRefusal warns of a refused message. After the first few, it logs at most one a second, because a worker repeats
// its mistake. It shortens the reason, which may quote the message, unless that has the stack of a panic.
func (c *Core) LogRefusal(message string, reason error, attrs ...any) {
	const longestReason = 500
	c.refusals.Do(func() {
		text := reason.Error()
		if !errors.Is(reason, errPanicked) {
			text = spelling.Shorten(text, longestReason)
		}
		c.options.Logger.Warn(message, append(attrs, "reason", text)...) //nolint:sloglint // the callers' are constant
	})
}

// RunExclusive calls run with the Outages to which it reports the connection's state. It returns an error if another
// call is still running.
func (c *Core) RunExclusive(r Receiver, run func(*Outages)) error {
	if !c.running.CompareAndSwap(false, true) {
		return errors.New("the bus is running already")
	}
	defer c.running.Store(false)
	outages := NewOutages(r)
	// If the broker hangs, the first attempt to connect fails only after seconds. Report an outage earlier, so that its
	// workers do not time out.
	slow := time.AfterFunc(c.options.BacklogAfter, outages.reportSlowConnect)
	defer slow.Stop()
	defer outages.End()
	run(outages)
	return nil
}

// Health implements ports.Bus.
func (c *Core) Health() model.PartHealth {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.health
}

// SetProblem sets why the bus is not ready, or nil. It logs when the bus comes or goes.
func (c *Core) SetProblem(problem error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	ready := problem == nil
	unexplained := c.health.Reason == ErrNotYet.Error()
	c.health.Reason = ""
	if !ready {
		c.health.Reason = problem.Error()
	}
	if ready != c.health.Ready {
		c.health.Since = c.options.Now()
	}
	switch {
	case ready == c.health.Ready && (!unexplained || errors.Is(problem, ErrNotYet)):
	case ready:
		c.options.Logger.Info("bus up", "broker", c.broker.Address)
	case errors.Is(problem, ErrStopped):
		c.options.Logger.Info("bus stopped")
	default:
		c.options.Logger.Warn("bus down", "broker", c.broker.Address, "reason", problem)
	}
	c.health.Ready = ready
}
