package coordinator

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/bus"
	"github.com/coordsvc/coordsvc/internal/model"
)

func TestNoteTypos_LogsOnceAndShowsUntilTheWorkerIsMended(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		c := inMemory(t, Options{Logger: slog.New(slog.NewTextHandler(&log, nil))})
		key := model.PeerKey{Group: model.DefaultGroup, InstanceID: "w"}
		stamp := func() string { return `"` + time.Now().Format(time.RFC3339) + `"` }
		beatForAMinute := func(listKey string) (shown []string) {
			for range 12 {
				hb, err := bus.DecodeHeartbeat([]byte(`{"instance_id":"w","timestamp":` + stamp() + `,"` + listKey + `":[]}`))
				require.NoError(t, err)
				require.NoError(t, c.ReceiveHeartbeat(t.Context(), hb))
				time.Sleep(5 * time.Second)
			}
			p, err := c.Reader().Peer(key)
			require.NoError(t, err)
			return p.Typos
		}
		assert.Equal(t, []string{"subscription is not known; did you mean subscriptions? It was ignored."},
			beatForAMinute("subscription"))
		assert.Empty(t, beatForAMinute("subscriptions"))

		n, err := bus.DecodeShutdown([]byte(`{"instance_id":"w","intent":"graceful","initiated_at":` + stamp() +
			`,"expected_completion_at":"2000-01-01T00:10:00Z","finshed":true}`))
		require.NoError(t, err)
		require.NoError(t, c.ReceiveShutdown(t.Context(), n))
		assert.Equal(t, []string{"finshed is not known; did you mean finished? It was ignored."},
			beatForAMinute("subscriptions"), "for as long as it drains")

		require.NoError(t, c.RemovePeer(t.Context(), key))
		synctest.Wait()
		assert.Equal(t, 2, strings.Count(log.String(), "worker sends a mistyped key"))
		assert.Empty(t, beatForAMinute("subscriptions"))
	})
}

func TestHandleShutdown_WarnsOfEachMaskedValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reply, err := inMemory(t, Options{}).HandleShutdown(t.Context(), model.Shutdown{
			InstanceID: "w", Intent: model.IntentGraceful,
			Metadata: []byte(`{"db": {"password": "a"}, "page_token": "b", "urls": ["c", "https://d?e=f"]}`),
		})
		require.NoError(t, err)
		require.Len(t, reply.Warnings, 2)
		assert.Regexp(t, "^/metadata/db/password .* was masked", reply.Warnings[0])
		assert.Regexp(t, "^/metadata/urls/1 .* was masked", reply.Warnings[1])
	})
}
