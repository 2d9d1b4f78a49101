//go:build e2e && engines

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/loopback"
	"github.com/coordsvc/coordsvc/test/timed"
)

func postgresURL(t *testing.T) string {
	t.Helper()
	return postgresOf(t).URL(postgresOf(t).Addr(1))
}

func TestALeaderCutOffFromPostgresStopsBeforeAnotherLeadsBehindPgBouncer(t *testing.T) {
	t.Parallel()
	db := postgresOf(t)
	proxy := loopback.NewProxy(t, db.Bouncer(t))
	c := startCluster(t, db.URL(proxy.Addr()), 1)
	c.store = db.URL(db.Bouncer(t))
	cutOff, other := c.replicas[0], c.start(1)
	epoch := c.acts(other, epochOf(cutOff)-1)
	defer watchForTwo(t, cutOff, other)()

	proxy.Cut()
	began := time.Now()
	eventually(t, "the other leads", func() bool { return leads(other) })
	timed.Within(t, "from the cut to the next leader", time.Since(began), 3500*time.Millisecond)
	c.acts(other, epoch)
	cutOff.call(http.StatusServiceUnavailable, http.MethodPost, "/v1/shutdowns", draining("w1"))
	assert.Contains(t, cutOff.awaitIsolation(), "PostgreSQL")

	proxy.Restore()
	cutOff.takes("/v1/shutdowns", draining("w1"))
	assert.Equal(t, "draining", other.status("w1"))
}

func TestPostgresRestartedOrKilledLosesNothingAndBlamesNobody(t *testing.T) {
	t.Parallel()
	db := engine.StartPostgres(t, 1)
	c := startCluster(t, db.URL(db.Addr(1)), 3, "--heartbeat-timeout", "15s")
	s := c.replicas[0]
	defer s.keepBeating("steady", always(object{"subscriptions": []string{"s"}}))()
	token := s.token("first")
	for i, end := range []func(int){db.Stop, db.Kill} {
		s.takes("/v1/shutdowns", draining(identity(i)))
		epoch := epochOf(s)
		end(1)
		db.Start(1)
		back := time.Now()
		c.acts(s, epoch)
		timed.Within(t, "from the database's return to the next term", time.Since(back), 1500*time.Millisecond)
		next := s.token("after-" + identity(i))
		assert.Greater(t, next, token)
		token = next
	}
	c.assertEachEventOnce(2)
	assert.Empty(t, s.events("store.rolled_back"))
	assert.Empty(t, about(s.events("peer.stale"), "steady"))
}

func TestAFailoverToAStandbyThatIsBehindIsLoggedCountedAndEmitted(t *testing.T) {
	t.Parallel()
	db := engine.StartPostgres(t, 3)
	c := startCluster(t, db.URL(db.Addr(1), db.Addr(2), db.Addr(3)), 3)
	s, hook := c.replicas[0], newReceiver(t)
	hook.register(s, "store.*")
	kept := s.token("kept")
	eventually(t, "the standby has it", func() bool {
		return db.SQL(2, "SELECT to_regclass('coordsvc.coordsvc_heads') IS NOT NULL") == "t" &&
			db.SQL(2, fmt.Sprintf("SELECT count(*) FROM coordsvc.coordsvc_heads WHERE entry >= %.0f", kept)) == "1"
	})
	db.Stop(2)
	lost, epoch := s.token("lost"), epochOf(s)
	db.Kill(1)
	db.Start(2)
	db.Promote(2)

	c.acts(s, epoch)
	assert.Greater(t, s.token("later"), lost)
	s.call(http.StatusNotFound, http.MethodGet, "/v1/peers/lost", nil)
	assert.Equal(t, "healthy", s.status("kept"))
	eventually(t, "the webhook is called", func() bool { return len(hook.deliveries("store.rolled_back")) > 0 })
	events := s.events("store.rolled_back")
	require.Len(t, events, 1)
	data := events[0]["data"].(object)
	assert.GreaterOrEqual(t, data["last_kept"], kept)
	assert.Greater(t, data["last_lost"], data["last_kept"])
	assert.NotEmpty(t, data["lost_since"])
	leader := c.replicas[c.leader()]
	assert.Contains(t, leader.logged(), "store rolled back")
	resp, err := leader.client.Get(leader.url + "/metrics") //nolint:noctx // a test's own server
	require.NoError(t, err)
	defer resp.Body.Close()
	metrics, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	assert.Contains(t, string(metrics), `coordsvc_events_total{type="store.rolled_back"} 1`)
}

func TestARoleWithoutPrivilegesIsToldWhatAnAdministratorMustRun(t *testing.T) {
	t.Parallel()
	db, name := postgresOf(t), fmt.Sprintf("team_%d", time.Now().UnixNano())
	db.SQL(1, "CREATE ROLE "+name+" LOGIN PASSWORD 'hunter2'")
	file := filepath.Join(t.TempDir(), "url")
	require.NoError(t, os.WriteFile(file, []byte("\ufeff"+db.URLAs(name, "hunter2")+"\r\n"), 0o600))
	s := serve(t, t.TempDir(), "--postgres-url-file", file, "--postgres-schema", name)
	eventually(t, "the log explains", func() bool { return strings.Contains(s.logged(), "coordsvc store schema") })
	assert.Contains(t, s.logged(), "permission denied")

	statements, err := command(t.Context(), "store", "schema", "--postgres-schema", name, "--role", name).Output()
	require.NoError(t, err)
	db.SQL(1, string(statements))
	s.takes("/v1/shutdowns", draining("w1"))
	assert.NotContains(t, s.logged(), "hunter2")
}
