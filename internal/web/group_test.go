package web

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// crew is a fleet whose workers follow their lists.
type crew struct {
	*fleet

	workers []*model.Heartbeat
}

func (c *crew) join(id string, canServe ...string) *model.Heartbeat {
	hb := &model.Heartbeat{InstanceID: id, Incarnation: "1", CanServe: canServe, HasSubscriptions: true}
	c.workers = append(c.workers, hb)
	return hb
}

// work lets time pass. Each worker sends two heartbeats a second.
func (c *crew) work(d time.Duration) {
	for range d / (time.Second / 2) {
		for _, hb := range c.workers {
			reply, err := c.Heartbeat(c.t.Context(), *hb)
			require.NoError(c.t, err)
			if reply.List != nil {
				hb.Follows = int64(reply.List.Revision)
				hb.Subscriptions = each(reply.List.Grants, func(g model.Grant) string { return g.Subscription })
			}
		}
		time.Sleep(time.Second / 2)
	}
}

func (c *crew) track(name string) query.Track {
	return c.Reader().Timeline(model.SubscriptionKey{Group: "default", Subscription: name}, query.Period{}).Tracks[0]
}

func withCrew(t *testing.T, test func(*testing.T, *crew)) {
	t.Helper()
	withFleet(t, func(t *testing.T, f *fleet) { test(t, &crew{fleet: f}) })
}

func TestTimeline_ACrashIsAGapAndAPauseIsNot(t *testing.T) {
	withCrew(t, func(t *testing.T, c *crew) {
		c.join("a", "s")
		c.work(time.Minute)
		c.workers = nil
		c.join("b", "s")
		c.work(time.Minute)
		do(t, c.site, "/actions/pause?subscription=default%2Fs", "reason", "x")
		c.work(time.Minute)
		do(t, c.site, "/actions/resume?subscription=default%2Fs")
		c.work(time.Minute)

		track := c.track("s")
		spans := slices.DeleteFunc(track.Spans, func(s query.Span) bool { return s.To.Sub(s.From) < 2*time.Second })
		assert.Equal(t, []string{"run a", "gap a", "run b", "pause b", "run b"},
			each(spans, func(s query.Span) string { return string(s.Kind) + " " + s.Run.ID }))
		assert.InDelta(t, 16, gapsOf(&track).Seconds(), 2, "the heartbeat timeout, and the two starts")
		c.shows("/groups/default#timeline", "a went stale")
		c.shows("/subscriptions/s#runs", "Runs 3", "paused x", "stale")
	})
}

func (c *crew) declare(t *testing.T, names ...string) {
	t.Helper()
	w := model.DefaultWorkload(model.DefaultGroup)
	w.Subscriptions = names
	_, err := c.Declare(t.Context(), w, coordinator.DeclareOptions{})
	require.NoError(t, err)
}

func TestTimeline_AnOutageBeforeAndAfterAPauseIsAGap(t *testing.T) {
	withCrew(t, func(t *testing.T, c *crew) {
		c.declare(t, "s")
		c.join("a", "s")
		c.work(time.Minute)
		c.workers = nil
		c.work(time.Minute)
		do(t, c.site, "/actions/pause?subscription=default%2Fs", "reason", "x")
		c.work(time.Minute)
		do(t, c.site, "/actions/resume?subscription=default%2Fs")
		c.work(time.Minute)
		c.join("b", "s")
		c.work(time.Minute)

		track := c.track("s")
		spans := slices.DeleteFunc(track.Spans, func(s query.Span) bool { return s.To.Sub(s.From) < 2*time.Second })
		assert.Equal(t, strings.Fields("run gap pause gap run"),
			each(spans, func(s query.Span) string { return string(s.Kind) }))
		assert.InDelta(t, 124, gapsOf(&track).Seconds(), 4)
	})
}

func TestTroubleRow_NamesShareARowOnlyIfTheyShareACause(t *testing.T) {
	withCrew(t, func(t *testing.T, c *crew) {
		c.join("a", "p-{1..4}")
		c.work(10 * time.Second)
		do(t, c.site, "/actions/pause?subscription=default%2Fp-2", "reason", "poison")
		do(t, c.site, "/actions/pause?group=default&all=1", "reason", "migration")
		c.work(2 * time.Second)
		c.shows("/groups/default#verdict", "3 subscriptions p-1, p-3, p-4 Paused for under a minute migration",
			"p-2 Paused for under a minute poison")
	})
}

func TestTimeline_TheSubscriptionsThatWereDownLongestComeFirst(t *testing.T) {
	withCrew(t, func(t *testing.T, c *crew) {
		c.join("steady", "p-{1..20}")
		c.join("doomed", "z")
		c.work(10 * time.Second)
		c.workers = c.workers[:1]
		c.join("heir", "z")
		c.work(time.Minute)
		b, err := c.Reader().Board("default", query.Period{})
		require.NoError(t, err)
		assert.Equal(t, strings.Fields("z p-1 p-2 p-3 p-4 p-5 p-6 p-7"),
			each(b.Timeline.Tracks, func(t query.Track) string { return t.Subscription }))
	})
}

func TestOrphanList_PlacedWorkShowsItsObstacleAndNoAssignment(t *testing.T) {
	withCrew(t, func(t *testing.T, c *crew) {
		c.join("a", "p-{1..2}").Capacity = 1
		c.join("b", "p-{1..2}").Capacity = 1
		c.work(10 * time.Second)
		c.workers = c.workers[:1]
		c.work(time.Minute)
		c.shows("/orphans", "all workers are full", "Pause")
		for _, useless := range []string{"unclaimed", "Assign p-", "Plan takeovers"} {
			assert.NotContains(t, c.reads("/orphans#orphans"), useless)
		}
		c.shows("/peers#peers", "1/1")
		c.shows("/#fleet", "1 of 2 1 ")
		c.shows("/groups/default", "1 of 2 subscriptions running on 1 worker", "1 worker, 1 of 1 places used, 1 waits.")
	})
}

func TestAskRemedy_PausesARangeOrAWholeGroup(t *testing.T) {
	withCrew(t, func(t *testing.T, c *crew) {
		c.join("a", "p-{1..120}")
		c.work(10 * time.Second)
		c.shows("/subscriptions#subscriptions", "p-1 Running a p-2 Running a p-3 Running")
		const pause = "/actions/pause?group=default&all=1"
		refused := do(t, c.site, pause, "reason", "x", "subscriptions", "p-{100..130}")
		assert.Contains(t, refused.Body.String(), "p-121")
		assert.Equal(t, "Paused 11 subscriptions",
			resultOf(t, c.site, do(t, c.site, pause, "reason", "x", "subscriptions", "p-{1..10}, p-99,")))
		assert.Equal(t, "Paused 109 subscriptions", resultOf(t, c.site, do(t, c.site, pause, "reason", "x")))
		c.work(2 * time.Second)
		c.shows("/groups/default", "Fine 0 of 120 subscriptions running", "120 paused")
		do(t, c.site, c.link("/groups/default", "Resume 120 subscriptions"))
		c.work(2 * time.Second)
		c.shows("/groups/default", "120 of 120 subscriptions running")
	})
}

func TestGroupPage_ShowsWorkersThatChooseTheirOwnWork(t *testing.T) {
	withFleet(t, func(_ *testing.T, f *fleet) {
		f.crash("gone")
		f.beat("a", "x", "y")
		f.shows("/groups/default", "2 of 3 subscriptions running on 1 worker",
			"1 subscription is without a worker",
			"× stale", "work-gone under a minute left by gone, which went stale",
			"To see rollouts here, send the label version")
	})
}

func TestGroupPage_DoesNotPraiseARolloutWhoseRunsHaveFailed(t *testing.T) {
	withCrew(t, func(_ *testing.T, c *crew) {
		c.join("old", "s").Labels = map[string]string{"version": "1"}
		c.work(time.Minute)
		canary := c.join("new", "s")
		canary.Labels = map[string]string{"version": "2"}
		c.work(time.Second)
		c.shows("/groups/default#rollout", "1 → 2 is going well", "0 on 2", "1 on 1")
		c.must(c.Move(c.t.Context(), model.SubscriptionKey{Group: "default", Subscription: "s"}, "new"))
		c.fail(4*time.Second, func(string) string { return "no such column" })
		c.shows("/groups/default#rollout", "1 → 2 has failed runs")
	})
}

func TestJudgeRollout_WorkThatWentDownInTheRolloutKeepsItFromCompleting(t *testing.T) {
	withCrew(t, func(t *testing.T, c *crew) {
		verdict := func() model.Verdict {
			report, err := c.Reader().JudgeRollout("default", "")
			require.NoError(t, err)
			return report.Verdict
		}
		c.declare(t, "never")
		c.work(time.Minute)
		c.join("old", "p-{1..2}")
		c.work(2 * time.Minute)
		assert.Equal(t, model.VerdictComplete, verdict(), "one was down before")
		c.join("small", "p-{1..2}").Capacity = 1
		c.work(5 * time.Second)
		c.workers = c.workers[1:]
		c.work(15 * time.Minute)
		assert.Equal(t, model.VerdictProgressing, verdict())
	})
}

func gapsOf(track *query.Track) (total time.Duration) {
	for _, s := range track.Spans {
		if s.Kind == query.SpanGap || s.Kind == query.SpanStalled {
			total += s.To.Sub(s.From)
		}
	}
	return total
}
