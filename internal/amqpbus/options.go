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
	// The URL is amqp:// or amqps://, with credentials and a virtual host. It may have the parameters cacertfile,
	// certfile, keyfile, server_name_indication, auth_mechanism and channel_max. Prefix is the name of the topic
	// exchange.
	bus.Options

	// MaxWaiting, MaxShutdowns and MaxPoison limit the lengths of this replica's queue, the shutdown queue and the
	// dead-letter queue. The defaults are 1,000,000, 100,000 and 10,000.
	MaxWaiting, MaxShutdowns, MaxPoison int
	// Silence is how long a connection may receive nothing before it is closed. The default is 6 s, and the minimum is
	// 3 s.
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

// checkBroker validates the URL. Its error includes neither the URL nor the parser's message, which could reveal a
// password.
func (o *Options) checkBroker() error {
	uri, err := amqp.ParseURI(o.URL)
	switch {
	case err != nil || redacted(o.URL) == unknownBroker:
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

// exchanges returns the main exchange, and those from --bus-bind.
func (o *Options) exchanges() []string { return append(o.BoundSources(), o.Prefix) }

// probeEvery returns the interval of probes. It is short enough to notice that the broker blocks publishers before a
// worker would turn stale.
func (o *Options) probeEvery() time.Duration {
	return max(min(o.Silence/2, o.HeartbeatTimeout/4), time.Millisecond)
}
