package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// reportWork sends a heartbeat with the work of the subscription "s", and waits for the next one.
func reportWork(t *testing.T, c *Coordinator, w model.Work) query.Lag {
	t.Helper()
	_, err := c.Heartbeat(t.Context(), model.Heartbeat{
		InstanceID: "a", Subscriptions: []string{"s"}, Work: map[string]model.Work{"s": w},
	})
	require.NoError(t, err)
	time.Sleep(5 * time.Second)
	return c.reader.Lags("", 1)[0]
}

// expectReports declares that the handlers of the default group report within the given time.
func expectReports(t *testing.T, c *Coordinator, within time.Duration) {
	t.Helper()
	w := model.DefaultWorkload(model.DefaultGroup)
	w.ReportWithin = within
	_, err := c.Declare(t.Context(), w, DeclareOptions{})
	require.NoError(t, err)
}

func TestHeartbeat_LagGrowsWhileTheReportStaysTheSame(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		for i, step := range []struct {
			position     int64
			behind, want float64
		}{{1, 2, 2}, {1, 2, 7}, {1, 2, 12}, {1, 17, 17}, {2, 17, 17}, {3, 0, 0}, {3, 0, 0}} {
			lag := reportWork(t, c, model.Work{Position: step.position, HasPosition: true, BehindSeconds: step.behind})
			assert.InDelta(t, step.want, lag.BehindSeconds, 0, "step %d", i)
		}
	})
}

func TestHeartbeat_AHandlerThatStopsReportingIsStalled(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		expectReports(t, c, 10*time.Second)
		for i, step := range []struct {
			reports int64
			stalled bool
		}{
			{0, false}, {0, false}, {0, false}, // a worker that does not count its reports
			{1, false}, {2, false}, {2, false}, {2, true}, {2, true}, {3, false},
		} {
			lag := reportWork(t, c, model.Work{Position: 7, HasPosition: true, Reports: step.reports})
			assert.Equal(t, step.stalled, lag.Stalled, "step %d", i)
		}
		events, err := c.reader.Events(query.EventQuery{Types: []string{"subscription.stalled"}})
		require.NoError(t, err)
		require.Len(t, events.Items, 1)
		assert.Equal(t, "not_reporting", events.Items[0].Event.Data.Reason)
	})
}

func TestHeartbeat_AHandlerThatNeverReportsIsStalled(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		expectReports(t, c, 10*time.Second)
		holders(t, c, 1, "s")
		time.Sleep(20 * time.Second)
		assert.Equal(t, 1, c.reader.Summary().Stalled)
	})
}

func TestRemedy_APauseEndsAStallOfAWorkerThatRunsOn(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		w := model.DefaultWorkload(model.DefaultGroup)
		w.Subscriptions = []string{"s"}
		_, err := c.Declare(t.Context(), w, DeclareOptions{})
		require.NoError(t, err)
		stalledLater := func() int {
			for range 70 {
				_, err := c.Heartbeat(t.Context(), model.Heartbeat{
					InstanceID: "a", Subscriptions: []string{"s"},
					Work: map[string]model.Work{"s": {Position: 1, HasPosition: true, BehindSeconds: 9}},
				})
				require.NoError(t, err)
				time.Sleep(5 * time.Second)
			}
			return c.reader.Summary().Stalled
		}
		remedy := func(kind model.RemedyKind) {
			_, err := c.Remedy(t.Context(), model.DefaultGroup, []string{"s"}, model.Remedy{Kind: kind, Reason: "x"})
			require.NoError(t, err)
		}
		assert.Equal(t, 1, stalledLater())
		remedy(model.RemedyPause)
		assert.Zero(t, stalledLater())
		remedy(model.RemedyResume)
		assert.Equal(t, 1, stalledLater())
	})
}
