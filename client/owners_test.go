package client_test

import (
	"context"
	"encoding/json"
	"net/http"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

// The other packages' tests read the same file.
func TestShardOf(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/shards.json")
	require.NoError(t, err)
	var vectors []struct{ Key, Pattern, Shard string }
	require.NoError(t, json.Unmarshal(text, &vectors))
	require.NotEmpty(t, vectors)
	for _, v := range vectors {
		assert.Equal(t, v.Shard, client.ShardOf(v.Key, v.Pattern), v)
	}
	assert.Panics(t, func() { client.ShardOf("k", "shard-{..}") })
}

func TestOwners_WaitsForAnotherOwnerIgnoresOlderMapsAndOutlastsAnOutage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPlacer()
		response := func(status, version int, address any) {
			p.set("a", func(request) (int, any) {
				time.Sleep(time.Second)
				return status, object{"version": version, "owners": []object{
					{"instance_id": "w", "address": address, "subscriptions": []string{"s"}},
				}}
			})
			pass(5 * time.Second)
		}
		life, end := context.WithCancel(t.Context())
		response(http.StatusOK, 5, "one")
		owners, err := client.WatchOwners(life, p.options())
		require.NoError(t, err)
		of := func(not ...string) string {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			address, err := owners.Of(ctx, "s", not...)
			if err != nil {
				return err.Error()
			}
			return address
		}
		assert.Equal(t, "one", of())
		response(http.StatusOK, 4, "older")
		assert.Contains(t, of("one"), "no owner of s")
		response(http.StatusBadGateway, 9, "proxy")
		assert.Equal(t, "one", of())
		response(http.StatusOK, 6, "two")
		assert.Equal(t, "two", of("one"))
		response(http.StatusOK, 7, nil)
		assert.Contains(t, of(), "no label address")
		end()
		pass(5 * time.Second)
		assert.Contains(t, of(), "has ended")
	})
}

func TestOwners_ReachTheOnlyServerThatAnswers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p := newPlacer()
		p.set("a", func(request) (int, any) {
			time.Sleep(time.Second)
			return http.StatusOK, object{"version": 1, "owners": []object{
				{"instance_id": "w", "address": "one", "subscriptions": []string{"s"}},
			}}
		})
		o := p.options()
		o.Servers = []string{"http://down", "http://down-too", "http://a"}
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		owners, err := client.WatchOwners(ctx, o)
		require.NoError(t, err)
		address, err := owners.Of(ctx, "s")
		require.NoError(t, err)
		assert.Equal(t, "one", address)
		pass(time.Minute)
	})
}
