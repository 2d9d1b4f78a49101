//go:build engines

package kafkabus

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/conformance"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
)

func newClient(t *testing.T, broker *engine.Kafka, more ...kgo.Opt) *kgo.Client {
	t.Helper()
	// A broker learns of a new topic some time after its creation. By default, a producer gives up after four tries.
	more = append(more, kgo.UnknownTopicRetries(-1))
	client, err := kgo.NewClient(append(more, kgo.SeedBrokers(broker.Addrs()...), kgo.ProducerLinger(0),
		kgo.MetadataMinAge(50*time.Millisecond), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	require.NoError(t, err)
	t.Cleanup(client.Close)
	return client
}

func produce(t *testing.T, client *kgo.Client, r kgo.Record) {
	t.Helper()
	require.NoError(t, client.ProduceSync(t.Context(), &r).FirstErr())
}

// listen binds the topic NAME.stream to the group "orders".
func listen(t *testing.T, o bus.Options) (*bus.ProbedBus, *conformance.Listener) {
	t.Helper()
	o.Bindings = []bus.Binding{{Source: o.Prefix + ".stream", Group: "orders", Replies: true}}
	o.BacklogAfter = 3 * time.Second
	b, err := New(o)
	require.NoError(t, err)
	return b, conformance.Listen(t, b)
}

func TestBusConformance(t *testing.T) {
	t.Parallel()
	conformance.Bus(t, func(t *testing.T) conformance.BusBackend {
		t.Helper()
		broker, name := engine.SharedKafka(t), rand.Text()
		proxy := loopback.NewProxy(t, broker.Addrs()[0])
		client := newClient(t, broker)
		return conformance.BusBackend{
			New: func(t *testing.T, identity string) bus.Adapter {
				t.Helper()
				k, err := newCluster(conformance.BusOptions(t, broker.URL(), name, identity))
				require.NoError(t, err)
				// A client dials the address that the broker advertises, so the URL cannot lead to the proxy.
				k.dialer = func(ctx context.Context, network, _ string) (net.Conn, error) {
					return new(net.Dialer).DialContext(ctx, network, proxy.Addr())
				}
				b, err := bus.NewProbedBus(k.options, "kafka", k.url, k.dial)
				require.NoError(t, err)
				return b
			},
			Cut:     func(*testing.T) { proxy.Refuse() },
			Restore: func(*testing.T) { proxy.Restore() },
			Announce: func(t *testing.T, n model.Shutdown) {
				t.Helper()
				produce(t, client, kgo.Record{Topic: name + ".shutdown", Value: bus.EncodeShutdown(n)})
			},
			Within: 30 * time.Second,
		}
	})
}

func TestOpen_StartsOneTimeoutBackAndThenAtThePosition(t *testing.T) {
	t.Parallel()
	broker, name := engine.SharedKafka(t), rand.Text()
	client := newClient(t, broker)
	admin := kadm.NewClient(client)
	topic := name + ".stream"
	_, err := admin.CreateTopic(t.Context(), 1, 1, nil, topic)
	require.NoError(t, err)
	longAgo := time.Now().Add(-time.Hour)
	produce(t, client, kgo.Record{Topic: topic, Value: conformance.ShutdownOf("old"), Timestamp: longAgo})
	produce(t, client, kgo.Record{Topic: topic, Value: conformance.HeartbeatOf("before")})
	produce(t, client, kgo.Record{Topic: topic, Value: conformance.ShutdownOf("recent")})
	o := conformance.BusOptions(t, broker.URL(), name, "a")
	o.HeartbeatTimeout = 10 * time.Minute
	_, l := listen(t, o)
	assert.Equal(t, "shutdown orders/recent", l.Next())
	require.Eventually(t, func() bool {
		stored, _ := admin.FetchOffsets(t.Context(), "coordsvc."+name)
		return stored[topic][0].At == 3
	}, time.Minute, 20*time.Millisecond)
	l.Stop()

	_, err = admin.CreatePartitions(t.Context(), 1, topic)
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		r := &kgo.Record{Topic: topic, Partition: 1, Value: conformance.ShutdownOf("added"), Timestamp: longAgo}
		return newClient(t, broker).ProduceSync(t.Context(), r).FirstErr() == nil
	}, time.Minute, 100*time.Millisecond)
	produce(t, client, kgo.Record{Topic: topic, Value: conformance.ShutdownOf("gap"), Timestamp: longAgo})
	_, l = listen(t, o)
	assert.ElementsMatch(t, []string{"shutdown orders/added", "shutdown orders/gap"}, []string{l.Next(), l.Next()})
}

func TestOpen_IgnoresThePositionOfAnEarlierTopicOfTheSameName(t *testing.T) {
	t.Parallel()
	broker, name := engine.SharedKafka(t), rand.Text()
	admin := kadm.NewClient(newClient(t, broker))
	topic, group := name+".stream", "coordsvc."+name
	fill := func(ids ...string) {
		require.Eventually(t, func() bool {
			_, err := admin.CreateTopic(t.Context(), 1, 1, nil, topic)
			return err == nil
		}, time.Minute, 100*time.Millisecond)
		client := newClient(t, broker)
		for _, id := range ids {
			produce(t, client, kgo.Record{Topic: topic, Value: conformance.ShutdownOf(id)})
		}
	}
	var stored kadm.OffsetResponses
	awaitPosition := func(at int64) {
		require.Eventually(t, func() bool {
			var err error
			stored, err = admin.FetchOffsets(t.Context(), group)
			return (err == nil || errors.Is(err, kerr.GroupIDNotFound)) && stored[topic][0].At == at
		}, time.Minute, 20*time.Millisecond)
	}
	o := conformance.BusOptions(t, broker.URL(), name, "a")
	o.HeartbeatTimeout = 10 * time.Minute
	fill("old")
	_, l := listen(t, o)
	assert.Equal(t, "shutdown orders/old", l.Next())
	awaitPosition(1)
	l.Stop()

	late := stored.Offsets()
	_, err := admin.DeleteTopic(t.Context(), topic)
	require.NoError(t, err)
	awaitPosition(0) // Kafka deletes it with the topic
	fill("first", "second")
	require.Eventually(t, func() bool {
		return kadm.NewClient(newClient(t, broker)).CommitAllOffsets(t.Context(), group, late) == nil
	}, time.Minute, 100*time.Millisecond)
	_, l = listen(t, o)
	assert.ElementsMatch(t, []string{"shutdown orders/first", "shutdown orders/second"}, []string{l.Next(), l.Next()})
}

func TestCheck_ReconnectsForANewPartition(t *testing.T) {
	t.Parallel()
	broker, name := engine.SharedKafka(t), rand.Text()
	_, l := listen(t, conformance.BusOptions(t, broker.URL(), name, "a"))
	l.AwaitReady()
	_, err := kadm.NewClient(newClient(t, broker)).CreatePartitions(t.Context(), 1, name+".heartbeat")
	require.NoError(t, err)
	for !strings.Contains(l.AwaitOutage().Error(), "partition") {
		t.Log("an earlier outage")
	}
	l.AwaitReady()
	beat := kgo.Record{Topic: name + ".heartbeat", Partition: 1, Value: conformance.HeartbeatOf("w")}
	produce(t, newClient(t, broker), beat)
	assert.Equal(t, "heartbeat default/w", l.Next())
}

func connect(t *testing.T, broker *engine.Kafka, name string) (c bus.Conn) {
	t.Helper()
	k, err := newCluster(conformance.BusOptions(t, broker.URL(), name, "a"))
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		c, err = k.dial(t.Context())
		return err == nil
	}, time.Minute, 100*time.Millisecond)
	return c
}

func TestCheck_ReachesTheEndOfATransaction(t *testing.T) {
	t.Parallel()
	broker, name := engine.SharedKafka(t), rand.Text()
	c := connect(t, broker, name)
	var live sync.WaitGroup
	defer live.Wait()
	defer c.Close()
	var taken atomic.Int32
	live.Go(func() { _ = c.Live(t.Context(), func(*bus.Message, bool) { taken.Add(1) }) })

	client := newClient(t, broker, kgo.TransactionalID(name))
	require.NoError(t, client.BeginTransaction())
	produce(t, client, kgo.Record{Topic: name + ".heartbeat", Value: conformance.HeartbeatOf("w")})
	require.NoError(t, client.EndTransaction(t.Context(), kgo.TryCommit))
	require.Eventually(t, func() bool {
		ends, _ := kadm.NewClient(client).ListEndOffsets(t.Context(), name+".heartbeat")
		return ends[name+".heartbeat"][0].Offset == 2
	}, time.Minute, 20*time.Millisecond)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	require.NoError(t, c.Check(ctx))
	assert.EqualValues(t, 1, taken.Load())
}

func TestOpen_StartsAtAnOldTransactionThatIsStillOpen(t *testing.T) {
	t.Parallel()
	broker, name := engine.SharedKafka(t), rand.Text()
	c := connect(t, broker, name)
	defer c.Close()
	client := newClient(t, broker, kgo.TransactionalID(name))
	topic := name + ".shutdown"
	require.NoError(t, client.BeginTransaction())
	longAgo := time.Now().Add(-time.Hour)
	produce(t, client, kgo.Record{Topic: topic, Value: conformance.ShutdownOf("w"), Timestamp: longAgo})
	at, err := c.(*conn).firstPosition(t.Context(), topic)
	require.NoError(t, err)
	require.Len(t, at[topic], 1)
	assert.Zero(t, at[topic][0].At)
}

func TestOpen_SkipsAnAbortedShutdown(t *testing.T) {
	t.Parallel()
	broker, name := engine.SharedKafka(t), rand.Text()
	_, l := listen(t, conformance.BusOptions(t, broker.URL(), name, "a"))
	l.AwaitReady()
	client := newClient(t, broker, kgo.TransactionalID(name))
	for _, end := range []kgo.TransactionEndTry{kgo.TryAbort, kgo.TryCommit} {
		require.NoError(t, client.BeginTransaction())
		n := bytes.Replace(conformance.ShutdownOf("w"), []byte("{"), fmt.Appendf(nil, `{"group":"%t",`, end), 1)
		produce(t, client, kgo.Record{Topic: name + ".stream", Value: n})
		require.NoError(t, client.EndTransaction(t.Context(), end))
	}
	assert.Equal(t, "shutdown true/w", l.Next())
}

// allow gives a user operations on everything whose name begins with a prefix.
func allow(t *testing.T, admin *kadm.Client, user string, on *kadm.ACLBuilder, operations ...kadm.ACLOperation) {
	t.Helper()
	on.Allow("User:" + user).Operations(operations...).ResourcePatternType(kadm.ACLPatternPrefixed)
	results, err := admin.CreateACLs(t.Context(), on)
	require.NoError(t, err)
	require.NoError(t, results[0].Err)
}

func TestNew_WorksOverTLSAndSASLWithTheDocumentedPrivileges(t *testing.T) {
	t.Parallel()
	broker := engine.SharedKafka(t)
	address, ca, password := broker.Secure()
	for mechanism, scram := range map[string]kadm.ScramMechanism{
		"plain": 0, "scram-sha-256": kadm.ScramSha256, "scram-sha-512": kadm.ScramSha512,
	} {
		t.Run(mechanism, func(t *testing.T) {
			t.Parallel()
			client, user, name := newClient(t, broker), mechanism, rand.Text()
			admin := kadm.NewClient(client)
			if scram != 0 {
				_, err := admin.AlterUserSCRAMs(t.Context(), nil,
					[]kadm.UpsertSCRAM{{User: user, Mechanism: scram, Iterations: 4096, Password: password}})
				require.NoError(t, err)
			}
			var inFile atomic.Pointer[string]
			inFile.Store(new("wrong"))
			url := func() string {
				return "kafkas://" + user + ":" + *inFile.Load() + "@" + address + "?sasl=" + mechanism
			}
			o := conformance.BusOptions(t, url(), name, "a")
			o.NewestURL = url
			o.TLS.CAFile = ca
			o.RetryMin, o.RetryMax = 500*time.Millisecond, 500*time.Millisecond
			b, l := listen(t, o)
			l.AwaitProblem("SASL_AUTHENTICATION_FAILED")

			inFile.Store(&password)
			l.AwaitProblem("TOPIC_AUTHORIZATION_FAILED")
			allow(t, admin, user, kadm.NewACLs().Topics(name), kadm.OpRead, kadm.OpWrite)
			l.AwaitProblem("is missing, and cannot be created")
			_, err := admin.CreateTopics(t.Context(), 1, 1, nil,
				name+".heartbeat", name+".shutdown", name+".work_assignment", name+".stream")
			require.NoError(t, err)

			l.AwaitProblem("GROUP_AUTHORIZATION_FAILED")
			produce(t, client, kgo.Record{Topic: name + ".stream", Value: conformance.HeartbeatOf("w")})
			assert.Equal(t, "heartbeat orders/w", l.Next(), "a missing group ACL is no outage")

			allow(t, admin, user, kadm.NewACLs().Groups("coordsvc."+name), kadm.OpRead)
			l.AwaitReady()
			produce(t, client, kgo.Record{Topic: name + ".shutdown", Value: conformance.ShutdownOf("w")})
			assert.Equal(t, "shutdown default/w", l.Next())
			require.NoError(t, b.PublishAssignment(t.Context(), model.Assignment{Group: "orders"}))
			large := model.Assignment{Subscriptions: []string{strings.Repeat("x", 1<<20)}}
			require.ErrorContains(t, b.PublishAssignment(t.Context(), large), "lower its capacity")
		})
	}
}
