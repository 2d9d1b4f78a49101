//go:build e2e && engines

package e2e

import (
	"cmp"
	"context"
	"encoding/json"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/coordsvc/coordsvc/test/engine"
)

// The names that the tests of all buses use, each on a broker of its own.
const (
	busPrefix  = "coordination"
	libraryBus = "events"
)

// nodes can be broken and mended.
type nodes interface {
	Kill(n int)
	Start(n int)
	Pause(n int)
	Resume(n int)
	Wait()
}

// broker is one node of RabbitMQ, Redis or Kafka.
type broker struct {
	nodes

	url string
	// fill makes it refuse writes for lack of room, until free. wipe deletes all that coordsvc and the workers use.
	fill, free, wipe func()
}

// brokers has a function that starts one, for each kind of bus.
var brokers = map[string]func(*testing.T) broker{"rabbitmq": rabbitMQBroker, "redis": redisBroker, "kafka": kafkaBroker}

func rabbitMQBroker(t *testing.T) broker {
	t.Helper()
	rabbit := engine.StartRabbitMQ(t, 1)
	limit := func(share string) func() {
		return func() {
			_, err := rabbit.Ctl("set_vm_memory_high_watermark", share)
			require.NoError(t, err)
		}
	}
	return broker{nodes: rabbit, url: rabbit.URL(1), fill: limit("0"), free: limit("0.4"), wipe: func() {
		ch := newWorker(t, rabbit, "").ch
		require.NoError(t, ch.ExchangeDelete(busPrefix, false, false))
		require.NoError(t, ch.ExchangeDelete(libraryBus, false, false))
		_, err := ch.QueueDelete("coordsvc."+busPrefix+"-rabbitmq.shutdown", false, false, false)
		require.NoError(t, err)
	}}
}

func redisBroker(t *testing.T) broker {
	t.Helper()
	server := engine.StartRedis(t, 1)
	do := func(command ...any) func() {
		return func() {
			options, err := redis.ParseURL(server.URL())
			require.NoError(t, err)
			client := redis.NewClient(options)
			require.NoError(t, client.Do(t.Context(), command...).Err())
			require.NoError(t, client.Close())
		}
	}
	return broker{
		nodes: server, url: server.URL(), wipe: do("FLUSHALL"),
		fill: do("CONFIG", "SET", "maxmemory", 1), free: do("CONFIG", "SET", "maxmemory", 0),
	}
}

func kafkaBroker(t *testing.T) broker {
	t.Helper()
	kafka := engine.StartKafka(t, 1)
	return broker{
		nodes: kafka, url: kafka.URL(), fill: func() { kafka.Fill(1) },
		free: func() { // it stops itself when its disk is full
			kafka.Kill(1)
			kafka.Start(1)
			kafka.Wait()
		},
		wipe: func() {
			admin, err := kadm.NewOptClient(kgo.SeedBrokers(kafka.Addrs()...))
			require.NoError(t, err)
			defer admin.Close()
			deleted, err := admin.DeleteTopics(t.Context(), busPrefix+".heartbeat", busPrefix+".shutdown",
				busPrefix+".work_assignment", libraryBus+".stream")
			require.NoError(t, cmp.Or(err, deleted.Error()))
		},
	}
}

// busWorker publishes bare messages on the reserved topics, or wrapped ones on the library's bus.
type busWorker struct {
	url       string
	wrapped   bool
	publisher *engine.Publisher
}

// try reconnects after a failure.
func (w *busWorker) try(topic string, message object) (err error) {
	name := busPrefix
	if w.wrapped {
		name = libraryBus
		message = object{"event_type": topic, "payload": message}
	}
	body, err := json.Marshal(message)
	if err != nil {
		return err
	}
	if w.publisher == nil {
		if w.publisher, err = engine.NewPublisher(w.url); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), 1500*time.Millisecond)
	defer cancel()
	if err = w.publisher.Publish(ctx, name, topic, w.wrapped, body); err != nil {
		w.close()
	}
	return err
}

func (w *busWorker) close() {
	if w.publisher != nil {
		w.publisher.Close()
	}
	w.publisher = nil
}

// announce returns when the broker has the shutdown notification of a peer.
func (b broker) announce(t *testing.T, id string, wrapped bool) {
	t.Helper()
	w := &busWorker{url: b.url, wrapped: wrapped}
	defer w.close()
	notification := object{
		"instance_id": id, "intent": "graceful", "initiated_at": isoformat(time.Now()),
		"expected_completion_at": isoformat(time.Now().Add(time.Hour)),
	}
	eventually(t, "the broker takes the shutdown of "+id, func() bool { return w.try("shutdown", notification) == nil })
}

// keepBeating publishes a peer's heartbeats until the test ends, or stop is called.
func (b broker) keepBeating(t *testing.T, id string, wrapped bool) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var beating sync.WaitGroup
	beating.Go(func() {
		w := &busWorker{url: b.url, wrapped: wrapped}
		defer w.close()
		for ticks := time.Tick(300 * time.Millisecond); ctx.Err() == nil; <-ticks {
			_ = w.try("heartbeat", beatOf(id, time.Now())) // the next one comes soon
		}
	})
	stop = func() {
		cancel()
		beating.Wait()
	}
	t.Cleanup(stop)
	return stop
}
