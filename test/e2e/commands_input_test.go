//go:build e2e

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func savedAs(t *testing.T, text string) (flag string) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	return "--file=" + path
}

func TestCommandsWarnOfWhatIsLikelyMistyped(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.beat("w", object{"group": "shop", "incarnation": "1", "can_serve": []string{"tenant-{..}"}})
	for _, c := range [][2]string{
		{"workers --group shopp", "did you mean shop?"},
		{"status --group shopp", "did you mean shop?"},
		{"events --group shopp", "did you mean shop?"},
		{"events --type run.faild", "did you mean run.failed?"},
		{"workload show shopp", "did you mean shop?"},
		{"workload wait shopp --version v --timeout 3s", "after 3s"},
		{"workload add shop tennant-a", `no worker of "shop" offers "tennant-a"`},
		{"workload remove shop tenant-a --group mail", `"shop" is a group too`},
		{"silence add --subscription a,b --for 1h --reason x", "no list"},
		{"workload add shpo tenant-a", "did you mean shop?"},
	} {
		assert.Contains(t, operate(t, s.url, strings.Fields(c[0])...).err, c[1], c[0])
	}
	assert.Empty(t, operate(t, s.url, "workload", "add", "shop", "tenant-a").err)
}

func TestCommandsReadAListUnlessThatNameExists(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	for _, group := range []string{"a", "b", "c", "x,y"} {
		s.beat("in-"+group, object{"group": group})
	}
	assert.Regexp(t, `NOTE a in-a [^,]* b in-b [^c]*$`, s.prints("workers", "--group", "a,b"))
	assert.Regexp(t, `REASON a 1 [^1]* b 1 [^1]*$`, s.prints("status", "--group", "a", "--group", "b"))
	assert.Regexp(t, `^\S+ peer.joined group=a \S+ \S+ peer.joined group=b \S+$`, s.prints("events", "--group", "a,b"))
	assert.Contains(t, s.prints("workers", "--group", "x,y"), "in-x,y")

	s.prints("workload", "apply", "--group", "g", savedAs(t, "subscriptions:\n  - stock, mail\n  - 'one,name'"))
	assert.Equal(t, []any{"stock", "mail", "one,name"}, s.get("/v1/workloads/g")["subscriptions"])
	assert.Regexp(t, "NOTE one,name paused", s.prints("workload", "pause", "--group", "g", "one,name", "--reason", "x"))
	assert.Regexp(t, "mail paused .* stock paused", s.prints("workload", "pause", "g", "mail,stock", "--reason", "x"))
	for _, format := range []string{"text", "json"} {
		printed := operate(t, s.url, "workload", "get", "g", "-o", format).out
		assert.Equal(t, "nothing to change", s.prints("workload", "apply", "--dry-run", savedAs(t, printed)))
	}
}

func TestAddingAMemberAgainKeepsItsConfig(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	config := func() any { return s.get("/v1/workloads/g/subscriptions/t-1")["config"] }
	s.prints("workload", "add", "g", "t-1", "--config", `"gold"`)
	assert.Contains(t, s.prints("workload", "add", "g", "t-1"), "0 added, 0 changed")
	assert.Contains(t, s.prints("workload", "add", "g", "t-{1..2}"), "1 added, 0 changed")
	assert.Equal(t, "gold", config())
	s.prints("workload", "add", "g", "t-1", "--config", "null")
	assert.Nil(t, config())
}
