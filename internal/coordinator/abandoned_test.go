package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestConnectionBroke_IsNoCrashWhileAnotherHeartbeatIsHeld(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		h := holders(t, c, 1, "s")[0]
		h.take()
		for len(h.take()) == 0 { // so that the next response is a whole interval away
			time.Sleep(100 * time.Millisecond)
		}
		name := state.Name(model.DefaultGroup, h.id)
		c.monitor.ConnectionBroke(monitor.Link{Name: name, Incarnation: h.id, Received: time.Now()})
		for range 50 {
			time.Sleep(100 * time.Millisecond)
			assert.False(t, h.stale())
		}
	})
}

func TestHeldHeartbeat_AWorkerThatIsBackNeedNotConfirmAnAbandonedRequest(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		hb := model.Heartbeat{InstanceID: "a", Incarnation: "1", CanServe: []string{"s"}}
		first, err := hold(t.Context(), c, hb, "")
		require.NoError(t, err)
		_, err = hold(t.Context(), c, hb, first.ETag)
		require.NoError(t, err)
		time.Sleep(40 * time.Second)
		for _, unanswered := range []float64{20, 42} { // the first was sent, and abandoned, during the cut
			hb.UnansweredSeconds = unanswered
			reply, err := hold(t.Context(), c, hb, "")
			require.NoError(t, err)
			assert.NotEqual(t, model.OutcomeIgnoredOlder, reply.Outcome)
			time.Sleep(2 * time.Second)
		}
	})
}
