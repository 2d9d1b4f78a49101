//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

func TestAnAgentFollowsMembersAndTheirConfigsAcrossAKilledLeader(t *testing.T) {
	t.Parallel()
	for name, store := range stores {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startCluster(t, store(t), 2)
			leader, s := c.replicas[c.leader()], c.replicas[1-c.leader()]
			const job = `trap 'echo stop $COORDSVC_SUBSCRIPTION; exit' TERM; sleep 600 & ` +
				`echo $COORDSVC_SUBSCRIPTION $COORDSVC_SUBSCRIPTION_CONFIG; wait`
			w := wrap(t, s.url, "a", job, "--each", "t-{..}")
			assert.Equal(t, "1 added, 0 changed, 0 removed", s.prints("workload", "add", "default", "t-a", "--config", `{"n": 1}`))
			w.awaitLine(`t-a {"n":1}`)
			leader.kill()
			s.prints("workload", "add", "default", "t-a", "--config", `{"n": 2}`, "--timeout", "1m")
			w.awaitLine(`t-a {"n":2}`)
			s.prints("workload", "remove", "default", "t-a")
			w.awaitLine("stop t-a")
			eventually(t, "nothing is left", func() bool {
				return len(items(t, s.get(defaultWorkload+"/subscriptions"))) == 0
			})
			assert.Empty(t, items(t, s.get("/v1/orphans")))
		})
	}
}

func TestMembersSyncWaitsOutTheRateLimit(t *testing.T) {
	t.Parallel()
	members, err := client.NewMembers(client.Options{Servers: []string{serve(t, t.TempDir(), "--rate-limit", "1").url}})
	require.NoError(t, err)
	defer members.Close()
	changes, err := members.Sync(t.Context(), "t-{..}", map[string]any{"t-1": nil}, false)
	require.NoError(t, err)
	assert.Equal(t, 1, changes.Added)
}

func TestMembersSyncMakesARangeEqualToATable(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	members, err := client.NewMembers(client.Options{Servers: []string{"http://127.0.0.1:1", s.url}})
	require.NoError(t, err)
	defer members.Close()
	require.NoError(t, members.Add(t.Context(), "other", nil))
	table := map[string]any{}
	for i := range 1100 {
		table[fmt.Sprint("t-", i)] = object{"n": i}
	}
	sync := func(force bool) client.Changes {
		changes, err := members.Sync(t.Context(), "t-{..}", table, force)
		require.NoError(t, err)
		return changes
	}
	assert.Equal(t, client.Changes{Added: 1100}, sync(false))
	delete(table, "t-999")
	table["t-1"] = nil
	assert.Equal(t, client.Changes{Changed: 1, Removed: 1}, sync(false))
	_, err = members.Sync(t.Context(), "t-{..}", object{"u": nil}, true)
	require.ErrorContains(t, err, "outside")
	clear(table)
	_, err = members.Sync(t.Context(), "t-{..}", table, false)
	require.ErrorIs(t, err, client.ErrRemovesMost)
	assert.Equal(t, client.Changes{Removed: 1099}, sync(true))
	s.get(defaultWorkload + "/subscriptions/other")
	require.NoError(t, members.Remove(t.Context(), "other", "other", "none"))
	s.call(http.StatusNotFound, http.MethodDelete, defaultWorkload+"/subscriptions/other", nil)
}
