//go:build engines

package kv_test

import (
	"cmp"
	"context"
	"io"
	"log"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/ledger/kv"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
)

// inManual returns the first group of a pattern in the page on stores.
func inManual(t *testing.T, pattern string) string {
	t.Helper()
	page, err := os.ReadFile("../../../docs/details/stores.md")
	require.NoError(t, err)
	found := regexp.MustCompile(pattern).FindSubmatch(page)
	require.NotNil(t, found, pattern)
	return string(found[1])
}

// works takes, renews and frees the lock, and writes.
func (p place) works() {
	w, e := p.lead(), p.engine()
	require.NoError(p.t, w.write(p.t.Context(), "a"))
	held, err := e.Renew(p.t.Context(), w.session, "{}")
	require.NoError(p.t, err)
	require.True(p.t, held)
	require.NoError(p.t, e.Free(p.t.Context(), w.session))
}

// rotates checks that a refusal names its cause, and that the newest URL counts.
func (p place) rotates(wrong, cause string) {
	right := p.URL
	p.URL = wrong
	p.NewestURL = func() string { return wrong }
	e := p.engine()
	_, err := e.ReadState(p.t.Context())
	require.ErrorContains(p.t, err, cause)
	wrong = right
	_, err = e.ReadState(p.t.Context())
	require.NoError(p.t, err)
}

func TestEtcd_NeedsOnlyTheDocumentedRole(t *testing.T) {
	t.Parallel()
	address, ctx := engine.StartStore(t, "etcd", 1).Addr(1), t.Context()
	admin, err := clientv3.NewFromURL(address)
	require.NoError(t, err)
	must := func(_ any, err error) { require.NoError(t, err) }
	for _, user := range []string{"root", "app"} {
		must(admin.RoleAdd(ctx, user))
		must(admin.UserAdd(ctx, user, "right"))
		must(admin.UserGrantRole(ctx, user, user))
	}
	prefix := inManual(t, "`readwrite` on the prefix `(.*?)`")
	must(admin.RoleGrantPermission(ctx, "app", prefix, clientv3.GetPrefixRangeEnd(prefix),
		clientv3.PermissionType(clientv3.PermReadWrite)))
	must(admin.AuthEnable(ctx))
	require.NoError(t, admin.Close())
	p := newPlace(t, "etcd://app:right@"+address)
	p.works()
	assert.EqualValues(t, 2<<30, p.fill().Limit)
	p.rotates("etcd://app:wrong@"+address, "invalid user ID or password")
	p.refusesTwoMebibytes()
}

func (p place) refusesTwoMebibytes() {
	w := p.lead()
	large := ledger.Entry{Number: w.number + 1, Writes: map[string][]byte{"a": make([]byte, 2000<<10)}}
	require.ErrorIs(p.t, w.Append(p.t.Context(), w.session, large), ledger.ErrTooLarge)
}

func TestZooKeeper_KeepsOthersOutOfALoginsNodes(t *testing.T) {
	t.Parallel()
	address := engine.StartStore(t, "zookeeper", 1).Addr(1)
	p := newPlace(t, "zk://app:right@"+address+"/team/shop")
	p.Cluster = "c"
	p.works()
	assert.Contains(t, p.lead().Caution(), "autopurge.purgeInterval")
	p.URL += "?purged=true"
	assert.Empty(t, p.lead().Caution())
	p.rotates("zk://app:wrong@"+address+"/team/shop", "ACL")
	p.refusesTwoMebibytes()
	stranger, _, err := zk.Connect([]string{address}, time.Minute, zk.WithLogger(log.New(io.Discard, "", 0)))
	require.NoError(t, err)
	defer stranger.Close()
	_, _, err = stranger.Get("/team/shop/coordsvc/c/records-ca/ca978112ca1bbdcafac231b39a23dc4d") // the key "a"
	require.ErrorIs(t, err, zk.ErrNoAuth)
}

// commandsTo returns a function that sends one command, which must succeed.
func commandsTo(t *testing.T, url string) func(string) string {
	t.Helper()
	options, err := redis.ParseURL(url)
	require.NoError(t, err)
	admin := redis.NewClient(options)
	t.Cleanup(func() { _ = admin.Close() })
	return func(command string) string {
		var words []any
		for word := range strings.FieldsSeq(command) {
			words = append(words, word)
		}
		response := admin.Do(t.Context(), words...)
		require.NoError(t, response.Err())
		return response.String()
	}
}

const redisDefaults = "CONFIG SET appendonly no appendfsync everysec"

func TestRedis_SaysWhatItsSettingsRisk(t *testing.T) {
	t.Parallel()
	server := engine.StartRedis(t, 1)
	send := commandsTo(t, server.URL())
	send(redisDefaults)
	send(inManual(t, "(ACL SETUSER .*)"))
	p := newPlace(t, "redis://coordsvc:PASSWORD@"+server.Addr(1))
	p.settle()
	require.ErrorIs(t, p.open().Check(t.Context()), kv.ErrUnsafeServer, "a restart would lose a new store")
	accepting := newPlace(t, "redis://coordsvc:PASSWORD@"+server.Addr(1)+"?wait_for_disk=false")
	accepting.settle()
	require.NoError(t, accepting.open().Check(t.Context()))
	assert.False(t, accepting.lead().Forgets())
	send("CONFIG SET appendonly yes appendfsync always")
	p.works()
	send(redisDefaults)
	require.NoError(t, p.open().Check(t.Context()), "an existing store opens")
	assert.True(t, p.lead().Forgets())
	p.rotates("redis://coordsvc:wrong@"+server.Addr(1), "WRONGPASS")

	w := p.lead()
	send("CONFIG SET maxmemory 1")
	deletion := ledger.Entry{Number: w.number + 1, Writes: map[string][]byte{"a": nil}}
	require.ErrorContains(t, w.Append(t.Context(), w.session, deletion), "OOM")
	assert.Contains(t, p.fill().Warning(), "Raise the maxmemory")
	send("CONFIG SET maxmemory 1gb maxmemory-policy allkeys-lru")
	require.ErrorIs(t, p.open().Check(t.Context()), kv.ErrUnsafeServer)
	require.NoError(t, w.VerifyHead(t.Context()), "a replica that runs goes on")
	assert.Contains(t, w.Caution(), "maxmemory-policy allkeys-lru")

	for _, step := range [][2]string{
		{"CONFIG SET maxmemory 0", "set appendonly yes"},
		{"CONFIG SET appendonly yes appendfsync always", "^No replica"},
		{"CONFIG SET appendfsync everysec", "(?i)set appendfsync always"},
		{"ACL SETUSER coordsvc -config", "does not show appendfsync"},
	} {
		send(step[0])
		w := p.lead()
		assert.Regexp(t, step[1], w.Caution())
		assert.Contains(t, w.found, "a")
	}
}

func TestRedis_WaitsForAReplicaAndForALeaseAfterAFailover(t *testing.T) {
	t.Parallel()
	server := engine.StartRedis(t, 1)
	p := newPlace(t, server.Sentinel())
	conforms(t, p.URL)
	silent := loopback.NewProxy(t, server.Addr(1))
	silent.Cut()
	p.URL = strings.Replace(p.URL, "@", "@"+silent.Addr()+",", 1) // a Sentinel on a lost node
	w, e := p.lead(), p.engine()
	eventually(t, func() error { return w.write(t.Context(), "a") })
	assert.Contains(t, commandsTo(t, server.URL())("INFO commandstats"), "cmdstat_wait:")
	server.Kill(1)
	eventually(t, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		return e.Free(ctx, w.session)
	})
	_, taken, err := e.Take(t.Context(), "{}")
	require.NoError(t, err)
	assert.False(t, taken, "the lock is free, but the primary is new")
	records, err := e.Records(t.Context())
	require.NoError(t, err)
	assert.Contains(t, records, "a")
}

func TestRedis_ConformsInACluster(t *testing.T) {
	t.Parallel()
	conforms(t, engine.StartRedis(t, 3).URL())
}

func (p place) fill() (fill model.Fill) {
	e := p.engine()
	eventually(p.t, func() error {
		seen, err := e.ReadState(p.t.Context())
		fill = seen.Fill
		if fill.Unknown {
			return assert.AnError
		}
		return err
	})
	return fill
}

func TestRedis_UnderVolatileLRUNoKeyCanBeEvictedAndALeaseStillEnds(t *testing.T) {
	t.Parallel()
	server, ctx := engine.StartRedis(t, 1), t.Context()
	send := commandsTo(t, server.URL())
	send(redisDefaults)
	send(inManual(t, "(ACL SETUSER .*)"))
	p := newPlace(t, "redis://coordsvc:PASSWORD@"+server.Addr(1)+"?wait_for_disk=false")
	w := p.lead()
	require.NoError(t, w.write(ctx, "a"))
	assert.Contains(t, send("INFO keyspace"), "expires=1,", "the lock expires")

	send("CONFIG SET maxmemory 1 maxmemory-policy noeviction")
	held, err := p.engine().Renew(ctx, w.session, "")
	require.NoError(t, err)
	require.True(t, held, "a full Redis keeps its leader")

	send("CONFIG SET maxmemory 1gb maxmemory-policy volatile-lru")
	p.Lease = 2 * time.Second
	renewed := time.Now()
	held, err = p.engine().Renew(ctx, w.session, "")
	require.NoError(t, err)
	require.True(t, held)
	assert.Contains(t, send("INFO keyspace"), "expires=0,")

	awaitLock := func(since time.Time) {
		standby := p.engine()
		eventually(t, func() error {
			if _, taken, err := standby.Take(ctx, "{}"); !taken {
				return cmp.Or(err, assert.AnError)
			}
			return nil
		})
		assert.GreaterOrEqual(t, time.Since(since), p.Lease)
		assert.Contains(t, send("INFO keyspace"), "expires=0,")
	}
	awaitLock(renewed)
	require.ErrorIs(t, w.write(ctx, "late"), ledger.ErrDeposed)
	send("FLUSHALL") // as after a failover to an empty server
	awaitLock(time.Now())
}
