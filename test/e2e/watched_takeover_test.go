//go:build e2e

package e2e

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/timed"
)

// The main story: a worker leaves, exactly one survivor takes its work over, and everybody who asked is told.
func TestAWorkerLeavesAndASurvivorTakesOver(t *testing.T) {
	t.Parallel()
	s, hook := serve(t, t.TempDir()), newReceiver(t)
	hook.register(s, "orphan.*", "peer.*")
	live := s.openStream("/v1/events")

	var took atomic.Bool
	s.keepBeating("survivor", func() object {
		if took.Load() {
			return object{"subscriptions": []string{"a", "b"}}
		}
		return object{"subscriptions": []string{"b"}}
	})
	stopLeaver := s.keepBeating("leaver", always(object{"subscriptions": []string{"a", "b"}, "in_flight_count": 3}))
	require.Equal(t, "healthy", s.status("leaver"))

	reply := s.call(http.StatusAccepted, http.MethodPost, "/v1/shutdowns", object{
		"instance_id": "leaver", "intent": "preemption", "drain_timeout_seconds": 600, "metadata": object{"node": "n7"},
	})
	assert.Equal(t, "draining", reply["status"])
	assert.Equal(t, "draining", s.status("leaver"))
	assert.Equal(t, 10*time.Minute, window(t, s.get("/v1/peers/leaver")))

	// What the survivor serves already is covered; the rest is an orphan that one may claim.
	assert.Equal(t, object{"leaver": []any{"a", "b"}}, s.get("/v1/orphaned-subscriptions"))
	open := items(t, s.get("/v1/orphans?state=open"))
	require.Len(t, open, 1)
	assert.Equal(t, "a", open[0]["subscription"])
	claim := s.call(http.StatusCreated, http.MethodPost, "/v1/claims", object{
		"instance_id": "survivor", "subscription": "a",
	})
	assert.Equal(t, false, claim["ready"], "the old owner is still at work")
	assert.NotNil(t, claim["not_before"])
	refused := s.call(http.StatusConflict, http.MethodPost, "/v1/claims", object{
		"instance_id": "other", "subscription": "a",
	})
	assert.Contains(t, []any{"survivor", nil}, refused["holder"])

	stopLeaver()
	s.post(http.StatusAccepted, "/v1/shutdowns",
		object{"instance_id": "leaver", "intent": "preemption", "finished": true})
	claimID, _ := claim["id"].(string)
	eventually(t, "the claim turns ready", func() bool {
		ready, _ := s.get("/v1/claims/" + claimID)["ready"].(bool)
		return ready
	})
	took.Store(true)
	eventually(t, "the survivor reports what it claimed",
		func() bool { return s.get("/v1/claims/" + claimID)["state"] == "done" })
	assert.Empty(t, items(t, s.get("/v1/orphans?state=open")))

	// The stream told it, in order, and the webhook told it, signed.
	for _, eventType := range []string{
		"peer.draining", "orphan.detected", "orphan.claimed", "peer.terminated", "orphan.resolved",
	} {
		data := live.awaitEvent(t, eventType)
		var e event
		require.NoError(t, json.Unmarshal([]byte(data), &e))
		assert.Equal(t, "leaver", e.Data.InstanceID, eventType)
	}
	eventually(t, "the webhook hears of the end", func() bool { return len(hook.deliveries("orphan.resolved")) > 0 })
	detected := hook.deliveries("orphan.detected")
	require.Len(t, detected, 1)
	assert.Equal(t, "draining", detected[0].event.Data.Cause)
	assert.Equal(t, []string{"a", "b"}, detected[0].event.Data.Subscriptions)
	assert.Len(t, hook.deliveries("orphan.claimed"), 1)
	assert.Equal(t, "survivor", hook.deliveries("orphan.claimed")[0].event.Data.Claimant)
	assert.Equal(t, "taken_over", hook.deliveries("orphan.resolved")[0].event.Data.Resolution)
	assertDeliveries(t, hook.deliveries("*"))

	code, needed := s.terminate()
	assert.Zero(t, code, s.logged())
	timed.Within(t, "an orderly end", needed, 10*time.Second)
	assert.NotContains(t, s.logged(), `"level":"ERROR"`)
}

func TestACrashIsNoticedAndTold(t *testing.T) {
	t.Parallel()
	s, hook := serve(t, t.TempDir(), "--heartbeat-timeout", "1s"), newReceiver(t)
	hook.register(s, "*")
	last := time.Now()
	s.beat("w1", object{"subscriptions": []string{"a"}})
	eventually(t, "the crash is told", func() bool { return len(hook.deliveries("orphan.detected")) > 0 })
	assert.Greater(t, time.Since(last), time.Second)
	assert.Equal(t, "stale", s.status("w1"))
	assert.Equal(t, "stale", hook.deliveries("orphan.detected")[0].event.Data.Cause)
	s.beat("w1", object{"subscriptions": []string{"a"}})
	eventually(t, "the return is told", func() bool { return len(hook.deliveries("orphan.resolved")) > 0 })
	assert.Equal(t, "recovered", hook.deliveries("orphan.resolved")[0].event.Data.Resolution)
}

func TestScriptsCanSpeakToIt(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	script := func(args ...string) (string, int) {
		cmd := command(t.Context(), append(args, "--server", s.url)...)
		out, err := cmd.CombinedOutput()
		if err != nil {
			assert.NotNil(t, cmd.ProcessState, "%v", err)
		}
		return string(out), cmd.ProcessState.ExitCode()
	}
	out, code := script("heartbeat", "--instance-id", "cron", "--group", "default", "--subscription", "a",
		"--in-flight-count", "2")
	require.Zero(t, code, out)
	assert.Contains(t, out, `"status": "healthy"`)
	out, code = script("heartbeat", "--instance-id", strings.Repeat("x", 300))
	assert.Equal(t, 3, code)
	assert.Contains(t, out, "/instance_id")

	// The preStop hook returns when the worker has finished, long before the window is over.
	stop := s.keepBeating("hooked", always(object{"subscriptions": []string{"b"}, "in_flight_count": 1}))
	finished := make(chan struct{})
	go func() {
		defer close(finished)
		out, code := script("shutdown", "--instance-id", "hooked", "--drain-timeout", "10m", "--wait", "--quiet")
		assert.Zero(t, code, out)
	}()
	eventually(t, "the announcement", func() bool { return s.status("hooked") == "draining" })
	stop()
	s.beat("hooked", object{"subscriptions": []string{}, "in_flight_count": 0})
	select {
	case <-finished:
	case <-time.After(patience):
		require.Fail(t, "the hook waits for the whole window")
	}

	health := command(t.Context(), "healthcheck", "--url", s.url, "--ready")
	assert.NoError(t, health.Run())
	s.kill()
	assert.Error(t, command(t.Context(), "healthcheck", "--url", s.url).Run())
}
