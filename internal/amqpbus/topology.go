package amqpbus

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math"
	"strconv"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/bus"
)

// maxPoisonBytes bounds the dead-letter queue, because a sender chooses the size of its messages.
const maxPoisonBytes = 64 << 20

// declareTimeout limits the declaration of one queue, and is well below setupTimeout. RabbitMQ 4.2 takes over a minute
// to reject a classic queue whose node was killed, and heartbeats must not wait for that.
const declareTimeout = 2 * time.Second

var errNoResponse = errors.New("RabbitMQ does not answer; the queue's node may be down")

func availableAgain(queue string) error {
	return fmt.Errorf("reconnecting, because queue %q is available again", queue)
}

func (b *Bus) shutdownQueue() string { return "coordsvc." + b.options.Cluster + ".shutdown" }

func (b *Bus) deadLetterQueue() string { return deadLetterQueue(b.options.Cluster) }

func deadLetterQueue(cluster string) string { return "coordsvc." + cluster + ".dead-letter" }

// topology has the queues that one connection has declared.
type topology struct {
	// own is this replica's queue, which lives as long as the connection.
	own string
	// unavailable has the errors of the shared queues that are unavailable, by name. A classic queue is unavailable
	// while its node is down.
	unavailable map[string]error
}

// sharedQueues returns the arguments of the durable queues, by name.
func (b *Bus) sharedQueues() map[string]amqp.Table {
	return map[string]amqp.Table{
		b.shutdownQueue():   {"x-max-length": b.options.MaxShutdowns, "x-overflow": "reject-publish"},
		b.deadLetterQueue(): {"x-max-length": b.options.MaxPoison, "x-max-length-bytes": maxPoisonBytes},
	}
}

// declare declares the exchanges, queues and bindings. It goes on without a shared queue that is unavailable, because
// heartbeats do not need it.
func (b *Bus) declare(conn *amqp.Connection) (topology, error) {
	t := topology{unavailable: map[string]error{}}
	for _, exchange := range b.options.exchanges() {
		if err := b.declareExchange(conn, exchange); err != nil {
			return t, err
		}
	}
	for name, err := range b.declareQueues(conn, maps.Keys(b.sharedQueues())) {
		if !isQueueUnavailable(err) {
			return t, err
		}
		t.unavailable[name] = err
		b.options.Logger.Warn("queue unavailable: heartbeats are still received", "queue", name, "error", err)
	}
	err := onChannel(conn, func(ch *amqp.Channel) error {
		queue, err := ch.QueueDeclare("", false, true, true, false, amqp.Table{
			"x-message-ttl": b.options.HeartbeatTimeout.Milliseconds(), "x-max-length": b.options.MaxWaiting,
		})
		if err != nil {
			return fmt.Errorf("declare this replica's queue: %w", err)
		}
		t.own = queue.Name
		return b.bind(ch, t)
	})
	return t, err
}

// declareQueues declares some shared queues concurrently, and returns the errors by the queues' names. A declaration
// that gets no answer in time stays on its own channel until the broker answers or the connection ends.
func (b *Bus) declareQueues(conn *amqp.Connection, names iter.Seq[string]) map[string]error {
	type result struct {
		name string
		err  error
	}
	arguments := b.sharedQueues()
	results := make(chan result, len(arguments))
	failed := map[string]error{}
	for name := range names {
		failed[name] = fmt.Errorf("declare queue %q: %w", name, errNoResponse)
		go func() { results <- result{name, b.declareQueue(conn, name, arguments[name])} }()
	}
	timeout := time.After(declareTimeout)
	for range len(failed) {
		select {
		case r := <-results:
			failed[r.name] = r.err
		case <-timeout:
			return withoutNil(failed)
		}
	}
	return withoutNil(failed)
}

func withoutNil(errs map[string]error) map[string]error {
	maps.DeleteFunc(errs, func(_ string, err error) bool { return err == nil })
	return errs
}

// isQueueUnavailable reports whether a declaration has failed because of its queue alone.
func isQueueUnavailable(err error) bool {
	refused, isRefusal := errors.AsType[*amqp.Error](err)
	return errors.Is(err, errNoResponse) ||
		isRefusal && (refused.Code == amqp.NotFound || refused.Code == amqp.ResourceLocked)
}

// bind binds the queues to the exchanges.
func (b *Bus) bind(ch *amqp.Channel, t topology) error {
	queues := map[string][]string{t.own: ownKeys()}
	if t.unavailable[b.shutdownQueue()] == nil {
		queues[b.shutdownQueue()] = sharedKeys()
	}
	for _, exchange := range b.options.exchanges() {
		for queue, keys := range queues {
			for _, key := range keys {
				if err := ch.QueueBind(queue, key, exchange, false, nil); err != nil {
					return fmt.Errorf("bind queue %q to exchange %q: %w", queue, exchange, err)
				}
			}
		}
	}
	return nil
}

// keepBound declares the bindings again every few seconds. RabbitMQ silently drops them when their exchange is deleted,
// so a recreated exchange would deliver nothing. If the exchange or the dead-letter queue is missing, it sends an error
// to ended, which makes the bus declare everything again. That queue is checked here because it has no consumer that
// would notice its deletion.
func (b *Bus) keepBound(ctx context.Context, conn *amqp.Connection, t topology, ended chan<- error) {
	for bus.SleepWithJitter(ctx, b.options.Silence) {
		if err := b.bindAgain(conn, t); err != nil {
			ended <- err
			return
		}
	}
}

func (b *Bus) bindAgain(conn *amqp.Connection, t topology) error {
	stillAway := b.declareQueues(conn, maps.Keys(t.unavailable))
	for name := range t.unavailable {
		if stillAway[name] == nil {
			return availableAgain(name)
		}
	}
	return onChannel(conn, func(ch *amqp.Channel) error {
		if name := b.deadLetterQueue(); t.unavailable[name] == nil {
			if _, err := ch.QueueDeclarePassive(name, true, false, false, false, nil); err != nil {
				return fmt.Errorf("look for queue %q: %w", name, err)
			}
		}
		return b.bind(ch, t)
	})
}

// declareExchange declares a durable topic exchange. It accepts an existing exchange of another type, unless that
// cannot route by topic.
func (b *Bus) declareExchange(conn *amqp.Connection, name string) error {
	conflict, err := declareOrFind(conn, func(ch *amqp.Channel) error {
		return ch.ExchangeDeclare(name, amqp.ExchangeTopic, true, false, false, false, nil)
	}, func(ch *amqp.Channel) error {
		return ch.ExchangeDeclarePassive(name, amqp.ExchangeTopic, true, false, false, false, nil)
	})
	if err != nil {
		return fmt.Errorf("declare exchange %q: %w", name, err)
	}
	switch {
	case conflict == "":
		return nil
	case strings.Contains(conflict, "'type'") && strings.Contains(conflict, "'headers'"):
		return fmt.Errorf("exchange %q exists as a headers exchange, which cannot route by topic: delete it, or choose another with --bus-prefix (%s)",
			name, conflict)
	}
	b.options.Logger.Warn("cannot declare the exchange; using the existing one", "exchange", name, "conflict", conflict)
	return nil
}

// declareQueue declares a durable queue, or accepts an existing one with other arguments. It asks for a quorum queue,
// because a classic one loses what is published while its node is down.
func (b *Bus) declareQueue(conn *amqp.Connection, name string, limits amqp.Table) error {
	declare := func(arguments amqp.Table) (conflict string, _ error) {
		return declareOrFind(conn, func(ch *amqp.Channel) error {
			_, err := ch.QueueDeclare(name, true, false, false, false, arguments)
			return err
		}, func(ch *amqp.Channel) error {
			_, err := ch.QueueDeclarePassive(name, true, false, false, false, nil)
			return err
		})
	}
	conflict, err := declare(withBestType(limits, conn.Properties))
	if conflict != "" { // an existing classic queue with these limits is no reason for a warning
		conflict, err = declare(limits)
	}
	if err != nil {
		return fmt.Errorf("declare queue %q: %w", name, err)
	}
	if conflict != "" {
		b.options.Logger.Warn("cannot declare the queue; using the existing one", "queue", name, "conflict", conflict)
	}
	return nil
}

// withBestType adds the arguments of a quorum queue, unless the broker is older than RabbitMQ 4. On a single node of
// 3.10, such a queue can stay without a leader after the broker is killed.
func withBestType(limits, broker amqp.Table) amqp.Table {
	version, _ := broker["version"].(string)
	series, _, _ := strings.Cut(version, ".")
	if major, _ := strconv.Atoi(series); major < 4 {
		return limits
	}
	// Without a delivery limit, RabbitMQ drops a message after 20 deliveries.
	arguments := amqp.Table{"x-queue-type": "quorum", "x-delivery-limit": int32(math.MaxInt32)}
	maps.Copy(arguments, limits)
	return arguments
}

// declareOrFind declares an exchange or a queue. If it exists with other properties, or if this user may use it but not
// declare it, conflict has the broker's message, and err is nil.
func declareOrFind(conn *amqp.Connection, mk, find func(*amqp.Channel) error) (conflict string, err error) {
	err = onChannel(conn, mk)
	var refused *amqp.Error
	if !errors.As(err, &refused) {
		return "", err
	}
	if refused.Code == amqp.PreconditionFailed || refused.Code == amqp.AccessRefused && onChannel(conn, find) == nil {
		return refused.Reason, nil
	}
	return "", err
}

// onChannel calls do with a new channel, because the broker closes a channel after each error.
func onChannel(conn *amqp.Connection, do func(*amqp.Channel) error) error {
	ch, err := conn.Channel()
	if err != nil {
		return fmt.Errorf("open a channel: %w", err)
	}
	defer func() { _ = ch.Close() }()
	return do(ch)
}
