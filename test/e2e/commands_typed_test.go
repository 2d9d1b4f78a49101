//go:build e2e

package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"regexp"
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
		{"peers --group shopp", "did you mean shop?"},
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
	assert.Regexp(t, `NOTE a in-a [^,]* b in-b [^c]*$`, s.prints("peers", "--group", "a,b"))
	assert.Regexp(t, `REASON a 1 [^1]* b 1 [^1]*$`, s.prints("status", "--group", "a", "--group", "b"))
	assert.Regexp(t, `^\S+ peer.joined group=a \S+ \S+ peer.joined group=b \S+$`, s.prints("events", "--group", "a,b"))
	assert.Contains(t, s.prints("peers", "--group", "x,y"), "in-x,y")

	s.prints("workload", "apply", "--group", "g", savedAs(t, "subscriptions:\n  - stock, mail\n  - 'one,name'"))
	assert.Equal(t, []any{"stock", "mail", "one,name"}, s.get("/v1/workloads/g")["subscriptions"])
	assert.Regexp(t, "NOTE one,name paused", s.prints("workload", "pause", "--group", "g", "one,name", "--reason", "x"))
	assert.Regexp(t, "mail paused .* stock paused", s.prints("workload", "pause", "g", "mail,stock", "--reason", "x"))
	for _, format := range []string{"text", "json"} {
		printed := operate(t, s.url, "workload", "get", "g", "-o", format).out
		assert.Equal(t, "g would be declared", s.prints("workload", "apply", "--dry-run", savedAs(t, printed)))
	}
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

func TestWebhookAndSilenceCommands(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	firstID := func(table string) string { return regexp.MustCompile(`\b[a-z]+_\w+`).FindString(table) }
	added := s.prints("webhook", "add", "http://127.0.0.1:1/x", "--type", "peer.stale,run.*", "--group", "a,b")
	assert.Regexp(t, `http://127.0.0.1:1/x - peer.stale,run.\* a,b .* whsec_`, added)
	assert.Contains(t, s.prints("webhook", "list", "--group", "a"), firstID(added))
	assert.NotContains(t, s.prints("webhook", "list", "--group", "c"), firstID(added))
	s.prints("webhook", "remove", firstID(added))
	s.call(http.StatusNotFound, http.MethodGet, "/v1/webhooks/"+firstID(added), nil)

	silence := s.prints("silence", "add", "--group", "a", "--instance-id", "w-*", "--for", "2d", "--reason", "kernel")
	assert.Regexp(t, `a w-\* \(all\) \d+-\S+ 0 kernel`, silence)
	assert.Contains(t, operate(t, s.url, "silence", "end", firstID(silence), "--group", "b").err, "its groups are a")
	s.prints("silence", "end", firstID(silence), "--group", "a")
	assert.Contains(t, s.prints("silence", "list"), "(ended) 0 kernel")
}
