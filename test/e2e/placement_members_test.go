//go:build e2e

package e2e

import (
	"fmt"
	"math"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
)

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
	table["t-2"], table["t-3"], table["t-4"] = strings.Repeat("x", 2000), math.NaN(), nil
	table["u"] = nil
	changes, err := members.Sync(t.Context(), "t-{..}", table, false)
	assert.Equal(t, client.Changes{Changed: 1}, changes)
	require.ErrorContains(t, err, `all rows but ["t-2" "t-3" "u"]`)
	require.ErrorAs(t, err, new(*client.RefusedError))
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

func TestWorkloadSyncMakesTheMembersEqualToAFile(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	sync := func(text string, more ...string) operated {
		return operate(t, s.url, append([]string{"workload", "sync", "g", savedAs(t, text)}, more...)...)
	}
	assert.Equal(t, "3 added, 0 changed, 0 removed\n", sync("t-a\nt-b\nother\n").out)
	partly := sync("name,plan\nt-a,gold\nt-c,"+strings.Repeat("x", 2000), "t-{..}")
	assert.Equal(t, "0 added, 1 changed, 1 removed\n", partly.out)
	assert.Equal(t, 3, partly.code)
	assert.Contains(t, partly.err, `"t-c": `)
	assert.Equal(t, object{"plan": "gold"}, s.get("/v1/workloads/g/subscriptions/t-a")["config"])
	assert.Contains(t, sync("").err, "Add --force")
	assert.Equal(t, "0 added, 0 changed, 2 removed\n", sync("", "--force").out)
}

func TestWorkloadSyncSparesAMistypedMemberAndNamesTheRemovedOnesOfAFullGroup(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), "--config", strings.TrimPrefix(savedAs(t, "groups: {g: {max_names: 5}}"), "--file="))
	s.prints("workload", "add", "g", "t-a", "t-b", "t-c", "t-d", "t-old", "--config", `{"y": "<", "x": 1}`)
	file := savedAs(t, `{" T-a": 1, "t-b\t": 1, "t-c": {"x": 1, "y": "<"}, "t-d": 2, "t-new": 1}`)
	for _, run := range []struct{ flag, verb string }{{"--dry-run", "would remove"}, {"--dry-run=false", "removed"}} {
		got := operate(t, s.url, "workload", "sync", "g", "t-{..}", file, run.flag)
		assert.Equal(t, "1 added, 1 changed, 1 removed\n", got.out)
		assert.Contains(t, got.err, run.verb+" t-old\n")
		assert.Contains(t, got.err, "2 invalid rows")
		assert.Equal(t, 3, got.code)
	}
}
