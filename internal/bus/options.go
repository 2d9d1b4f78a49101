package bus

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"go.opentelemetry.io/otel/trace"
	"go.opentelemetry.io/otel/trace/noop"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

// Options configures any adapter. URL and Identity are required.
type Options struct {
	// URL names the broker, with credentials. Each adapter documents its form.
	URL string
	// NewestURL returns the current URL, so that credentials can be rotated. See endpoint.Access.
	NewestURL func() string
	// TLS overrides the certificate files that the URL names.
	TLS endpoint.TLSFiles
	// Prefix is the exchange's name on RabbitMQ, and the prefix of the three reserved topics on other brokers. The
	// default is model.TopicPrefix.
	Prefix   string
	Bindings []Binding
	// Cluster is part of the names of the queues and consumer groups that the replicas share. The default is
	// "coordsvc".
	Cluster string
	// Identity is this replica's name.
	Identity string
	// HeartbeatTimeout is how long a heartbeat may be queued before it is dropped. The default is 15 s.
	HeartbeatTimeout time.Duration
	// BacklogAfter is how long heartbeats may be held up before that counts as an outage (a third of HeartbeatTimeout).
	BacklogAfter time.Duration
	// MaxHeartbeats bounds the heartbeats that wait to be published (4,096).
	MaxHeartbeats int
	// RetryMin and RetryMax bound the growing pause before the broker is dialled again, and before a shutdown
	// notification is offered again (100 ms, 5 s).
	RetryMin, RetryMax time.Duration
	// ConfirmTimeout bounds the wait for the broker's confirmation (5 s).
	ConfirmTimeout time.Duration
	// Admit authorises the sender of each heartbeat and shutdown notification. It may be nil.
	Admit  Admit
	Logger *slog.Logger
	// Tracer records the messages that are part of a trace. It may be nil.
	Tracer trace.Tracer
	Now    func() time.Time
}

// Admit returns an error unless a broker's user may act for a worker.
type Admit func(sender, group, instance string) error

// WithDefaults fills in the defaults, and validates all options except the URL.
func (o Options) WithDefaults() (Options, error) {
	o.Prefix = cmp.Or(o.Prefix, model.TopicPrefix)
	o.Cluster = cmp.Or(o.Cluster, "coordsvc")
	o.HeartbeatTimeout = cmp.Or(o.HeartbeatTimeout, 15*time.Second)
	o.BacklogAfter = cmp.Or(o.BacklogAfter, o.HeartbeatTimeout/3)
	o.MaxHeartbeats = cmp.Or(o.MaxHeartbeats, 4096)
	o.RetryMin = cmp.Or(o.RetryMin, 100*time.Millisecond)
	o.RetryMax = cmp.Or(o.RetryMax, 5*time.Second)
	o.ConfirmTimeout = cmp.Or(o.ConfirmTimeout, 5*time.Second)
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler)).With("component", "bus")
	if o.Tracer == nil {
		o.Tracer = noop.NewTracerProvider().Tracer("")
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	return o, errors.Join(o.check(), CheckBindings(o.Bindings, o.Prefix))
}

func (o *Options) check() error {
	switch {
	case o.Identity == "":
		return errors.New("there is no Identity")
	case (o.TLS.CertFile == "") != (o.TLS.KeyFile == ""):
		return errors.New("CertFile and KeyFile must both be set")
	case o.MaxHeartbeats < 1:
		return fmt.Errorf("MaxHeartbeats is %d, it must be at least 1", o.MaxHeartbeats)
	case o.HeartbeatTimeout < time.Millisecond:
		return fmt.Errorf("HeartbeatTimeout is %v, it must be at least 1ms", o.HeartbeatTimeout)
	case o.BacklogAfter < 0:
		return fmt.Errorf("BacklogAfter is %v, it must be positive", o.BacklogAfter)
	case o.RetryMin < 0 || o.RetryMax < o.RetryMin:
		return fmt.Errorf("RetryMin %v must not be negative nor above RetryMax %v", o.RetryMin, o.RetryMax)
	case o.ConfirmTimeout < 0:
		return fmt.Errorf("ConfirmTimeout is %v, it must be positive", o.ConfirmTimeout)
	}
	return nil
}

// Access returns the settings for connecting to the broker.
func (o *Options) Access() endpoint.Access {
	return endpoint.Access{URL: o.URL, NewestURL: o.NewestURL, TLS: o.TLS}
}

// Name returns a reserved topic's name under Prefix.
func (o *Options) Name(topic string) string {
	return o.Prefix + strings.TrimPrefix(topic, model.TopicPrefix)
}

// Topics maps the names under Prefix to the reserved topics.
func (o *Options) Topics() map[string]string {
	topics := map[string]string{}
	for _, topic := range []string{model.TopicHeartbeat, model.TopicShutdown, model.TopicWorkAssignment} {
		topics[o.Name(topic)] = topic
	}
	return topics
}

// BoundSources lists the sources of Bindings.
func (o *Options) BoundSources() (sources []string) {
	for _, b := range o.Bindings {
		sources = append(sources, b.Source)
	}
	return sources
}

// ConsumerGroup is the name under which a broker stores how far the cluster has read.
func (o *Options) ConsumerGroup() string { return "coordsvc." + o.Cluster }
