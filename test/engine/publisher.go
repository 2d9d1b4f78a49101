package engine

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Publisher is a worker's connection to any of the three brokers. It retries nothing.
type Publisher struct {
	// Publish returns nil when the broker has the messages. topic is "heartbeat" or "shutdown". With bound, they go
	// where eventsource-py's bus of that name would put them.
	Publish func(ctx context.Context, name, topic string, bound bool, bodies ...[]byte) error
	Close   func()
}

// BoundSource returns the exchange, stream or topic of eventsource-py's bus of that name.
func BoundSource(url, name string) string {
	switch {
	case strings.HasPrefix(url, "redis"):
		return name + ":stream"
	case strings.HasPrefix(url, "kafka"):
		return name + ".stream"
	}
	return name
}

// NewPublisher chooses the broker by the URL's scheme.
func NewPublisher(url string) (*Publisher, error) {
	switch {
	case strings.HasPrefix(url, "redis"):
		return redisPublisher(url)
	case strings.HasPrefix(url, "kafka"):
		return kafkaPublisher(url)
	}
	return amqpPublisher(url)
}

func redisPublisher(url string) (*Publisher, error) {
	options, err := redis.ParseURL(url + "?max_retries=-1")
	if err != nil {
		return nil, err
	}
	options.ContextTimeoutEnabled = true
	logging.Disable()
	client := redis.NewClient(options)
	publish := func(ctx context.Context, name, topic string, bound bool, bodies ...[]byte) error {
		pipe := client.Pipeline()
		for _, body := range bodies {
			switch entry := []any{"payload", body}; {
			case bound:
				pipe.XAdd(ctx, &redis.XAddArgs{Stream: BoundSource(url, name), Values: entry})
			case topic == "shutdown":
				pipe.XAdd(ctx, &redis.XAddArgs{Stream: name + "." + topic, Values: entry})
			default:
				pipe.Publish(ctx, name+"."+topic, body)
			}
		}
		_, err := pipe.Exec(ctx)
		return err
	}
	return &Publisher{publish, func() { _ = client.Close() }}, nil
}

func kafkaPublisher(url string) (*Publisher, error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(strings.TrimPrefix(url, "kafka://"), ",")...),
		kgo.ProducerLinger(0), kgo.DisableIdempotentWrite(), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(100*time.Millisecond))
	if err != nil {
		return nil, err
	}
	publish := func(ctx context.Context, name, topic string, bound bool, bodies ...[]byte) error {
		topic = name + "." + topic
		if bound {
			topic = BoundSource(url, name)
		}
		var records []*kgo.Record
		for _, body := range bodies {
			records = append(records, &kgo.Record{Topic: topic, Value: body})
		}
		defer context.AfterFunc(ctx, client.Close)() // a request in flight ignores its context
		return client.ProduceSync(ctx, records...).FirstErr()
	}
	return &Publisher{publish, client.Close}, nil
}

func amqpPublisher(url string) (*Publisher, error) {
	var socket net.Conn
	conn, err := amqp.DialConfig(url, amqp.Config{Dial: func(network, address string) (_ net.Conn, err error) {
		socket, err = amqp.DefaultDial(2*time.Second)(network, address)
		return socket, err
	}})
	if err != nil {
		return nil, err
	}
	hangUp := func() { _ = socket.Close() } // a broker that is frozen, or blocks publishers, answers no goodbye
	defer time.AfterFunc(2*time.Second, hangUp).Stop()
	ch, err := conn.Channel()
	if err == nil {
		err = ch.Confirm(false)
	}
	if err != nil {
		hangUp()
		return nil, err
	}
	publish := func(ctx context.Context, name, topic string, _ bool, bodies ...[]byte) error {
		defer context.AfterFunc(ctx, hangUp)()
		return publishConfirmed(ctx, ch, name, topic, bodies)
	}
	return &Publisher{publish, hangUp}, nil
}

func publishConfirmed(ctx context.Context, ch *amqp.Channel, exchange, topic string, bodies [][]byte) (err error) {
	key := "__eventsource_coordination." + topic
	var last *amqp.DeferredConfirmation
	for _, body := range bodies {
		m := amqp.Publishing{Body: body}
		if topic == "shutdown" {
			m.DeliveryMode = amqp.Persistent
		}
		last, err = ch.PublishWithDeferredConfirmWithContext(ctx, exchange, key, false, false, m)
		if err != nil {
			return err
		}
	}
	if !last.Wait() {
		return errors.New("RabbitMQ did not confirm")
	}
	return nil
}
