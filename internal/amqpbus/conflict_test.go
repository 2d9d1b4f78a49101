//go:build engines

package amqpbus

import (
	"net/url"
	"strings"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
)

// An exchange of another type that can carry the topics is used as it is. A fanout exchange gives everything to
// everyone: each message still counts once, and what is for others is no poison.
func TestDeclare_AnExchangeOfAnotherTypeIsUsedAsItIs(t *testing.T) {
	for _, kind := range []string{amqp.ExchangeFanout, amqp.ExchangeDirect} {
		t.Run(kind, func(t *testing.T) {
			broker := engine.SharedRabbitMQ(t).URL(1)
			name := strings.ReplaceAll(unique(t), "/", ".")
			w := newWorker(t, broker)
			if err := w.ch.ExchangeDeclare(name, kind, true, false, false, false, nil); err != nil {
				t.Fatal(err)
			}
			r, other := up(t, broker, name, "replica-a", nil), up(t, broker, name, "replica-b", nil)
			if log := r.log.String(); !strings.Contains(log, "using the existing") ||
				!strings.Contains(log, "current is '"+kind+"'") {
				t.Errorf("the warning does not name the conflict:\n%s", log)
			}
			w.publish(name, "orders.created", []byte("an event of the domain"))
			w.publish(name, model.TopicHeartbeat, beat("worker"))
			w.publish(name, model.TopicWorkAssignment, bus.EncodeAssignment(fullAssignment()))
			w.publish(name, model.TopicShutdown, leaving("worker"))
			for _, each := range []*replica{r, other} {
				await(t, "the heartbeat", each.heartbeats)
				await(t, "the assignment", each.assignments)
			}
			eventually(t, "the shutdown is committed",
				func() bool { return len(r.shutdowns)+len(other.shutdowns) == 1 })
			r.PublishHeartbeat(t.Context(), heartbeatOf("published"))
			if got := await(t, "what is published", other.heartbeats); got.InstanceID != "published" {
				t.Errorf("heard %+v", got)
			}
			r.stop()
			other.stop()
			if n := len(r.heartbeats) + len(other.heartbeats) + len(r.assignments) + len(other.assignments); n != 0 {
				t.Errorf("%d messages came twice", n)
			}
			if a, b := r.Stats(), other.Stats(); a.Poison+b.Poison+a.PoisonLost+b.PoisonLost != 0 {
				t.Errorf("what was for others became poison: %+v, %+v", a, b)
			}
		})
	}
}

// A headers exchange does not route by key. The replica says so, tries at a growing pace, and recovers by itself.
func TestDeclare_AHeadersExchangeIsReportedUntilItIsDeleted(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	w := newWorker(t, broker)
	if err := w.ch.ExchangeDeclare(name, amqp.ExchangeHeaders, true, false, false, false, nil); err != nil {
		t.Fatal(err)
	}
	r := runs(t, broker, name, "replica-a", nil)
	reason := isDown(t, r)
	for _, part := range []string{name, "headers", "--bus-prefix"} {
		if !strings.Contains(reason, part) {
			t.Errorf("the reason does not tell of %s: %s", part, reason)
		}
	}
	eventually(t, "health tells the reason", func() bool { return strings.Contains(r.Health().Reason, "headers") })
	if r.Health().Ready || len(r.up) != 0 {
		t.Errorf("health is %+v, the receiver was told %d times that the bus is up", r.Health(), len(r.up))
	}
	if err := w.ch.ExchangeDelete(name, false, false); err != nil {
		t.Fatal(err)
	}
	await(t, "BusUp", r.up)
	ready(t, r)
	w.publish(name, model.TopicHeartbeat, beat("worker"))
	await(t, "a heartbeat", r.heartbeats)
	if len(r.down) != 0 {
		t.Errorf("the receiver was told again: %v", <-r.down)
	}
}

func TestDeclare_AQueueOfOtherPropertiesIsUsedAsItIs(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	queues := &Bus{options: Options{Options: bus.Options{Cluster: name}}}
	w := newWorker(t, broker)
	if _, err := w.ch.QueueDeclare(queues.shutdownQueue(), true, false, false, false,
		amqp.Table{"x-max-length": 5}); err != nil {
		t.Fatal(err)
	}
	if _, err := w.ch.QueueDeclare(queues.deadLetterQueue(), false, false, false, false, nil); err != nil {
		t.Fatal(err)
	}
	r := up(t, broker, name, "replica-a", nil)
	for _, part := range []string{queues.shutdownQueue(), "x-max-length", queues.deadLetterQueue(), "durable"} {
		if !strings.Contains(r.log.String(), part) {
			t.Errorf("the warning does not tell of %s:\n%s", part, r.log)
		}
	}
	w.publish(name, model.TopicShutdown, []byte("{"))
	w.publish(name, model.TopicShutdown, leaving("worker"))
	await(t, "the shutdown", r.shutdowns)
	eventually(t, "the poison is kept", func() bool { return r.Stats().Poison == 1 })
}

// A user who may use what is there, but not make it, is enough.
func TestDeclare_AUserOfFewPermissionsUsesWhatIsThere(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t), unique(t)
	ctl(t, broker, "add_user", name, "few")
	ctl(t, broker, "set_permissions", "-p", "/", name, `^amq\.gen.*`, ".*", ".*")
	few := as(t, broker.URL(1), name, "few")
	r := runs(t, few, name, "replica-a", nil)
	if reason := isDown(t, r); !strings.Contains(reason, "ACCESS_REFUSED") || !strings.Contains(reason, name) {
		t.Errorf("the reason does not tell what may not be made: %s", reason)
	}
	up(t, broker.URL(1), name, "replica-b", nil).stop() // it makes them
	await(t, "BusUp", r.up)
	ready(t, r)
	w := newWorker(t, few)
	w.publish(name, model.TopicHeartbeat, beat("worker"))
	w.publish(name, model.TopicShutdown, leaving("worker"))
	await(t, "a heartbeat", r.heartbeats)
	await(t, "a shutdown", r.shutdowns)
	if log := r.log.String(); !strings.Contains(log, "using the existing") || !strings.Contains(log, "ACCESS_REFUSED") {
		t.Errorf("the log does not tell of it:\n%s", log)
	}
}

func TestDial_AWrongPasswordIsReportedAndNotShown(t *testing.T) {
	broker, name := engine.SharedRabbitMQ(t).URL(1), unique(t)
	r := runs(t, as(t, broker, "coordsvc", password), name, "replica-a", nil)
	if reason := isDown(t, r); !strings.Contains(reason, "username or password") || strings.Contains(reason, password) {
		t.Errorf("the reason is %s", reason)
	}
	if err := r.PublishShutdown(t.Context(), fullShutdown()); err == nil || strings.Contains(err.Error(), password) {
		t.Errorf("publishing: %v", err)
	}
}

// as is the broker's URL for another user.
func as(t *testing.T, broker, user, password string) string {
	t.Helper()
	u, err := url.Parse(broker)
	if err != nil {
		t.Fatal(err)
	}
	u.User = url.UserPassword(user, password)
	return u.String()
}
