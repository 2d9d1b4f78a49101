//go:build engines

package redisbus

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
	"github.com/coordsvc/coordsvc/test/conformance"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
)

func newClient(t *testing.T, url string) redis.UniversalClient {
	t.Helper()
	s := &server{options: bus.Options{URL: url}}
	require.NoError(t, s.parseURL())
	client, err := s.client(t.Context())
	require.NoError(t, err)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

func add(t *testing.T, client redis.UniversalClient, stream string, body []byte) {
	t.Helper()
	require.NoError(t, client.XAdd(t.Context(), &redis.XAddArgs{Stream: stream, Values: []any{"payload", body}}).Err())
}

// listen binds the stream NAME:stream to the group "orders".
func listen(t *testing.T, o bus.Options) (*bus.ProbedBus, *conformance.Listener) {
	t.Helper()
	o.Bindings = []bus.Binding{{Source: o.Prefix + ":stream", Group: "orders", Replies: true}}
	o.BacklogAfter = 2 * time.Second
	b, err := New(o)
	require.NoError(t, err)
	return b, conformance.Listen(t, b)
}

// checkAllWays sends a worker's messages by each way that Redis offers.
func checkAllWays(t *testing.T, client redis.UniversalClient, name string, l *conformance.Listener) {
	t.Helper()
	l.AwaitReady()
	id := rand.Text()
	for _, way := range []struct {
		channel, stream string
		body            []byte
		want            string
	}{
		{name + ".heartbeat", "", conformance.HeartbeatOf(id), "heartbeat default/"},
		{name + ".shutdown", "", conformance.ShutdownOf(id), "shutdown default/"},
		{"", name + ".shutdown", conformance.ShutdownOf(id), "shutdown default/"},
		{"", name + ":stream", conformance.HeartbeatOf(id), "heartbeat orders/"},
		{"", name + ":stream", fmt.Appendf(nil, `{"payload":%s}`, conformance.ShutdownOf(id)), "shutdown orders/"},
	} {
		if way.channel != "" {
			require.NoError(t, client.Publish(t.Context(), way.channel, way.body).Err())
		} else {
			add(t, client, way.stream, way.body)
		}
		got := l.Next()
		for !strings.HasSuffix(got, id) { // an earlier shutdown comes again if its position was lost
			got = l.Next()
		}
		assert.Equal(t, way.want+id, got)
	}
}

func TestBusConformance(t *testing.T) {
	t.Parallel()
	conformance.Bus(t, func(t *testing.T) conformance.BusBackend {
		t.Helper()
		url, name := engine.SharedRedis(t).URL(), rand.Text()
		login, address, _ := strings.Cut(url, "@")
		proxy := loopback.NewProxy(t, address)
		client := newClient(t, url)
		return conformance.BusBackend{
			New: func(t *testing.T, identity string) bus.Adapter {
				t.Helper()
				b, err := New(conformance.BusOptions(t, login+"@"+proxy.Addr(), name, identity))
				require.NoError(t, err)
				return b
			},
			Cut:     func(*testing.T) { proxy.Refuse() },
			Restore: func(*testing.T) { proxy.Restore() },
			Announce: func(t *testing.T, n model.Shutdown) {
				t.Helper()
				add(t, client, name+".shutdown", bus.EncodeShutdown(n))
			},
			Within: 20 * time.Second,
		}
	})
}

func TestOpen_StartsOneTimeoutBackAndThenAtThePosition(t *testing.T) {
	t.Parallel()
	url, name := engine.SharedRedis(t).URL(), rand.Text()
	client := newClient(t, url)
	stream := name + ":stream"
	old := &redis.XAddArgs{Stream: stream, ID: "1-1", Values: []any{"payload", conformance.ShutdownOf("old")}}
	require.NoError(t, client.XAdd(t.Context(), old).Err())
	add(t, client, stream, conformance.HeartbeatOf("before"))
	add(t, client, stream, conformance.ShutdownOf("recent"))
	b, l := listen(t, conformance.BusOptions(t, url, name, "a"))
	assert.Equal(t, "shutdown orders/recent", l.Next())

	add(t, client, stream, []byte(`{"event_type":"OrderPlaced"}`))
	add(t, client, stream, []byte(`{"instance_id":"w","intent":"none"}`))
	require.NoError(t, client.Publish(t.Context(), name+".heartbeat", "{").Err())
	require.Eventually(t, func() bool {
		groups := client.XInfoGroups(t.Context(), stream).Val()
		last := client.XRevRangeN(t.Context(), stream, "+", "-", 1).Val()
		stats := b.Stats()
		return groups[0].LastDeliveredID == last[0].ID &&
			stats.Unrecognised == 1 && stats.Poison == 1 && stats.PoisonLost == 1
	}, time.Minute, 10*time.Millisecond)
	l.Stop()

	add(t, client, stream, conformance.ShutdownOf("in the gap"))
	o := conformance.BusOptions(t, url, name, "b")
	o.HeartbeatTimeout = time.Millisecond
	_, l = listen(t, o)
	assert.Equal(t, "shutdown orders/in the gap", l.Next())
}

// documentedACL is the guide's, for one prefix that also begins the bound stream's name.
func documentedACL(t *testing.T, name string) (rules []any) {
	t.Helper()
	guide, err := os.ReadFile("../../../docs/integrate/buses.md")
	require.NoError(t, err)
	command := regexp.MustCompile("(?s)ACL SETUSER coordsvc (.*?)```").FindSubmatch(guide)
	require.NotNil(t, command)
	renamed := strings.NewReplacer(model.TopicPrefix, name, "events", name).Replace(string(command[1]))
	for rule := range strings.FieldsSeq(renamed) {
		rules = append(rules, rule)
	}
	return rules
}

func TestNew_WorksOverTLSWithTheDocumentedPrivileges(t *testing.T) {
	t.Parallel()
	server, name := engine.SharedRedis(t), rand.Text()
	admin := newClient(t, server.URL())
	allow := func(rules ...any) {
		require.NoError(t, admin.Do(t.Context(), append([]any{"ACL", "SETUSER", name}, rules...)...).Err())
	}
	allow(documentedACL(t, name)...)
	address, cert, key := server.TLS()
	options := func(password string, files endpoint.TLSFiles) bus.Options {
		o := conformance.BusOptions(t, "rediss://"+name+":"+password+"@"+address, name, "a")
		o.TLS = files
		return o
	}
	files := endpoint.TLSFiles{CAFile: cert, CertFile: cert, KeyFile: key}
	for problem, o := range map[string]bus.Options{
		"unknown authority": options("PASSWORD", endpoint.TLSFiles{}), "WRONGPASS": options("wrong", files),
		"needs rediss://": conformance.BusOptions(t, "redis://"+address, name, "a"),
	} {
		_, l := listen(t, o)
		l.AwaitProblem(problem)
		l.Stop()
	}

	unverified := options("PASSWORD", endpoint.TLSFiles{CertFile: cert, KeyFile: key})
	unverified.URL += "?ssl_cert_reqs=CERT_NONE"
	_, l := listen(t, unverified)
	l.AwaitReady()
	l.Stop()

	b, l := listen(t, options("PASSWORD", files))
	checkAllWays(t, admin, name, l)
	require.NoError(t, b.PublishShutdown(t.Context(), model.Shutdown{Group: "orders", InstanceID: "w"}))

	allow("-xgroup")
	add(t, admin, name+".shutdown", conformance.ShutdownOf("first"))
	assert.Equal(t, "shutdown default/first", l.Next())
	l.AwaitProblem("is not stored")
	add(t, admin, name+".shutdown", conformance.ShutdownOf("still"))
	assert.Equal(t, "shutdown default/still", l.Next())
	add(t, admin, name+":stream", conformance.HeartbeatOf("still"))
	assert.Equal(t, "heartbeat orders/still", l.Next())
	assert.Zero(t, b.Stats().ConnectionsLost)
	allow("+xgroup")
	add(t, admin, name+".shutdown", conformance.ShutdownOf("last"))
	l.AwaitReady()
}

func TestCheck_AFullRedisIsAnOutageOnlyWithABoundStream(t *testing.T) {
	t.Parallel()
	url := engine.StartRedis(t, 1).URL()
	admin := newClient(t, url)
	_, bound := listen(t, conformance.BusOptions(t, url, "bound", "a"))
	bound.AwaitReady()
	require.NoError(t, admin.ConfigSet(t.Context(), "maxmemory", "1").Err())
	bound.AwaitProblem("OOM")

	o, err := conformance.BusOptions(t, url, "channels", "a").WithDefaults()
	require.NoError(t, err)
	s := &server{options: o}
	require.NoError(t, s.parseURL())
	c, err := s.dial(t.Context())
	require.NoError(t, err)
	var live sync.WaitGroup
	defer live.Wait()
	defer c.Close()
	live.Go(func() { _ = c.Live(t.Context(), func(*bus.Message, bool) {}) })
	require.NoError(t, c.Check(t.Context()))

	require.NoError(t, admin.Do(t.Context(), "REPLICAOF", "127.0.0.1", 1).Err())
	require.ErrorContains(t, c.Check(t.Context()), "is a replica")
}

func TestNext_ComesBackFromAPositionInTheFuture(t *testing.T) {
	t.Parallel()
	url, name := engine.SharedRedis(t).URL(), rand.Text()
	client := newClient(t, url)
	_, l := listen(t, conformance.BusOptions(t, url, name, "a"))
	l.AwaitReady()
	stream, inAnHour := name+":stream", strconv.FormatInt(time.Now().Add(time.Hour).UnixMilli(), 10)
	entry := &redis.XAddArgs{Stream: stream, ID: inAnHour, Values: []any{"payload", conformance.ShutdownOf("fast")}}
	require.NoError(t, client.XAdd(t.Context(), entry).Err())
	assert.Equal(t, "shutdown orders/fast", l.Next())
	require.NoError(t, client.Del(t.Context(), stream).Err())
	add(t, client, stream, conformance.HeartbeatOf("w"))
	add(t, client, stream, conformance.ShutdownOf("w"))
	assert.ElementsMatch(t, []string{"heartbeat orders/w", "shutdown orders/w"}, []string{l.Next(), l.Next()})
}

func TestNew_FollowsASentinelFailover(t *testing.T) {
	t.Parallel()
	server := engine.StartRedis(t, 1)
	url := server.Sentinel()
	for problem, wrong := range map[string]string{
		`knows the master "typo"`:     strings.Replace(url, "=main", "=typo", 1),
		"parameter sentinel_password": strings.Split(url, "&")[0],
	} {
		_, l := listen(t, conformance.BusOptions(t, wrong, "sentinel", "a"))
		l.AwaitProblem(problem)
		l.Stop()
	}
	_, l := listen(t, conformance.BusOptions(t, url, "sentinel", "a"))
	checkAllWays(t, newClient(t, url), "sentinel", l)
	server.Kill(1)
	require.Error(t, l.AwaitOutage())
	l.AwaitReady()
	checkAllWays(t, newClient(t, url), "sentinel", l)
}

func TestDial_PassesASilentAndADeadSentinel(t *testing.T) {
	t.Parallel()
	silent, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer func() { assert.NoError(t, silent.Close()) }()
	url := strings.Replace(engine.StartRedis(t, 1).Sentinel(), "@", "@127.0.0.1:1,"+silent.Addr().String()+",", 1)
	s := &server{options: bus.Options{URL: url, Prefix: "sentinel"}}
	require.NoError(t, s.parseURL())
	for range 8 { // the order of the hosts is random
		conn, err := s.dial(t.Context())
		require.NoError(t, err)
		conn.Close()
	}
}

func TestCheck_AnyFrozenMasterOfAClusterIsAnOutage(t *testing.T) {
	t.Parallel()
	cluster := engine.StartRedis(t, 3)
	client := newClient(t, cluster.URL())
	rules := append(documentedACL(t, "cluster"), "+cluster|slots", "+command")
	allow := func(ctx context.Context, node *redis.Client) error {
		return node.Do(ctx, append([]any{"ACL", "SETUSER", "coordsvc"}, rules...)...).Err()
	}
	require.NoError(t, client.(*redis.ClusterClient).ForEachMaster(t.Context(), allow))
	for _, stream := range []string{"events:stream", "{shop}:events", "events:{shop}:{eu}"} {
		want, err := client.ClusterKeySlot(t.Context(), stream).Result()
		require.NoError(t, err)
		assert.Equal(t, want, client.ClusterKeySlot(t.Context(), probeKey(stream)).Val(), "the slot of %s", stream)
	}
	_, nodes, _ := strings.Cut(cluster.URL(), "@")
	_, l := listen(t, conformance.BusOptions(t, "redis+cluster://coordsvc:PASSWORD@"+nodes, "cluster", "a"))
	checkAllWays(t, client, "cluster", l)
	for node := 1; node <= 3; node++ {
		cluster.Pause(node)
		l.AwaitProblem("answer")
		cluster.Resume(node)
		l.AwaitReady()
	}
	checkAllWays(t, client, "cluster", l)
}

func TestPublish_LosesNothingAfterRedisHasClosedIdleTLSConnections(t *testing.T) {
	t.Parallel()
	server, name := engine.StartRedis(t, 1), rand.Text()
	admin := newClient(t, server.URL())
	address, cert, key := server.TLS()
	login, _, _ := strings.Cut(strings.TrimPrefix(server.URL(), "redis://"), "@")
	o := conformance.BusOptions(t, "rediss://"+login+"@"+address, name, "a")
	o.TLS = endpoint.TLSFiles{CAFile: cert, CertFile: cert, KeyFile: key}
	b, l := listen(t, o)
	l.AwaitReady()
	rollout := func() error {
		var all errgroup.Group
		for range 15 {
			all.Go(func() error { return b.PublishShutdown(t.Context(), model.Shutdown{Group: "g", InstanceID: "w"}) })
		}
		return all.Wait()
	}
	require.NoError(t, rollout())
	// Redis closes them after more than this many seconds. Waiting longer does no harm.
	require.NoError(t, admin.ConfigSet(t.Context(), "timeout", "4").Err())
	time.Sleep(6 * time.Second)
	require.NoError(t, rollout())
}

func TestCheck_ARedisWithoutRoomForAClientIsNotDown(t *testing.T) {
	t.Parallel()
	url := engine.StartRedis(t, 1).URL()
	admin := newClient(t, url).(*redis.Client).Conn()
	s := &server{options: conformance.BusOptions(t, url, "p", "a")}
	require.NoError(t, s.parseURL())
	c, err := s.dial(t.Context())
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	go c.Live(ctx, func(*bus.Message, bool) {}) //nolint:errcheck // it ends with the test
	require.NoError(t, admin.ConfigSet(ctx, "maxclients", "1").Err())
	var both errgroup.Group
	both.Go(func() error { return c.Check(ctx) })
	both.Go(func() error { return c.Publish(ctx, &bus.Message{Source: "s", Body: []byte("{}")}) })
	assert.Eventually(t, func() bool {
		refused, _ := strconv.Atoi(admin.InfoMap(ctx, "stats").Item("Stats", "rejected_connections"))
		return refused > 4
	}, 30*time.Second, 20*time.Millisecond)
	require.NoError(t, admin.ConfigSet(ctx, "maxclients", "100").Err())
	require.NoError(t, both.Wait())
}
