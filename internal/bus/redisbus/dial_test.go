package redisbus

import (
	"cmp"
	"encoding/json"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/transport/endpoint"
	"github.com/coordsvc/coordsvc/test/engine"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(engine.Main{M: m}) }

func TestNew_ExplainsAWrongURL(t *testing.T) {
	for url, want := range map[string]string{ //nolint:gosec // these must not be shown
		"redis://:secret@h/orders":                "database number",
		"redis://:secret@a,b":                     "redis+sentinel://",
		"redis+sentinel://:secret@a,b":            "master=",
		"redis+sentinel://a?master=m&pass=secret": "sentinel_password",
		"redis+cluster://:secret@a/1":             "database 0",
		"redis+ring://:secret@a":                  "+cluster",
		"redis://h?password=secret":               "takes ssl_cert_reqs",
		"rediss://h?ssl_cert_reqs=secret":         "required",
	} {
		_, err := New(bus.Options{URL: url, Identity: "a"})
		require.ErrorContains(t, err, want, url)
		assert.NotContains(t, err.Error(), "secret")
	}
	_, err := New(bus.Options{URL: "redis://h", Identity: "a", TLS: endpoint.TLSFiles{CAFile: "ca.pem"}})
	require.ErrorContains(t, err, "without TLS")
	_, err = New(bus.Options{URL: "redis://h", Identity: "a", Bindings: []bus.Binding{{Source: model.TopicShutdown, Group: "g"}}})
	require.ErrorContains(t, err, "reserved topic")
}

func TestClient_HasAConnectionForEachReadThatBlocks(t *testing.T) {
	s := &server{options: bus.Options{URL: "redis://127.0.0.1:1", Bindings: make([]bus.Binding, 50)}}
	require.NoError(t, s.parseURL())
	client, err := s.client(t.Context())
	require.NoError(t, err)
	assert.Greater(t, client.(*redis.Client).Options().PoolSize, 101)
	require.NoError(t, client.Close())
}

func TestCompareIDs_ComparesNumbers(t *testing.T) {
	ids := []string{"0-0", "9-1", "10-0", "10-9", "10-10", "18446744073709551615-0"}
	for i, a := range ids {
		for j, b := range ids {
			assert.Equal(t, cmp.Compare(i, j), compareIDs(a, b), "%s and %s", a, b)
		}
	}
}

// FuzzMarkOf checks that any identity survives, in a body that stays JSON.
func FuzzMarkOf(f *testing.F) {
	f.Add("replica \"ä\" \\ \n/😀")
	f.Fuzz(func(t *testing.T, run string) {
		replicaIDOf(replicaIDPrefix + run)
		run = strings.ToValidUTF8(run, "")
		body := bodyWithReplicaID(&bus.Message{Body: []byte(`{"a":1}`), Headers: map[string]string{bus.HeaderReplica: run}})
		assert.True(t, json.Valid(body))
		got, found := replicaIDOf(string(body))
		assert.True(t, found)
		assert.Equal(t, run, got)
	})
}
