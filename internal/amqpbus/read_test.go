package amqpbus

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

// acks are the tags that were acknowledged.
type acks struct {
	mu   sync.Mutex
	tags []uint64
}

func (a *acks) Ack(tag uint64, _ bool) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.tags = append(a.tags, tag)
	return nil
}

func (a *acks) Nack(uint64, bool, bool) error { return errors.New("nothing is sent back") }

func (a *acks) Reject(uint64, bool) error { return errors.New("nothing is sent back") }

func (a *acks) all() []uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.Clone(a.tags)
}

// onMain is a delivery that was published to the main exchange.
func onMain(topic, body string) amqp.Delivery {
	return amqp.Delivery{Exchange: model.TopicPrefix, RoutingKey: topic, Body: []byte(body)}
}

func consumerOf(b *Bus, r bus.Receiver) *consumer {
	return &consumer{bus: b, receiver: r, outages: bus.NewOutages(r)}
}

func TestReadOwn_WhatATopicExchangeWouldNotHaveRoutedIsPassedOver(t *testing.T) {
	b := offline(t, func(o *Options) { o.Bindings = []bus.Binding{{Source: "events", Group: "orders"}} })
	c := consumerOf(b, newRecorder())
	for name, test := range map[string]struct {
		exchange, topic string
		own, shared     bool
	}{
		"a heartbeat": {
			model.TopicPrefix, model.TopicHeartbeat, false, true,
		},
		"an assignment": {
			model.TopicPrefix, model.TopicWorkAssignment, false, true,
		},
		"a shutdown": {
			model.TopicPrefix, model.TopicShutdown, true, false,
		},
		"an event of the main exchange":             {model.TopicPrefix, "orders.created", true, true},
		"an event of a bound exchange":              {"events", "orders.created", true, true},
		"a heartbeat by way of another exchange":    {"elsewhere", model.TopicHeartbeat, false, true},
		"a shutdown by way of another exchange":     {"elsewhere", model.TopicShutdown, true, false},
		"what somebody sent to the queue itself":    {"", "coordsvc.coordsvc.shutdown", false, false},
		"what somebody bound the queue to, unknown": {"elsewhere", "orders.created", false, false},
	} {
		t.Run(name, func(t *testing.T) {
			d := amqp.Delivery{Exchange: test.exchange, RoutingKey: test.topic}
			if own, shared := c.shouldSkip(toMessage(&d), false), c.shouldSkip(toMessage(&d), true); own != test.own ||
				shared != test.shared {
				t.Errorf("a stray in the own queue: %v, in the shared one: %v", own, shared)
			}
		})
	}
	if s := b.Stats(); s.Unrecognised != 2 || s.Consumed != 0 || s.Poison != 0 {
		t.Errorf("counted %+v", s)
	}
}

// Without a broker the dead-letter queue takes nothing: it is counted, and the reading goes on.
func TestReadOwn_PerishablePoisonNeverHoldsTheReading(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := offline(t, nil)
		r := newRecorder()
		r.refuse = func(id string) error {
			if id == "panic" {
				panic("a receiver's bug")
			}
			return nil
		}
		c := consumerOf(b, r)
		ctx, cancel := context.WithCancel(t.Context())
		deliveries, deadLetters := make(chan amqp.Delivery), make(chan deadLetter, 1)
		var readers sync.WaitGroup
		readers.Go(func() { c.readOwn(ctx, deliveries, deadLetters) })
		acked := &acks{}
		for i, body := range []string{
			"{", bareHeartbeat[:20], `{"instance_id":"panic","timestamp":"2026-07-27T12:00:00Z"}`,
			bareHeartbeat,
		} {
			d := onMain(model.TopicHeartbeat, body)
			d.Acknowledger, d.DeliveryTag = acked, uint64(i+1)
			deliveries <- d
		}
		if got := <-r.heartbeats; got.InstanceID != "w" {
			t.Errorf("heard %+v", got)
		}
		synctest.Wait()
		readers.Go(func() { c.bus.publishDeadLetters(ctx, deadLetters) })
		time.Sleep(2 * ackIdle)
		cancel()
		readers.Wait()
		if s := b.Stats(); s.PoisonLost != 3 || s.Poison != 0 || s.Consumed != 4 {
			t.Errorf("counted %+v", s)
		}
		if tags := acked.all(); !slices.Equal(tags, []uint64{4}) {
			t.Errorf("acknowledged %v, want all up to 4 at once", tags)
		}
	})
}

func TestReadOwn_ManyMessagesAreAcknowledgedTogether(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := consumerOf(offline(t, nil), &recorder{})
		deliveries := make(chan amqp.Delivery)
		acked := &acks{}
		var reader sync.WaitGroup
		reader.Go(func() { c.readOwn(t.Context(), deliveries, nil) })
		for i := range uint64(2*ackEvery + 1) {
			d := onMain(model.TopicHeartbeat, bareHeartbeat)
			d.Acknowledger, d.DeliveryTag = acked, i+1
			deliveries <- d
		}
		close(deliveries)
		reader.Wait()
		if tags := acked.all(); !slices.Equal(tags, []uint64{ackEvery, 2 * ackEvery, 2*ackEvery + 1}) {
			t.Errorf("acknowledged %v", tags)
		}
	})
}

// shutdowns runs readShared over messages of the ids given; the tags count from 1.
func shutdowns(ctx context.Context, c *consumer, ids ...string) (acked *acks, wait func()) {
	acked = &acks{}
	deliveries := make(chan amqp.Delivery, len(ids))
	for i, id := range ids {
		d := onMain(model.TopicShutdown,
			fmt.Sprintf(`{"instance_id":%q,"intent":"graceful","initiated_at":"2026-07-27T12:00:00Z","expected_completion_at":"2026-07-27T12:00:30Z"}`,
				id))
		if id == "unreadable" {
			d.Body = []byte("{")
		}
		d.Acknowledger, d.DeliveryTag = acked, uint64(i+1)
		deliveries <- d
	}
	var reader sync.WaitGroup
	reader.Go(func() { c.readShared(ctx, deliveries) })
	return acked, reader.Wait
}

func TestReadShared_AShutdownIsHeldWhileItCannotBeCommittedAndThenAcknowledged(t *testing.T) {
	for name, reason := range map[string]error{
		"the store is away": model.ErrUnavailable, "it took too long": context.DeadlineExceeded,
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRecorder()
				offers := 0
				r.refuse = func(string) error {
					offers++
					if offers < 10 {
						return fmt.Errorf("commit: %w", reason)
					}
					return nil
				}
				ctx, cancel := context.WithCancel(t.Context())
				began := time.Now()
				acked, wait := shutdowns(ctx, consumerOf(offline(t, nil), r), "first", "first")
				first, second := <-r.shutdowns, <-r.shutdowns
				if took := time.Since(began); took < 10*time.Second || took > 40*time.Second {
					t.Errorf("ten offers took %v: the pauses grow to 5 s", took)
				}
				synctest.Wait()
				cancel()
				wait()
				if first.InstanceID != "first" || second.InstanceID != "first" ||
					!slices.Equal(acked.all(), []uint64{1, 2}) {
					t.Errorf("committed %q and %q, acknowledged %v", first.InstanceID, second.InstanceID, acked.all())
				}
			})
		})
	}
}

func TestReadShared_AShutdownThatIsHeldAtAStopIsNotAcknowledged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecorder()
		r.refuse = func(string) error { return model.ErrUnavailable }
		ctx, cancel := context.WithCancel(t.Context())
		acked, wait := shutdowns(ctx, consumerOf(offline(t, nil), r), "worker")
		time.Sleep(time.Minute)
		cancel()
		wait()
		if tags := acked.all(); len(tags) != 0 {
			t.Errorf("acknowledged %v", tags)
		}
	})
}

// The bus is not connected, so that the dead-letter queue takes nothing.
func TestReadShared_PoisonousShutdownsNeverHoldTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := offline(t, nil)
		r := newRecorder()
		r.refuse = func(id string) error {
			return map[string]error{"limit": model.ErrLimit}[id]
		}
		ids := []string{"limit", "good-1"}
		for range maxBacklog {
			ids = append(ids, "unreadable")
		}
		ctx, cancel := context.WithCancel(t.Context())
		acked, wait := shutdowns(ctx, consumerOf(b, r), append(ids, "good-2")...)
		one, other := <-r.shutdowns, <-r.shutdowns
		assert.ElementsMatch(t, []string{"good-1", "good-2"}, []string{one.InstanceID, other.InstanceID})
		synctest.Wait()
		cancel()
		wait()
		// The oldest made room, the others come again.
		assert.Len(t, acked.all(), 3)
		assert.Subset(t, acked.all(), []uint64{2, uint64(len(ids)) + 1})
		if s := b.Stats(); s.PoisonLost != 1 || s.Poison != 0 {
			t.Errorf("counted %+v", s)
		}
	})
}

func TestOpenTakesTheNameOfAnExchangeForEachTopic(t *testing.T) {
	if got := toMessage(&amqp.Delivery{Exchange: model.TopicShutdown}).Topic; got != model.TopicShutdown {
		t.Errorf("the topic is %q", got)
	}
}

func TestDescribeNamesTheDestinationByExchangeAndRoutingKey(t *testing.T) {
	for key, want := range map[string]string{"beat": "events:beat", "": "events"} {
		if got := describe(&bus.Message{Source: "events", RoutingKey: key})[1].Value.AsString(); got != want {
			t.Errorf("the destination is %q, not %q", got, want)
		}
	}
}

func TestStray_ExactlyOneQueueTakesAShutdown(t *testing.T) {
	c := consumerOf(offline(t, nil), newRecorder())
	for key, wantShared := range map[string]bool{
		model.TopicShutdown: true, "": true, "Coordination.Message": true, model.TopicPrefix + ".ShutdownSent": false,
	} {
		d := onMain(key, `{"payload":{"instance_id":"w","intent":"graceful"}}`)
		assert.Equal(t, wantShared, !c.shouldSkip(toMessage(&d), true), key)
		assert.Equal(t, wantShared, c.shouldSkip(toMessage(&d), false), key)
	}
}
