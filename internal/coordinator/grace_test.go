package coordinator

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
)

func TestGraceUntil_UsesTheShortestTimeoutOfAllGroups(t *testing.T) {
	t.Parallel()
	c, now := fleet(t, 1, func(int) model.Heartbeat {
		return model.Heartbeat{Group: "quick", InstanceID: "a", Subscriptions: []string{"s"}}
	})
	c.rules.Groups = map[string]model.Overrides{"quick": {HeartbeatTimeout: new(time.Second)}}
	_, err := c.Begin(t.Context(), "next term")
	require.NoError(t, err)
	assert.WithinDuration(t, now.Add(time.Second), c.reader.Summary().GraceUntil, 0)
	c.BusDown(assert.AnError)
	*now = now.Add(monitor.TickEvery)
	c.BusUp()
	assert.WithinDuration(t, now.Add(time.Second), c.reader.Summary().GraceUntil, 0)

	lead(t, c)
	_, _, err = c.Claim(t.Context(), ClaimRequest{Group: "quick", InstanceID: "b", Subscription: "s"})
	require.ErrorIs(t, err, model.ErrServed, "during grace the peer still serves it")
}
