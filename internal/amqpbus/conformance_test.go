//go:build engines

package amqpbus

import (
	"fmt"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/conformance"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
)

var exchanges atomic.Int64

// unique is a name that no other test uses.
func unique(t *testing.T) string { return fmt.Sprintf("%s-%d", t.Name(), exchanges.Add(1)) }

// through is the broker's URL by way of a proxy.
func through(t *testing.T, broker string, proxy *loopback.Proxy) string {
	t.Helper()
	u, err := url.Parse(broker)
	if err != nil {
		t.Fatal(err)
	}
	u.Host = proxy.Addr()
	return u.String()
}

// target is the broker's host:port.
func target(t *testing.T, broker string) string {
	t.Helper()
	u, err := url.Parse(broker)
	if err != nil {
		t.Fatal(err)
	}
	return u.Host
}

// secret is the broker's password.
func secret(t *testing.T, broker string) string {
	t.Helper()
	u, err := url.Parse(broker)
	if err != nil {
		t.Fatal(err)
	}
	password, _ := u.User.Password()
	return password
}

// worker is a plain client of the broker.
type worker struct {
	t  *testing.T
	ch *amqp.Channel
}

func newWorker(t *testing.T, broker string) *worker {
	t.Helper()
	conn, err := amqp.Dial(broker)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	ch, err := conn.Channel()
	if err != nil {
		t.Fatal(err)
	}
	return &worker{t, ch}
}

func (w *worker) publish(exchange, topic string, body []byte) {
	w.t.Helper()
	m := amqp.Publishing{ContentType: contentType, Body: body, DeliveryMode: amqp.Persistent}
	if err := w.ch.PublishWithContext(w.t.Context(), exchange, topic, false, false, m); err != nil {
		w.t.Fatal(err)
	}
}

// publishConfirmed waits until the broker has it.
func (w *worker) publishConfirmed(exchange, topic string, body []byte) {
	w.t.Helper()
	m := amqp.Publishing{ContentType: contentType, Body: body, DeliveryMode: amqp.Persistent}
	confirm, err := w.ch.PublishWithDeferredConfirmWithContext(w.t.Context(), exchange, topic, false, false, m)
	if err != nil {
		w.t.Fatal(err)
	}
	if acked, err := confirm.WaitContext(w.t.Context()); err != nil || !acked {
		w.t.Fatalf("the broker took it: %v, %v", acked, err)
	}
}

func TestBusConformance(t *testing.T) {
	conformance.Bus(t, func(t *testing.T) conformance.BusBackend {
		broker := engine.SharedRabbitMQ(t).URL(1)
		proxy := loopback.NewProxy(t, target(t, broker))
		name := unique(t)
		exchange := name[strings.LastIndex(name, "/")+1:]
		announcer := newWorker(t, broker)
		return conformance.BusBackend{
			New: func(t *testing.T, identity string) bus.Adapter {
				t.Helper()
				options := conformance.BusOptions(t, through(t, broker, proxy), exchange, identity)
				b, err := New(Options{Options: options})
				require.NoError(t, err)
				return b
			},
			Cut:     func(*testing.T) { proxy.Refuse() },
			Restore: func(*testing.T) { proxy.Restore() },
			Announce: func(t *testing.T, n model.Shutdown) {
				t.Helper()
				announcer.publish(exchange, model.TopicShutdown, bus.EncodeShutdown(n))
			},
			Within: 10 * time.Second,
		}
	})
}
