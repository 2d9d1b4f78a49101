package app

import (
	"cmp"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/coordsvc/coordsvc/internal/amqpbus"
	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/bus/kafkabus"
	"github.com/coordsvc/coordsvc/internal/bus/redisbus"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

// effectiveURL returns the bus's URL with its password, or "" if there is no bus.
func (o *BusOptions) effectiveURL() string {
	inFile, _ := o.readURL() // validation reports this error
	return strings.TrimSpace(endpoint.WithPassword(cmp.Or(o.URL, inFile), o.Password))
}

// readURL returns the URL in URLFile, or "" if that is not set.
func (o *BusOptions) readURL() (string, error) {
	if o.URLFile == "" {
		return "", nil
	}
	text, err := readRereadableSecret(o.URLFile)
	return endpoint.WithPassword(text, o.Password), err
}

// newBus chooses the adapter by the URL's scheme. It does not connect.
func newBus(o *Options, tracer trace.Tracer, admit bus.Admit, log *slog.Logger) (bus.Adapter, error) {
	config := coreConfig(o)
	shortest := config.ShortestTimeout()
	options := bus.Options{
		URL: o.Bus.effectiveURL(), TLS: o.Bus.TLS, Prefix: o.Bus.Prefix,
		Bindings: slices.Concat(o.Bus.Bindings, o.AMQPBindings),
		Cluster:  o.Cluster, Identity: o.Identity, Logger: log, Tracer: tracer, Admit: admit,
		HeartbeatTimeout: config.LongestTimeout(), BacklogAfter: shortest / 3,
		// Keep the delay well below the heartbeat timeout, so that all replicas reconnect before their workers would
		// time out.
		RetryMax: min(5*time.Second, max(100*time.Millisecond, shortest/4)),
	}
	if o.Bus.URLFile != "" {
		options.NewestURL = endpoint.ReloadingURL(options.URL, o.Bus.readURL, log.With("component", "bus"))
	}
	scheme, _, _ := strings.Cut(strings.ToLower(options.URL), "://")
	switch broker, _, _ := strings.Cut(scheme, "+"); broker {
	case "amqp", "amqps":
		// Notice a silent broker before its workers time out. 3 s is the minimum, because AMQP's heartbeats are in
		// whole seconds.
		silence := min(6*time.Second, max(3*time.Second, shortest/2))
		return amqpbus.New(amqpbus.Options{Options: options, Silence: silence})
	case "redis", "rediss", "valkey", "valkeys":
		return redisbus.New(options)
	case "kafka", "kafkas":
		return kafkabus.New(options)
	}
	return nil, errors.New("must begin with amqp://, redis:// or kafka://, or with amqps://, rediss:// or kafkas:// for TLS")
}

func (v *validator) bus(o *Options) {
	before := len(v.problems)
	if _, err := o.Bus.readURL(); err != nil {
		v.addError("bus-url-file", "%v", err)
	} else if o.Bus.URLFile != "" && o.Bus.URL != "" {
		v.addError("bus-url-file", "contradicts bus-url: set one of them")
	}
	v.busSettings(o)
	v.senders(o)
	if o.Bus.effectiveURL() == "" || len(v.problems) > before {
		return
	}
	// Use the defaults for the other settings, whose errors are reported separately.
	others := Defaults()
	others.Bus = o.Bus
	others.AMQPBindings = o.AMQPBindings
	setting := "bus-url"
	if o.Bus.URLFile != "" {
		setting = "bus-url-file"
	}
	if _, err := newBus(&others, nil, nil, slog.New(slog.DiscardHandler)); err != nil {
		v.addError(setting, "%v", err)
	}
}

func (v *validator) senders(o *Options) {
	const setting = "amqp-require-user-id"
	switch {
	case !o.AMQPRequireUserID:
	case !strings.HasPrefix(strings.ToLower(o.Bus.effectiveURL()), "amqp"):
		v.addError(setting, "needs RabbitMQ as the bus-url; no other broker names a message's sender")
	case o.AuthFile == "":
		v.addError(setting, "needs auth-file, with a token for each RabbitMQ user under that user's name")
	}
}

func (v *validator) busSettings(o *Options) {
	if o.Bus.Prefix == "" || len(o.Bus.Prefix) > 127 {
		v.addError("bus-prefix", "must be 1 to 127 bytes")
	}
	if err := bus.CheckBindings(o.Bus.Bindings, o.Bus.Prefix); err != nil {
		v.addError("bus-bind", "%v", err)
	}
	if err := bus.CheckBindings(o.AMQPBindings, o.Bus.Prefix); err != nil {
		v.addError("amqp-bind", "%v", err)
	}
	if (o.Bus.TLS.CertFile == "") != (o.Bus.TLS.KeyFile == "") {
		v.addError("bus-cert-file", "a client certificate needs both bus-cert-file and bus-key-file")
	}
}
