package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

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
