//go:build e2e && engines

package e2e

import (
	"bufio"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/loopback"
)

// openLifeline registers a worker with a plain heartbeat, so that only its lifeline can make it stale.
func (s *service) openLifeline(id, address, header string) (line net.Conn, direct bool) {
	s.t.Helper()
	s.takes("/v1/heartbeats", object{"instance_id": id, "incarnation": "1"})
	line, err := new(net.Dialer).DialContext(s.t.Context(), "tcp", address)
	require.NoError(s.t, err)
	s.t.Cleanup(func() { _ = line.Close() })
	body := fmt.Sprintf(`{"instance_id": %q, "incarnation": "1", "local_ip": "::ffff:127.0.0.1", "local_port": %d}`,
		id, line.LocalAddr().(*net.TCPAddr).Port)
	_, err = fmt.Fprintf(line, "POST /v1/lifelines HTTP/1.1\r\nHost: %s\r\nConnection: close\r\n%s"+
		"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n%s", address, header, len(body), body)
	require.NoError(s.t, err)
	answer, err := http.ReadResponse(bufio.NewReader(line), nil)
	require.NoError(s.t, err)
	defer answer.Body.Close()
	require.Equal(s.t, http.StatusOK, answer.StatusCode)
	var result struct{ Direct bool }
	require.NoError(s.t, json.NewDecoder(answer.Body).Decode(&result))
	return line, result.Direct
}

func TestALifelineAtAStandbyShowsOnlyTheWorkersOwnCrash(t *testing.T) {
	t.Parallel()
	c := startCluster(t, postgresURL(t), 3, "--trusted-proxies", "127.0.0.1/32", "--postgres-lease", "30s")
	at := c.leader()
	leader, standby, doomed := c.replicas[at], c.replicas[(at+1)%3], c.replicas[(at+2)%3]
	address := strings.TrimPrefix(standby.url, "http://")

	line, direct := standby.openLifeline("proxied", loopback.NewProxy(t, address).Addr(), "")
	assert.False(t, direct, "a proxy on the worker's host has another port")
	require.NoError(t, line.Close())
	_, direct = standby.openLifeline("named", address, "X-Forwarded-For: 127.0.0.1\r\n")
	assert.False(t, direct, "a header proves nothing")
	_, direct = doomed.openLifeline("survivor", strings.TrimPrefix(doomed.url, "http://"), "")
	assert.True(t, direct)
	doomed.kill()

	line, _ = standby.openLifeline("crashed", address, "")
	require.NoError(t, line.Close())
	eventually(t, "the crash shows", func() bool { return leader.status("crashed") == "stale" })
	assert.Len(t, leader.events("peer.stale"), 1)
}
