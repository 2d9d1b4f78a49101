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
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

// bus merges the settings --bus-* and --amqp-*.
func (o *Options) bus() BusOptions {
	inFile, _ := o.Bus.readURL() // validation reports this error
	merged := BusOptions{
		URL: endpoint.WithPassword(cmp.Or(o.Bus.URL, o.AMQP.URL, inFile), o.Bus.Password), Prefix: o.Bus.Prefix,
		Bindings:          slices.Concat(o.Bus.Bindings, o.AMQP.Bindings),
		PublishHeartbeats: o.Bus.PublishHeartbeats || o.AMQP.PublishHeartbeats,
		TLS: endpoint.TLSFiles{
			CAFile:   cmp.Or(o.Bus.TLS.CAFile, o.AMQP.TLS.CAFile),
			CertFile: cmp.Or(o.Bus.TLS.CertFile, o.AMQP.TLS.CertFile),
			KeyFile:  cmp.Or(o.Bus.TLS.KeyFile, o.AMQP.TLS.KeyFile),
		},
	}
	if merged.Prefix == model.TopicPrefix {
		merged.Prefix = o.AMQP.Prefix
	}
	return merged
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
	settings := o.bus()
	config := coreConfig(o)
	shortest := config.ShortestTimeout()
	options := bus.Options{
		URL: strings.TrimSpace(settings.URL), TLS: settings.TLS, Prefix: settings.Prefix, Bindings: settings.Bindings,
		Cluster: o.Cluster, Identity: o.Identity, Logger: log, Tracer: tracer, Admit: admit,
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
	if o.Bus.URL != "" && o.AMQP.URL != "" && o.Bus.URL != o.AMQP.URL {
		v.addError("bus-url", "and amqp-url are both set, but the service uses one bus")
	}
	if _, err := o.Bus.readURL(); err != nil {
		v.addError("bus-url-file", "%v", err)
	} else if o.Bus.URLFile != "" && o.Bus.URL+o.AMQP.URL != "" {
		v.addError("bus-url-file", "contradicts bus-url and amqp-url: set one of them")
	}
	v.busSettings(&o.Bus, o.bus().Prefix, "bus", "bus-prefix")
	v.busSettings(&o.AMQP, o.bus().Prefix, "amqp", "amqp-exchange")
	v.senders(o)
	if o.bus().URL == "" || len(v.problems) > before {
		return
	}
	// Use the defaults for the other settings, whose errors are reported separately.
	others := Defaults()
	others.Bus = o.Bus
	others.AMQP = o.AMQP
	setting := "bus-url"
	if o.Bus.URLFile != "" {
		setting = "bus-url-file"
	} else if o.Bus.URL == "" {
		setting = "amqp-url"
	}
	if _, err := newBus(&others, nil, nil, slog.New(slog.DiscardHandler)); err != nil {
		v.addError(setting, "%v", err)
	}
}

func (v *validator) senders(o *Options) {
	const setting = "amqp-require-user-id"
	switch {
	case !o.AMQPRequireUserID:
	case !strings.HasPrefix(strings.ToLower(strings.TrimSpace(o.bus().URL)), "amqp"):
		v.addError(setting, "needs RabbitMQ as the bus-url; no other broker names a message's sender")
	case o.AuthFile == "":
		v.addError(setting, "needs auth-file, with a token for each RabbitMQ user under that user's name")
	}
}

// busSettings validates the settings --bus-* or --amqp-*, as family says. prefix is the effective topic prefix.
func (v *validator) busSettings(o *BusOptions, prefix, family, prefixSetting string) {
	if o.Prefix == "" || len(o.Prefix) > 127 {
		v.addError(prefixSetting, "must be 1 to 127 bytes")
	}
	if err := bus.CheckBindings(o.Bindings, prefix); err != nil {
		v.addError(family+"-bind", "%v", err)
	}
	if (o.TLS.CertFile == "") != (o.TLS.KeyFile == "") {
		v.addError(family+"-cert-file", "a client certificate needs both %s-cert-file and %[1]s-key-file", family)
	}
}
