package amqpbus

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"
	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"
)

// Options configures New. URL and Identity are required.
type Options struct {
	// URL is amqp:// or amqps://, with credentials and virtual host. It is never logged with its password. Of its
	// parameters cacertfile, certfile, keyfile, server_name_indication, auth_mechanism and channel_max count.
	URL string
	// CAFile, CertFile and KeyFile are PEM: what the broker's certificate is checked against, and the client's own.
	// They win over those that the URL names.
	CAFile, CertFile, KeyFile string
	// Exchange is the topic exchange that replicas and workers publish to ("__eventsource_coordination").
	Exchange string
	// Bindings are further exchanges to listen to.
	Bindings []Binding
	// Cluster names the queues that replicas share ("coordsvc").
	Cluster string
	// Identity is this replica's name; it shows in connection names.
	Identity string
	// HeartbeatTimeout is how long a heartbeat may wait and still count (15 s).
	HeartbeatTimeout time.Duration
	// BacklogAfter is how long heartbeats may wait in this process before that counts as an outage (a third of
	// HeartbeatTimeout).
	BacklogAfter time.Duration
	// MaxHeartbeats bounds the heartbeats that wait to be published (4,096), MaxWaiting the messages that wait in this
	// replica's queue (1,000,000), MaxShutdowns those in the shared queue (100,000), MaxPoison those in the dead-letter
	// queue (10,000).
	MaxHeartbeats, MaxWaiting, MaxShutdowns, MaxPoison int
	// RetryMin and RetryMax bound the growing pause before the broker is dialled again, and before a shutdown that
	// could not be committed is offered again (100 ms, 5 s).
	RetryMin, RetryMax time.Duration
	// Silence is after how long without a sign of life a connection is given up (6 s), at least 3 s.
	Silence time.Duration
	// ConfirmTimeout bounds the wait for the broker's confirmation (5 s).
	ConfirmTimeout time.Duration
	Logger         *slog.Logger
	// Tracer records what is sent and processed of a trace; nil: nobody does.
	Tracer trace.Tracer
	Now    func() time.Time
}

func (o Options) withDefaults() (Options, error) {
	orDefault(&o.Exchange, "__eventsource_coordination")
	orDefault(&o.Cluster, "coordsvc")
	orDefault(&o.HeartbeatTimeout, 15*time.Second)
	orDefault(&o.BacklogAfter, o.HeartbeatTimeout/3)
	orDefault(&o.MaxHeartbeats, 4096)
	orDefault(&o.MaxWaiting, 1_000_000)
	orDefault(&o.MaxShutdowns, 100_000)
	orDefault(&o.MaxPoison, 10_000)
	orDefault(&o.RetryMin, 100*time.Millisecond)
	orDefault(&o.RetryMax, 5*time.Second)
	orDefault(&o.Silence, 6*time.Second)
	orDefault(&o.ConfirmTimeout, 5*time.Second)
	if err := errors.Join(o.checkBroker(), o.checkNames(), o.checkLimits(), o.checkTimes()); err != nil {
		return o, fmt.Errorf("amqp bus: %w", err)
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	} else {
		o.Logger = o.Logger.With("component", "bus")
	}
	if o.Tracer == nil {
		o.Tracer = noop.NewTracerProvider().Tracer("")
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return o, nil
}

// checkBroker does not show the URL, nor why it cannot be read: it may hold a password.
func (o *Options) checkBroker() error {
	uri, err := amqp.ParseURI(o.URL)
	switch {
	case err != nil || redacted(o.URL) == unnamed:
		return errors.New("URL is not of the form amqp://user:password@host:5672/vhost")
	case (o.CertFile == "") != (o.KeyFile == "") || (uri.CertFile == "") != (uri.KeyFile == ""):
		return errors.New("CertFile and KeyFile must both be set")
	}
	for _, mechanism := range uri.AuthMechanism {
		if !slices.Contains([]string{"PLAIN", "AMQPLAIN", "EXTERNAL"}, strings.ToUpper(mechanism)) {
			return fmt.Errorf("URL has auth_mechanism %q, it must be plain, amqplain or external", mechanism)
		}
	}
	return nil
}

func (o *Options) checkNames() error {
	if o.Identity == "" {
		return errors.New("there is no Identity")
	}
	for _, n := range []struct{ of, name string }{{"Exchange", o.Exchange}, {"Cluster", deadLetterQueue(o.Cluster)}} {
		if len(n.name) > maxName {
			return fmt.Errorf("%s makes a name of %d bytes, AMQP carries %d", n.of, len(n.name), maxName)
		}
	}
	seen := map[string]bool{}
	for _, b := range o.Bindings {
		switch err := b.check(); {
		case err != nil:
			return fmt.Errorf("binding %w", err)
		case b.Exchange == o.Exchange:
			// What replicas publish there leaves the default group out, so it cannot mean another one.
			return fmt.Errorf("binding %q: that is the main exchange, which serves the default group", b.String())
		case seen[b.Exchange]:
			return fmt.Errorf("binding %q: that exchange is bound already, its messages belong to one group",
				b.String())
		}
		seen[b.Exchange] = true
	}
	return nil
}

func (o *Options) checkLimits() error {
	for _, n := range []struct {
		name  string
		value int
	}{
		{"MaxHeartbeats", o.MaxHeartbeats},
		{"MaxWaiting", o.MaxWaiting},
		{"MaxShutdowns", o.MaxShutdowns},
		{"MaxPoison", o.MaxPoison},
	} {
		if n.value < 1 {
			return fmt.Errorf("%s is %d, it must be at least 1", n.name, n.value)
		}
	}
	return nil
}

func (o *Options) checkTimes() error {
	switch {
	case o.HeartbeatTimeout < time.Millisecond:
		return fmt.Errorf("HeartbeatTimeout is %v, it must be at least 1ms", o.HeartbeatTimeout)
	case o.BacklogAfter < 0:
		return fmt.Errorf("BacklogAfter is %v, it must be positive", o.BacklogAfter)
	case o.RetryMin < 0 || o.RetryMax < o.RetryMin:
		return fmt.Errorf("RetryMin %v must not be negative nor above RetryMax %v", o.RetryMin, o.RetryMax)
	case o.Silence < 3*time.Second:
		return fmt.Errorf("%s is %v, it must be at least 3s", "Silence", o.Silence)
	case o.ConfirmTimeout < 0:
		return fmt.Errorf("ConfirmTimeout is %v, it must be positive", o.ConfirmTimeout)
	}
	return nil
}

// probeEvery is short enough that blocked publishers are noticed before a peer could turn stale for their silence.
func (o *Options) probeEvery() time.Duration {
	return max(min(o.Silence/2, o.HeartbeatTimeout/4), time.Millisecond)
}

func orDefault[T comparable](field *T, value T) {
	var unset T
	if *field == unset {
		*field = value
	}
}
