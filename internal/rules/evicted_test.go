package rules

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestForgetDeparted_NoEvictionEndsAnAlarm(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		dismissAfter time.Duration
		evict        func(*crew)
	}{
		"memory is short": {0, func(c *crew) {
			c.rules.Memory = func() model.MemoryUse { return model.MemoryUse{Fill: 2} }
			c.tick()
		}},
		"another group needs the room of a last worker": {time.Second, func(c *crew) {
			c.rules.MaxPeers = 1
			c.beat(&model.Heartbeat{Group: "other", InstanceID: "b"})
		}},
	} {
		w := newCrew(t)
		w.declare(func(w *model.Workload) { scalesToZero(w, c.dismissAfter) })
		w.lost("a", "s")
		w.waits(timeout + 1)
		w.waits(2 * time.Minute)
		c.evict(w)
		require.Nil(t, w.peer("a"), name)
		for range 2 {
			assert.Equal(t, health.Down, w.level(), name)
			w.waits(2 * time.Hour)
		}
		unresolved := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved }
		for _, o := range w.draft.Orphans(model.DefaultGroup, unresolved).First(1) {
			w.dismisses(o.InstanceID, o.Subscription)
			assert.Equal(t, health.Fine, w.level(), name)
		}
	}
}

func TestDeclare_AnOutageKeepsItsAlarmAndItsAge(t *testing.T) {
	t.Parallel()
	for declaredAfter, want := range map[time.Duration][]string{
		alertAfter / 2: {"subscription.unserved  [s]", "subscription.served  [s]"},
		alertAfter:     {"subscription.orphaned a [s]", "subscription.orphaned_ended a [s]"},
	} {
		c := newCrew(t)
		c.lost("a", "s")
		c.waits(timeout + 1)
		c.waits(declaredAfter)
		said := c.alarms()
		c.declare(nil, "s")
		said = append(said, c.alarms()...)
		c.waits(alertAfter - declaredAfter)
		said = append(said, c.alarms()...)
		assert.True(t, health.Of(&c.draft.State, c.now, on("s")).NeedsPerson)
		c.waits(time.Hour)
		said = append(said, c.alarms()...)
		c.lost("b", "s")
		assert.Equal(t, want, append(said, c.alarms()...))
	}
}
