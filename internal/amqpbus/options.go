package amqpbus

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/coordsvc/coordsvc/internal/bus"
)

// Options configures New.
type Options struct {
	// Its URL is amqp:// or amqps://, with credentials and virtual host. Of the parameters, cacertfile, certfile,
	// keyfile, server_name_indication, auth_mechanism and channel_max count. Its Prefix is the topic exchange.
	bus.Options

	// MaxWaiting bounds the messages that wait in this replica's queue (1,000,000), MaxShutdowns those in the shared
	// queue (100,000), MaxPoison those in the dead-letter queue (10,000).
	MaxWaiting, MaxShutdowns, MaxPoison int
	// Silence is after how long without a sign of life a connection is given up (6 s), at least 3 s.
	Silence time.Duration
}

func (o Options) withDefaults() (Options, error) {
	var err error
	o.Options, err = o.WithDefaults()
	o.MaxWaiting = cmp.Or(o.MaxWaiting, 1_000_000)
	o.MaxShutdowns = cmp.Or(o.MaxShutdowns, 100_000)
	o.MaxPoison = cmp.Or(o.MaxPoison, 10_000)
	o.Silence = cmp.Or(o.Silence, 6*time.Second)
	return o, errors.Join(err, o.checkBroker(), o.checkLimits())
}

// checkBroker does not show the URL, nor why it cannot be read: it may hold a password.
func (o *Options) checkBroker() error {
	uri, err := amqp.ParseURI(o.URL)
	switch {
	case err != nil || redacted(o.URL) == unnamed:
		return errors.New("is not of the form amqp://user:password@host:5672/vhost, or amqps:// for TLS")
	case strings.Contains(uri.Host, ","):
		return errors.New("lists several hosts, but takes one: put a load balancer before a RabbitMQ cluster")
	case (uri.CertFile == "") != (uri.KeyFile == ""):
		return errors.New("needs both certfile and keyfile")
	}
	for _, mechanism := range uri.AuthMechanism {
		if !slices.Contains([]string{"PLAIN", "AMQPLAIN", "EXTERNAL"}, strings.ToUpper(mechanism)) {
			return fmt.Errorf("has auth_mechanism %q, it must be plain, amqplain or external", mechanism)
		}
	}
	return nil
}

func (o *Options) checkLimits() error {
	switch {
	case len(o.Prefix) > bus.MaxName:
		return fmt.Errorf("the Prefix has %d bytes, AMQP carries %d", len(o.Prefix), bus.MaxName)
	case len(deadLetterQueue(o.Cluster)) > bus.MaxName:
		return fmt.Errorf("the Cluster makes a name of more than the %d bytes that AMQP carries", bus.MaxName)
	case min(o.MaxWaiting, o.MaxShutdowns, o.MaxPoison) < 1:
		return errors.New("MaxWaiting, MaxShutdowns and MaxPoison must be at least 1")
	case o.Silence < 3*time.Second:
		return fmt.Errorf("the Silence is %v, it must be at least 3s", o.Silence)
	}
	return nil
}

// exchanges lists the main one and those that are bound.
func (o *Options) exchanges() []string { return append(o.BoundSources(), o.Prefix) }

// probeEvery is short enough that blocked publishers are noticed before a peer could turn stale for their silence.
func (o *Options) probeEvery() time.Duration {
	return max(min(o.Silence/2, o.HeartbeatTimeout/4), time.Millisecond)
}
