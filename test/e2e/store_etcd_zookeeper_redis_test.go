//go:build e2e && engines

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
)

// The data goes from the embedded store through each engine and back. In each, it is also backed up and restored.
func TestOnEachEngineTheDataMovesInAndOut(t *testing.T) {
	t.Parallel()
	peers, dir := times(500, 100_000), t.TempDir()
	store := func(args ...string) {
		out, err := command(t.Context(), append([]string{"store"}, args...)...).CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	flags := slices.Concat(timeless, []string{"--leader-wait", "1m", "--max-peers-per-group", "200000"})
	s := serve(t, dir, flags...)
	for first := 0; first < peers; first += 500 {
		var beats []object
		for i := first; i < first+500; i++ {
			beats = append(beats, object{
				"group": "many", "instance_id": fmt.Sprint("w-", i), "subscriptions": []string{fmt.Sprint("s-", i)},
			})
		}
		s.call(http.StatusOK, http.MethodPost, "/v1/heartbeats/batch", object{"heartbeats": beats})
	}
	token := s.token("first")
	s.terminate()
	backup := filepath.Join(t.TempDir(), "backup")
	hasAll := func(args ...string) {
		s := serve(t, dir, slices.Concat(flags, args)...)
		eventually(t, "it leads", func() bool { return leads(s) })
		assert.EqualValues(t, peers, s.get("/v1/peers?group=many&limit=1")["total"])
		next := s.token(fmt.Sprint(token))
		assert.Greater(t, next, token)
		token = next
		require.NoError(t, os.RemoveAll(backup))
		store("backup", backup, "--server", s.url)
		s.terminate()
	}
	from := []string{"--from", "embedded"}
	for _, name := range append(engine.Stores(), "postgres") {
		url, file := postgresURL(t), filepath.Join(t.TempDir(), "url")
		var toTLS, ownTLS []string
		switch name {
		case "postgres":
		case "zookeeper": // the stores before and after it have no TLS
			server := engine.StartStore(t, name, 1)
			address, cert, key := server.TLS()
			url = "zks://" + address
			toTLS = []string{"--to-ca-file", cert, "--to-cert-file", cert, "--to-key-file", key}
			ownTLS = []string{"--store-ca-file", cert, "--store-cert-file", cert, "--store-key-file", key}
		default:
			url = engine.StartStore(t, name, 1).URL()
		}
		require.NoError(t, os.WriteFile(file, []byte("\ufeff"+url+"\r\n"), 0o600))
		to := []string{"copy", "--data-dir", dir, "--to", name, "--to-url-file", file, "--cluster", "moved"}
		store(slices.Concat(to, toTLS, from)...)
		hasAll(append([]string{"--store-url-file", file, "--cluster", "moved"}, ownTLS...)...)
		store(append([]string{"restore", backup, "--replace", "--store-url", url, "--cluster", "moved"}, ownTLS...)...)
		from = append([]string{"--from", name, "--store-url-file", file}, ownTLS...)
	}
	store(append([]string{"copy", "--data-dir", dir, "--to", "embedded", "--replace", "--cluster", "moved"},
		from...)...)
	hasAll()
}

func TestOneRedisIsStoreAndBusAndItsLossIsReported(t *testing.T) {
	t.Parallel()
	server := engine.StartRedis(t, 1)
	c := startCluster(t, server.URL(), 2, "--bus-url", server.URL(), "--leader-wait", "1m")
	s := c.replicas[c.leader()]
	options, err := redis.ParseURL(server.URL())
	require.NoError(t, err)
	admin := redis.NewClient(options)
	eventually(t, "a heartbeat arrives over the bus", func() bool {
		admin.Publish(t.Context(), "__eventsource_coordination.heartbeat",
			`{"instance_id": "w", "timestamp": "`+time.Now().Format(time.RFC3339)+`"}`)
		return len(items(t, s.get("/v1/peers"))) == 1
	})
	assert.Contains(t, s.logged(), "No replica of Redis")
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+"/system", http.NoBody)
	require.NoError(t, err)
	answer, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer answer.Body.Close()
	page, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	assert.Contains(t, string(page), "No replica of Redis")

	restore := server.BackUp(t)
	lost := s.token("a")
	restore()
	eventually(t, "the loss is reported", func() bool {
		return strings.Contains(c.replicas[0].logged()+c.replicas[1].logged(), "store rolled back")
	})
	assert.Greater(t, c.replicas[c.leader()].token("b"), lost)

	require.NoError(t,
		admin.Do(t.Context(), "CONFIG", "SET", "maxmemory", "1gb", "maxmemory-policy", "allkeys-lru").Err())
	require.NoError(t, admin.Close())
	out, err := command(t.Context(), "serve", "--listen", "127.0.0.1:0", "--store-url", server.URL(),
		"--store-lease", "1m").CombinedOutput()
	require.Error(t, err)
	assert.Contains(t, string(out), "maxmemory-policy allkeys-lru")
}
