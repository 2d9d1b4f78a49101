package amqpbus

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"golang.org/x/time/rate"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Bus is the ports.Bus on RabbitMQ.
type Bus struct {
	options Options
	// run names this process's run; address is the URL without credentials.
	run, address string
	// groups is what each bound exchange's messages belong to.
	groups map[string]string

	// beats are heartbeats on their way to whoever listens.
	beats   chan *amqp.Publishing
	running atomic.Bool
	counts  counts
	// eachMinute limits a warning that every message could cause.
	eachMinute rate.Sometimes

	mu sync.Mutex
	// publishing is nil while there is no connection to publish on.
	publishing *publishing
	// consumes and publishes are what is wrong with each; nil when nothing is.
	consumes, publishes error
	health              model.PartHealth
}

var (
	errNotYet  = errors.New("not connected yet")
	errStopped = errors.New("stopped")
)

// New returns a bus that is not connected yet; Run connects it.
func New(options Options) (*Bus, error) {
	options, err := options.withDefaults()
	if err != nil {
		return nil, err
	}
	b := &Bus{
		options: options, run: options.Identity + " " + rand.Text(), address: redacted(options.URL),
		groups:     map[string]string{options.Exchange: model.DefaultGroup},
		beats:      make(chan *amqp.Publishing, options.MaxHeartbeats),
		eachMinute: rate.Sometimes{Interval: time.Minute},
		consumes:   errNotYet, publishes: errNotYet,
		health: model.PartHealth{Name: "bus", Kind: "rabbitmq", Reason: errNotYet.Error(), Since: options.Now()},
	}
	for _, binding := range options.Bindings {
		b.groups[binding.Exchange] = binding.Group
	}
	return b, nil
}

// PublishHeartbeat implements ports.Bus.
func (b *Bus) PublishHeartbeat(ctx context.Context, hb model.Heartbeat) {
	if _, _, err := b.usable(); err != nil {
		b.counts.dropped.Add(1)
		return
	}
	ctx, span := b.sending(ctx, model.TopicHeartbeat)
	defer span.End()
	m := b.message(ctx, EncodeHeartbeat(hb))
	m.Expiration = strconv.FormatInt(b.options.HeartbeatTimeout.Milliseconds(), 10)
	select {
	case b.beats <- &m:
	default:
		b.counts.dropped.Add(1)
	}
}

// PublishShutdown implements ports.Bus; nil means that the broker has it.
func (b *Bus) PublishShutdown(ctx context.Context, n model.Shutdown) error {
	if err := b.publish(ctx, model.TopicShutdown, EncodeShutdown(n)); err != nil {
		return fmt.Errorf("publish shutdown of %q: %w", n.InstanceID, err)
	}
	return nil
}

// PublishAssignment implements ports.Bus; nil means that the broker has it.
func (b *Bus) PublishAssignment(ctx context.Context, a model.Assignment) error {
	if err := b.publish(ctx, model.TopicWorkAssignment, EncodeAssignment(a)); err != nil {
		return fmt.Errorf("publish assignment to %q: %w", a.TargetInstanceID, err)
	}
	return nil
}

func (b *Bus) publish(ctx context.Context, topic string, body []byte) error {
	ctx, span := b.sending(ctx, topic)
	defer span.End()
	err := b.send(ctx, b.options.Exchange, topic, b.lasting(ctx, body))
	setError(span, err)
	return err
}

// Receiver takes what a bus delivers; the coordinator is one. The messages of different peers arrive concurrently.
type Receiver interface {
	// ReceiveHeartbeat applies a heartbeat that a worker published.
	ReceiveHeartbeat(ctx context.Context, hb model.Heartbeat) error
	// ReceiveShutdown commits a shutdown notification; the message may be acknowledged only after nil.
	ReceiveShutdown(ctx context.Context, n model.Shutdown) error
	// ReceiveAssignment receives an assignment that a worker published on the reserved topic.
	ReceiveAssignment(ctx context.Context, a model.Assignment) error
	// BusUp and BusDown report that consuming (re)started or stopped.
	BusUp()
	BusDown(reason error)
}

// Run connects to publish and to consume, for ever, until ctx ends.
func (b *Bus) Run(ctx context.Context, r Receiver) error {
	if !b.running.CompareAndSwap(false, true) {
		return errors.New("amqp bus: Run is running already")
	}
	defer b.running.Store(false)
	var publisher sync.WaitGroup
	// What is consumed last may need to be published as poison.
	publishCtx, stopPublishing := context.WithCancel(context.WithoutCancel(ctx))
	seen := newPresence(r)
	publisher.Go(func() {
		b.reconnect(publishCtx, func(ctx context.Context) (bool, error) { return b.publishOnce(ctx, seen) },
			b.setPublishes)
	})
	c := &consumer{bus: b, receiver: r, seen: seen}
	b.reconnect(ctx, c.once, b.setConsumes)
	seen.end()
	stopPublishing()
	publisher.Wait()
	return nil
}

// reconnect has once run until ctx ends: each time until its connection ends. Growing jittered pauses lie between,
// shorter again after a connection that lasted.
func (b *Bus) reconnect(ctx context.Context, once func(context.Context) (worked bool, err error), set func(error)) {
	retry := b.retries()
	for ctx.Err() == nil {
		began := time.Now()
		worked, err := once(ctx)
		if ctx.Err() != nil {
			break
		}
		if worked {
			b.counts.connectionsLost.Add(1)
		}
		if worked && time.Since(began) > b.options.RetryMax {
			retry.Reset()
		}
		set(err)
		pause(ctx, jittered(retry.NextBackOff()))
	}
	set(errStopped)
}

// Health implements ports.Bus.
func (b *Bus) Health() model.PartHealth {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.health
}

func (b *Bus) setConsumes(err error) { b.note(func() { b.consumes = err }) }

func (b *Bus) setPublishes(err error) { b.note(func() { b.publishes = err }) }

// note changes what is wrong and logs when the bus comes or goes.
func (b *Bus) note(change func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	change()
	reason := b.reason()
	if reason == b.health.Reason {
		return
	}
	ready := reason == ""
	if ready != b.health.Ready {
		b.health.Since = b.options.Now()
		switch {
		case ready:
			b.options.Logger.Info("bus up", "broker", b.address)
		case errors.Is(b.consumes, errStopped):
			b.options.Logger.Info("bus stopped")
		default:
			b.options.Logger.Warn("bus down", "broker", b.address, "reason", reason)
		}
	}
	b.health.Ready = ready
	b.health.Reason = reason
}

// reason says what is wrong. Under the lock.
func (b *Bus) reason() string {
	switch {
	case b.consumes != nil:
		return b.consumes.Error()
	case b.publishes != nil:
		return b.publishes.Error()
	case b.publishing != nil && b.publishing.blocked != "":
		return blockedReason(b.publishing.blocked)
	default:
		return ""
	}
}
