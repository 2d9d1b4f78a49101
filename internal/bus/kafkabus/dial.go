package kafkabus

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
)

// cluster has the settings for connecting to Kafka.
type cluster struct {
	options bus.Options
	url     *endpoint.URL
	dialer  endpoint.Dialer
	// login is nil without SASL.
	login sasl.Mechanism
}

// New returns a bus that is not connected yet. The URL's scheme is kafka, or kafkas for TLS. With a user, its parameter
// sasl names the mechanism.
func New(o bus.Options) (*bus.ProbedBus, error) {
	k, err := newCluster(o)
	if err != nil {
		return nil, err
	}
	return bus.NewProbedBus(k.options, "kafka", k.url, k.dial)
}

func newCluster(o bus.Options) (k *cluster, err error) {
	k = &cluster{}
	if k.options, err = o.WithDefaults(); err != nil {
		return nil, err
	}
	if k.url, err = endpoint.ParseURL(o.URL); err != nil {
		return nil, err
	}
	if k.url.Scheme != "kafka" && k.url.Scheme != "kafkas" || k.url.Path != "" {
		return nil, errors.New("is not of the form kafka://host:9092,host:9092, or kafkas:// for TLS")
	}
	if k.dialer, err = o.TLS.Dialer(k.url.Scheme == "kafkas"); err != nil {
		return nil, err
	}
	if k.login, err = k.mechanism(); err != nil {
		return nil, err
	}
	for _, topic := range append(k.options.BoundSources(), k.options.Name(model.TopicWorkAssignment)) {
		if !topicName.MatchString(topic) {
			return nil, fmt.Errorf("is Kafka's, whose topics have up to 249 letters, digits and . _ -, unlike %q", topic)
		}
	}
	return k, k.url.CheckParameters("sasl")
}

var topicName = regexp.MustCompile(`^[a-zA-Z0-9._-]{1,249}$`)

// mechanism returns the SASL mechanism. There is no default, because PLAIN would send the password in clear, and a
// broker's error does not reveal a wrong mechanism.
func (k *cluster) mechanism() (login sasl.Mechanism, err error) {
	forSCRAM := func(context.Context) (scram.Auth, error) {
		user, password := k.credentials()
		return scram.Auth{User: user, Pass: password}, nil
	}
	user, password := k.credentials()
	switch name := strings.ToLower(k.url.Query.Get("sasl")); {
	case name == "" && k.url.User == nil:
	case strings.Contains(name, "iam") || name == "oauthbearer":
		err = errors.New("asks for another login, but " + knownLogins)
	case user == "" || password == "":
		err = errors.New("needs both a user and a password for SASL")
	case name == "plain":
		login = plain.Plain(func(context.Context) (plain.Auth, error) {
			user, password := k.credentials()
			return plain.Auth{User: user, Pass: password}, nil
		})
	case name == "scram-sha-256":
		login = scram.Sha256(forSCRAM)
	case name == "scram-sha-512":
		login = scram.Sha512(forSCRAM)
	default:
		err = errors.New("has a user, so it needs ?sasl=plain, ?sasl=scram-sha-256 or ?sasl=scram-sha-512")
	}
	return login, err
}

func (k *cluster) credentials() (user, password string) { return k.options.Access().Credentials(k.url) }

const knownLogins = "coordsvc has only PLAIN and SCRAM, and neither OAuth nor the IAM that MSK Serverless needs"

// explainError adds advice to a broker's error.
func explainError(err error) error {
	switch {
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return fmt.Errorf("%w; check ?sasl=: %s", err, knownLogins)
	case errors.Is(err, kerr.InvalidTopicException), errors.Is(err, kerr.PolicyViolation):
		return fmt.Errorf("%w; if the service refuses names that begin with __, set --bus-prefix", err)
	case errors.Is(err, kerr.MessageTooLarge):
		return fmt.Errorf("%w; a worker's list must fit 1 MB with its configs, so lower its capacity", err)
	}
	return err
}

// newClient returns a Kafka client with minimal retries, so that every failure shows up as an outage.
func (k *cluster) newClient(more ...kgo.Opt) (*kgo.Client, error) {
	options := []kgo.Opt{
		kgo.SeedBrokers(k.url.Addresses("9092")...), kgo.Dialer(k.dialer), kgo.ClientID("coordsvc"),
		kgo.RequestRetries(1), kgo.MetadataMinAge(100 * time.Millisecond), kgo.DisableClientMetrics(),
		// Without control records, a reader would never reach the end of a partition that ends with a transaction.
		kgo.KeepControlRecords(), kgo.FetchMaxWait(500 * time.Millisecond), kgo.DisableFetchSessions(),
		kgo.FetchMaxBytes(4 << 20), kgo.ConsumeResetOffset(kgo.NoResetOffset()),
		kgo.ProducerLinger(0), kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableIdempotentWrite(),
	}
	if k.login != nil {
		options = append(options, kgo.SASL(k.login))
	}
	return kgo.NewClient(append(options, more...)...)
}

func (k *cluster) dial(ctx context.Context) (bus.Conn, error) {
	client, err := k.newClient()
	if err != nil {
		return nil, err
	}
	c := &conn{cluster: k, client: client, admin: kadm.NewClient(client), topics: k.options.Topics()}
	if err := bus.Await(ctx, func() error { return c.startAtEndOffsets(ctx) }); err != nil {
		c.Close()
		return nil, explainError(err)
	}
	return c, nil
}
