//go:build e2e

package e2e

import (
	"bufio"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func (s *service) leaveOrphans(group string, subs ...string) {
	s.post(202, "/v1/shutdowns", object{
		"group": group, "instance_id": "w", "intent": "graceful", "finished": true, "subscriptions": subs,
	})
}

func TestOrphansDismissesAllThatAreNamedOrNone(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.leaveOrphans("eu", "ledger", "mail", "stock")
	s.leaveOrphans("us", "ledger")
	assert.Equal(t, 2, operate(t, s.url, "orphans", "dismiss", "mail", "ledger").code, "two groups have ledger")
	assert.Equal(t, 3, operate(t, s.url, "orphans", "dismiss", "mail", "stokc").code)
	assert.Equal(t, 4, strings.Count(s.prints("orphans"), "orp_"))
	s.prints("orphans", "dismiss", "ledger, mail", "--group", "eu", "--reason", "retired")
	s.prints("orphans", "dismiss", fmt.Sprint(items(t, s.get("/v1/orphans?group=us"))[0]["id"]))
	assert.Regexp(t, `NOTE eu stock w terminated \S+ orp_\w+ -$`, s.prints("orphans"))
	assert.Equal(t, 2, strings.Count(s.prints("orphans", "--all"), "dismissed: retired"))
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
