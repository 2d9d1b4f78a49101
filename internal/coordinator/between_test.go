package coordinator

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
	"github.com/coordsvc/coordsvc/internal/state"
)

// answered sends a held heartbeat that is answered at once. It returns the function that closes its connection.
func answered(t *testing.T, c *Coordinator, id string) (closeConnection func()) {
	t.Helper()
	hb := model.Heartbeat{InstanceID: id, Incarnation: id}
	var reply HeartbeatReply
	require.NoError(t, c.HeldHeartbeat(t.Context(), nil, &hb, "", &reply))
	return c.CloseAfterReply(&hb, &reply)
}

// closeWhileStored has keepsAlive if the caller has sent the header that makes its closes count.
func closeWhileStored(seen string, keepsAlive bool, after time.Duration) func(*testing.T, *Coordinator) {
	return func(t *testing.T, c *Coordinator) {
		t.Helper()
		answered(t, c, "a")
		slowStore := make(chan struct{})
		defer close(slowStore)
		go func() {
			assert.NoError(t, c.changeIn(t.Context(), "other", func(*state.Draft) error {
				<-slowStore
				return nil
			}))
		}()
		synctest.Wait()
		closed, cancel := context.WithTimeout(t.Context(), after)
		defer cancel()
		started := model.Heartbeat{InstanceID: "a", Incarnation: "a", Subscriptions: []string{"s"}}
		reply, err := hold(closed, c, started, seen)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		if keepsAlive {
			c.CloseBeforeReply(&started, &reply)()
		}
	}
}

func TestCloseAfterReply_ShowsACrashBetweenHeldHeartbeats(t *testing.T) {
	t.Parallel()
	const early, usual = 3 * time.Second, 15 * time.Second
	for name, c := range map[string]struct {
		// The worker "a" does not return after these steps.
		steps      func(t *testing.T, c *Coordinator)
		staleAfter time.Duration
	}{
		"it closes at once": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			answered(t, c, "a")()
		}, early},
		"it stays open, as in a pause": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			answered(t, c, "a")
		}, usual},
		"it closes after a second": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			defer answered(t, c, "a")()
			time.Sleep(CloseWindow)
		}, early},
		"it closes later": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			defer answered(t, c, "a")()
			time.Sleep(CloseWindow + 1)
		}, usual - CloseWindow},
		"the next heartbeat follows on another": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			answered(t, c, "a")()
			time.Sleep(early - time.Millisecond)
			answered(t, c, "a")
		}, usual},
		"another worker has closed a spare one": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			closeSpare := answered(t, c, "b")
			time.Sleep(time.Millisecond)
			answered(t, c, "b")
			closeSpare()
			answered(t, c, "a")()
		}, early},
		"another worker has exited in order": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			exit := answered(t, c, "b")
			_, err := c.HandleShutdown(t.Context(), model.Shutdown{
				InstanceID: "b", Incarnation: "b", Intent: model.IntentGraceful, Finished: true,
			})
			require.NoError(t, err)
			exit()
			answered(t, c, "a")()
		}, early},
		"another worker closes after every reply": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			answered(t, c, "b")()
			answered(t, c, "b")
			answered(t, c, "a")()
		}, early},
		"it has given up its first request": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			answered(t, c, "a")()
			answered(t, c, "a")
			time.Sleep(time.Millisecond)
			answered(t, c, "a")()
		}, early},
		"it closes after every reply": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			answered(t, c, "a")()
			time.Sleep(5 * time.Second)
			answered(t, c, "a")()
		}, usual},
		"another worker dies with it": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			answered(t, c, "b")()
			answered(t, c, "a")()
		}, usual},
		"its older heartbeat is the last to break": {func(t *testing.T, c *Coordinator) {
			t.Helper()
			older := time.Now()
			answered(t, c, "a")
			time.Sleep(time.Millisecond)
			closeWhileStored("", true, 0)(t, c)
			name := state.Name(model.DefaultGroup, "a")
			c.monitor.ConnectionBroke(monitor.Link{Name: name, Incarnation: "a", Received: older})
		}, early},
		"it closes while a long poll is stored": {closeWhileStored("etag", false, minTimeout), early},
		"it gives up on an overloaded service": {
			closeWhileStored("etag", false, 2*time.Second), usual - 2*time.Second,
		},
		"it closes while its news are stored":      {closeWhileStored("", true, minTimeout), early},
		"it gives up on a slow store without etag": {closeWhileStored("", true, time.Second), usual - time.Second},
		"it gives up at once without keep-alive":   {closeWhileStored("", false, 0), usual},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				service := inMemory(t, Options{})
				holders(t, service, 1) // it shows that the proxy works
				c.steps(t, service)
				a := &holder{c: service, id: "a"}
				time.Sleep(c.staleAfter - 10*time.Millisecond)
				assert.False(t, a.stale())
				time.Sleep(400 * time.Millisecond)
				assert.True(t, a.stale())
			})
		})
	}
}

func TestHeldHeartbeat_AWatchedWorkerAloneGetsItsWholeTimeout(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		workers    int
		canServe   []string
		staleAfter time.Duration
	}{
		"watched, and alone":      {1, nil, 11 * time.Second},
		"watched, beside another": {2, nil, 3 * time.Second},
		"placed, and alone":       {1, []string{"s"}, 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				first := holders(t, inMemory(t, Options{}), c.workers, c.canServe...)[0]
				first.disconnect(time.Hour)
				time.Sleep(c.staleAfter - 10*time.Millisecond)
				assert.False(t, first.stale())
				time.Sleep(400 * time.Millisecond)
				assert.True(t, first.stale())
			})
		})
	}
}
