package coordinator

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestDeclaredLags_ABackfillDisplacesOnlyItsOwnSeries(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		for group, behind := range map[string]map[string]float64{
			"backfill": {"a": 900, "b": 800, "c": 700, "d": 600}, "quiet": {"payments": 30},
		} {
			hb := model.Heartbeat{Group: group, InstanceID: "w", Incarnation: "1", Work: map[string]model.Work{}}
			for name, seconds := range behind {
				hb.Subscriptions = append(hb.Subscriptions, name)
				hb.Work[name] = model.Work{BehindSeconds: seconds}
			}
			hb.CanServe = hb.Subscriptions
			_, err := c.Heartbeat(t.Context(), hb)
			require.NoError(t, err)
		}
		var shown []string
		for _, lag := range c.reader.DeclaredLags(model.Team{}, 3) {
			shown = append(shown, lag.Subscription)
		}
		assert.Equal(t, []string{"a", "b", "payments"}, shown)
	})
}
