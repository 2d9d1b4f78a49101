//go:build e2e && linux

package e2e

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/timed"
)

// join sends a worker's first heartbeat on a connection that stays open. Its answer has been read.
func (s *service) join(id string) (answer *http.Response, text string) {
	s.t.Helper()
	c, err := new(net.Dialer).DialContext(s.t.Context(), "tcp", strings.TrimPrefix(s.url, "http://"))
	require.NoError(s.t, err)
	s.t.Cleanup(func() { _ = c.Close() })
	r, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.url+"/v1/heartbeats/held",
		strings.NewReader(fmt.Sprintf(`{"instance_id":%q,"incarnation":"1","can_serve":["s"]}`, id)))
	require.NoError(s.t, err)
	r.Header.Set("Content-Type", "application/json")
	require.NoError(s.t, r.Write(c))
	answer, err = http.ReadResponse(bufio.NewReader(c), r)
	require.NoError(s.t, err)
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	require.NoError(s.t, err)
	return answer, string(body)
}

func (s *service) anonymousMebibytes() (n int) {
	s.t.Helper()
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.cmd.Process.Pid))
	require.NoError(s.t, err)
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	_, err = fmt.Sscan(rest, &n)
	require.NoError(s.t, err)
	return n >> 10
}

// The service learns what it needs from its garbage collections, so near the limit it accepts and refuses in turn.
// Each check that needs a refusal therefore adds workers until it gets one.
//
//nolint:bodyclose // join closes it
func TestAtItsMemoryLimitTheServiceRefusesOnlyNewWorkers(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), "--max-memory", "64MiB")
	joined := 0
	fill := func() (*http.Response, string) {
		for ; ; joined++ {
			require.Less(t, joined, 5000, "no worker is refused")
			if answer, text := s.join(fmt.Sprint("w", joined)); answer.StatusCode != http.StatusOK {
				return answer, text
			}
		}
	}
	answer, text := fill()
	assert.Equal(t, http.StatusTooManyRequests, answer.StatusCode)
	assert.Regexp(t, "for the group default: .* memory limit of 64 MiB", text)
	assert.True(t, answer.Close, "a refused worker keeps no connection")
	assert.NotEmpty(t, answer.Header.Get("Retry-After"))
	assert.Regexp(t, `coordsvc_dropped_total\{reason="peer_limit"\} [1-9]`, s.text("/metrics"))
	assert.Contains(t, s.text("/metrics"), `limited_total{action="refused",group="default",resource="memory"}`)
	eventually(t, "the log names the cause", func() bool {
		fill()
		return strings.Contains(s.logged(), "memory is short") && strings.Contains(s.logged(), "group refused")
	})
	assert.Greater(t, joined, 300)
	eventually(t, "an unknown worker's notification is refused", func() bool {
		fill()
		status, _, _ := s.try(http.MethodPost, "/v1/shutdowns", draining(fmt.Sprint("unknown-", time.Now().UnixNano())))
		return status == http.StatusTooManyRequests
	})

	answer, text = s.join("w0")
	assert.Equal(t, http.StatusOK, answer.StatusCode, "a known worker is not affected: %s", text)
	s.post(http.StatusAccepted, "/v1/shutdowns", object{"instance_id": "w1", "intent": "graceful"})
	occupy(t, s, 500, "POST /v1/heartbeats HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\n"+
		"Content-Length: 21\r\n\r\n"+`{"instance_id":"new"}`)
	answer, text = s.join("w2")
	assert.Equal(t, http.StatusOK, answer.StatusCode, "a burst of new workers keeps no known one out: %s", text)
	if timed.On() { // a collector that is short of processor time falls behind the burst
		assert.Less(t, s.anonymousMebibytes(), 64)
		assert.NotContains(t, s.logged(), "pausing stale detection")
	}
}
