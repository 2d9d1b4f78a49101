//go:build e2e

package e2e

import (
	"bufio"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestWebhookAndSilenceCommands(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	firstID := func(table string) string { return regexp.MustCompile(`\b[a-z]+_\w+`).FindString(table) }
	for _, naming := range []string{"--description", "--name"} {
		assert.Contains(t, operate(t, s.url, "webhook", "add", "http://127.0.0.1:1/x", naming, "x").err, "-o json")
	}
	assert.Empty(t, items(t, s.get("/v1/webhooks")))
	assert.Contains(t, s.prints("webhook", "add", "http://127.0.0.1:1/x", "--type", "peer.stale,run.*",
		"--group", "a,b", "-o", "json"), "whsec_")
	added := s.prints("webhook", "list")
	assert.Regexp(t, `http://127.0.0.1:1/x - peer.stale,run.\* a,b `, added)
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

func TestWebhookListenPrintsOnlySignedCallsAndLeavesNoWebhook(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	assert.Equal(t, 1, operate(t, s.url, "webhook", "listen", "--url", s.url+"/v1/nothing").code, "its test call fails")
	require.Empty(t, items(t, s.get("/v1/webhooks")))

	listen := command(t.Context(), "webhook", "listen", "--server", s.url, "-o", "json")
	calls, err := listen.StdoutPipe()
	require.NoError(t, err)
	notes, err := listen.StderrPipe()
	require.NoError(t, err)
	require.NoError(t, listen.Start())
	note, _ := bufio.NewReader(notes).ReadString('\n')
	require.Contains(t, note, "listening")
	forged, err := http.NewRequestWithContext(t.Context(), http.MethodPost,
		fmt.Sprint(items(t, s.get("/v1/webhooks"))[0]["url"]), strings.NewReader(`{"type":"orphan.detected"}`))
	require.NoError(t, err)
	answer, err := http.DefaultClient.Do(forged)
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	assert.Equal(t, http.StatusUnauthorized, answer.StatusCode)

	s.leaveOrphans("eu", "ledger")
	first, _ := bufio.NewReader(calls).ReadString('\n')
	assert.Contains(t, first, `"uncovered":["ledger"]`)
	require.NoError(t, calls.Close()) // as head -1 does
	s.leaveOrphans("us", "ledger")
	require.NoError(t, listen.Wait())
	assert.Empty(t, items(t, s.get("/v1/webhooks")))
}
