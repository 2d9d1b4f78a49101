//go:build e2e

package e2e

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/coordsvc/coordsvc/test/timed"
)

// A restart is the service's own trouble: no peer is reported dead for it, and no event is emitted twice.
func TestARestartGivesEveryKnownPeerGrace(t *testing.T) {
	t.Parallel()
	dir, hook := t.TempDir(), newReceiver(t)
	s := serve(t, dir, hasty)
	hook.register(s, "*")
	s.beat("dead", object{"subscriptions": []string{"a"}})
	eventually(t, "its orphan is delivered", func() bool { return len(hook.deliveries("orphan.detected")) > 0 })
	epoch := epochOf(s)
	s.kill()

	s = serve(t, dir)
	assert.Greater(t, epochOf(s), epoch)
	assert.Equal(t, "stale", s.status("dead"))
	require.Len(t, items(t, s.get("/v1/orphans?state=open")), 1, "the open orphan stays open")
	s.beat("silent", object{"subscriptions": []string{"b"}})
	s.kill()
	time.Sleep(2 * time.Second) // a whole timeout without a service

	restarted := time.Now()
	s = serve(t, dir, hasty)
	assert.GreaterOrEqual(t, s.awaitStale("silent").Sub(restarted), 2*time.Second, "grace is a full timeout")
	// A delivery that was made just before a kill may be made again, with the same id.
	instances := map[string]string{}
	eventually(t, "the new orphan is delivered", func() bool {
		for _, d := range hook.deliveries("orphan.detected") {
			instances[d.event.ID] = d.event.Data.InstanceID
		}
		return len(instances) > 1
	})
	assert.ElementsMatch(t, []string{"dead", "silent"}, slices.Collect(maps.Values(instances)))
	assertDeliveries(t, hook.deliveries("*"))
}

// awaitStale returns the time at which a peer has first turned stale.
func (s *service) awaitStale(id string) time.Time {
	s.t.Helper()
	eventually(s.t, id+" turns stale", func() bool { return len(about(s.events("peer.stale"), id)) > 0 })
	return moment(s.t, about(s.events("peer.stale"), id)[0]["timestamp"])
}

// A paused service has missed heartbeats itself, so its peers get a whole timeout afterwards.
func TestNobodyTurnsStaleBecauseTheServiceWasPaused(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir(), hasty)
	for attempt := 0; ; attempt++ {
		id := fmt.Sprint("w", attempt)
		s.beat(id, nil)
		s.signal(syscall.SIGSTOP)
		paused := time.Now()
		time.Sleep(3 * time.Second)
		resumed := time.Now()
		s.signal(syscall.SIGCONT)
		if stale := s.awaitStale(id); stale.After(paused) { // else the test was too slow to pause it in time
			assert.GreaterOrEqual(t, stale.Sub(resumed), 2*time.Second)
			return
		}
	}
}

func TestStoppingIsOrderlyWithOpenStreamsAndAHangingWebhook(t *testing.T) {
	t.Parallel()
	dir, hook := t.TempDir(), newReceiver(t)
	s := serve(t, dir)
	hook.setHang(true)
	hook.register(s, "peer.joined")
	s.beat("w1", nil)
	eventually(t, "the webhook is called", func() bool { return len(hook.came) > 0 })
	cut := <-hook.came
	events, page := s.openStream("/v1/events"), s.openStream("/live")
	code, took := s.terminate()
	assert.Zero(t, code, s.logged())
	timed.Within(t, "an orderly end", took, 10*time.Second)
	<-events.ended
	<-page.ended
	assert.Contains(t, s.logged(), `"msg":"stopped"`)

	// What was cut off is delivered after the next start, under the same id.
	hook.setHang(false)
	s = serve(t, dir)
	eventually(t, "the cut delivery is made", func() bool { return len(hook.deliveries("peer.joined")) > 0 })
	assert.Equal(t, cut, hook.deliveries("peer.joined")[0].id)
	code, _ = s.terminate()
	assert.Zero(t, code)
}

func TestASecondSignalEndsAtOnce(t *testing.T) {
	t.Parallel()
	hook := newReceiver(t)
	s := serve(t, t.TempDir())
	hook.setHang(true)
	hook.register(s, "peer.joined")
	s.beat("w1", nil)
	eventually(t, "the webhook is called", func() bool { return len(hook.came) > 0 })
	s.signal(syscall.SIGINT)
	eventually(t, "stopping begins", func() bool {
		status, _, err := s.try(http.MethodGet, "/readyz", nil)
		return err != nil || status == http.StatusServiceUnavailable
	})
	s.signal(syscall.SIGINT)
	select {
	case <-s.exited:
	case <-time.After(patience):
		assert.Fail(t, "still there")
	}
}

func TestASecondProcessOnTheSameDirectoryIsRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	_, err := tryServe(t, dir)
	require.ErrorContains(t, err, "exit code 1")
	assert.ErrorContains(t, err, "open in another process")
	s.beat("w1", nil)
}

func TestADamagedStoreIsRefusedAndLeftAsItIs(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(t *testing.T, file string){
		"changed bytes in a record": func(t *testing.T, file string) {
			content, err := os.ReadFile(file)
			require.NoError(t, err)
			// Old copies lie about on free pages: damage all of them.
			damaged := bytes.ReplaceAll(content, []byte("damage-me"), []byte("damage-ME"))
			require.NotEqual(t, content, damaged)
			require.NoError(t, os.WriteFile(file, damaged, 0o600))
		},
		"cut short": func(t *testing.T, file string) {
			require.NoError(t, os.Truncate(file, int64(3*os.Getpagesize())))
		},
		"missing": func(t *testing.T, file string) { require.NoError(t, os.Remove(file)) },
		"something else": func(t *testing.T, file string) {
			require.NoError(t, os.WriteFile(file, []byte("not a database"), 0o600))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			s := serve(t, dir)
			s.beat("damage-me", nil)
			s.call(http.StatusAccepted, http.MethodPost, "/v1/shutdowns", object{
				"instance_id": "damage-me", "intent": "graceful",
			})
			code, _ := s.terminate()
			require.Zero(t, code)
			file := databaseFile(t, dir)
			damage(t, file)
			before := fingerprint(t, file)
			_, err := tryServe(t, dir)
			require.ErrorContains(t, err, "exit code 1")
			assert.ErrorContains(t, err, dir, "the message names the place")
			assert.Equal(t, before, fingerprint(t, file))
		})
	}
}

// databaseFile is the largest file of the directory.
func databaseFile(t *testing.T, dir string) string {
	t.Helper()
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	var largest string
	var size int64 = -1
	for _, e := range entries {
		info, err := e.Info()
		require.NoError(t, err)
		if info.Size() > size {
			largest, size = filepath.Join(dir, e.Name()), info.Size()
		}
	}
	return largest
}

func fingerprint(t *testing.T, file string) string {
	t.Helper()
	content, err := os.ReadFile(file)
	if os.IsNotExist(err) {
		return "missing"
	}
	require.NoError(t, err)
	sum := sha256.Sum256(content)
	return string(sum[:])
}

func TestItIsReadyAtOnce(t *testing.T) {
	t.Parallel()
	began := time.Now()
	s := serve(t, t.TempDir())
	s.beat("w1", nil)
	timed.Within(t, "from the start to the first answer", time.Since(began), 2*time.Second)
}

func TestAStopThatCannotFoldTheLogFailsAndLosesNothing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	s.prints("workload", "add", "mail", "outbox")
	require.NoError(t, unix.Prlimit(s.cmd.Process.Pid, unix.RLIMIT_FSIZE, &unix.Rlimit{}, nil)) // every write fails
	code, _ := s.terminate()
	assert.Equal(t, 1, code)
	assert.Contains(t, s.logged(), "fold the log of "+dir)
	assert.Contains(t, serve(t, dir).prints("workload", "show", "mail"), "outbox")
}
