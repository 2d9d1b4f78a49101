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

func TestForgetDeparted_KeepsOneCrashedWorkerForItsAlarm(t *testing.T) {
	t.Parallel()
	c := newCrew(t)
	c.lost("a", "s")
	c.lost("b", "u")
	c.waits(timeout + 1)
	c.waits(2 * time.Minute)
	c.rules.Memory = func() model.MemoryUse { return model.MemoryUse{Fill: 2} }
	c.waits(2 * time.Hour)
	require.Equal(t, 1, c.draft.Peers.Len())
	assert.Equal(t, health.Down, c.level())
	unresolved := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved }
	kept := c.draft.Orphans(model.DefaultGroup, unresolved).First(1)[0]
	c.dismisses(kept.InstanceID, kept.Subscription)
	assert.Equal(t, health.Fine, c.level())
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
