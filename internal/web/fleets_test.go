package web

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

// pods are workers that keep beating while a story goes on.
type pods struct {
	*fleet

	running map[string]model.Heartbeat
}

func withPods(t *testing.T, story func(t *testing.T, f *pods)) {
	t.Helper()
	withFleet(t, func(t *testing.T, f *fleet) { story(t, &pods{f, map[string]model.Heartbeat{}}) })
}

func (f *pods) start(group, id, version string, subs ...string) {
	f.running[id] = model.Heartbeat{
		Group: group, InstanceID: id, Incarnation: version, Subscriptions: subs, InFlightCount: 3, HasInFlight: true,
		Labels: map[string]string{"version": version},
	}
	f.must(f.Heartbeat(f.t.Context(), f.running[id]))
}

// leave announces a shutdown; with 0, one that has finished.
func (f *pods) leave(id string, within time.Duration) {
	hb := f.running[id]
	f.must(f.HandleShutdown(f.t.Context(), model.Shutdown{
		Group: hb.Group, InstanceID: id, Incarnation: hb.Incarnation, Intent: model.IntentGraceful,
		DrainTimeout: within, HasDrainTimeout: within > 0, Finished: within == 0,
	}))
	if within == 0 {
		delete(f.running, id)
	}
}

func (f *pods) live(d time.Duration) {
	const every = 10 * time.Second
	for ; d > 0; d -= every {
		time.Sleep(min(d, every))
		for _, hb := range f.running {
			f.must(f.Heartbeat(f.t.Context(), hb))
		}
	}
}

// red counts the red elements of a page.
func (f *pods) red(path string) int {
	return len(
		regexp.MustCompile(
			`<(span|tr|li|section)[^>]* data-k="orphan"`,
		).FindAllString(
			get(f.t, f.site, path).Body.String(),
			-1,
		),
	)
}

func everyList() []string {
	var paths []string
	for _, page := range routes() {
		if page.label != "" {
			paths = append(paths, page.path)
		}
	}
	return paths
}

func TestFleet_ACrashAmong340WorkersIsNotHiddenByARollout(t *testing.T) {
	withPods(t, func(t *testing.T, f *pods) {
		sizes := map[string]int{"orders": 90, "billing": 60, "search": 70, "mail": 50, "pay": 50, "old": 20}
		for group, size := range sizes {
			for i := range size {
				var subs []string
				for k := range 2 + i%2 {
					subs = append(subs, fmt.Sprintf("%s.%d.%d", group, i, k))
				}
				f.start(group, fmt.Sprint(group, i), "1", subs...)
			}
		}
		for i := range 6 {
			delete(f.running, fmt.Sprint("billing", i))
		}
		f.live(80 * time.Second)
		for i := range 84 {
			f.leave(fmt.Sprint("orders", i), 5*time.Minute+time.Duration(i)*time.Second)
		}
		for _, path := range everyList() {
			f.shows(path, "billing is degraded. 15 subscriptions are without a worker: billing0 (version 1) "+
				"went stale 80 s ago, like 5 more workers, and no worker has taken over (for 1 min")
			assert.Contains(t, get(t, f.site, path).Body.String(), `href="/icon.svg?n=15"`, path)
		}
		f.shows("/", "(15) coordsvc", "334 Workers +6 stale 250 Healthy 84 Draining 6 Stale")
		assert.Regexp(t,
			`billing .* Degraded .* 135 of 150 54 \+6 stale 1 mail .* orders .* 15 of 225 90 84 draining 1 pay`,
			f.reads("/#fleet"))
		assert.Len(t, names(t, f.site, "/orphans?work=still"), 15)
		f.shows("/orphans?work=moving", "Orphans 50 of 210")
		f.shows("/actions/dismiss?all=1&work=still", "Dismiss 15 orphans ?")
		f.shows("/?group=orders", "orders is changing. 84 workers are draining", "1 more group needs attention")
	})
}

func TestFleet_AnOrderlyRolloutOfTwelvePodsIsNeverRed(t *testing.T) {
	withPods(t, func(t *testing.T, f *pods) {
		for i := range 12 {
			f.start("orders", fmt.Sprint("old", i), "2.0", fmt.Sprint("p", i))
		}
		f.live(time.Minute)
		assert.NotContains(t, f.reads("/"), "→")
		for i := range 12 {
			old, sub := fmt.Sprint("old", i), fmt.Sprint("p", i)
			f.leave(old, time.Minute)
			f.live(10 * time.Second)
			for _, path := range everyList() {
				assert.Zero(t, f.red(path), path)
			}
			if i == 9 { // the newer version is the one that began later, whatever its name
				f.shows("/#fleet", "2.0 → 1.9 9 of 12")
				f.shows("/groups/orders", "2.0 → 1.9 is going well 9 of 12 workers on this version · started 1 min ago · "+
					"under a minute left · longest gap 2.0 s · no new worker has crashed",
					"details 9 on 1.9 0 without a worker 1 handing over 2 on 2.0",
					"2.0 3 workers, 1 draining", "Draining 1 all drains old9 until 00:03:40 3 in flight p9")
				assert.NotRegexp(t, "unclaimed|Assign|start_within", f.reads("/groups/orders"))
			}
			f.leave(old, 0)
			f.live(pick(i == 3, 2*time.Second, time.Second))
			f.start("orders", fmt.Sprint("new", i), "1.9", sub)
		}
		f.live(12 * time.Second)
		f.shows("/groups/orders", "12 of 12 workers on this version; waiting for the version to last 50 s more")
		f.live(55 * time.Second)
		f.shows("/", "orders is fine.", "12 Workers", "12 workers that have ended")
		f.shows("/groups/orders", "2.0 → 1.9 is complete", "12 running")
		f.shows(f.link("/groups/orders", "Rollouts"), "Rollouts 1", "2.0 → 1.9 Complete")
		page := f.link("/groups/orders", "details")
		f.live(10 * time.Minute)
		assert.NotContains(t, f.reads("/"), "→")
		f.shows("/groups/orders", "12 subscriptions are running The workers run 1.9.")
		f.shows(page, "2.0 → 1.9 is complete", "12 on 1.9",
			"Longest gaps Subscription Did not run for p3 2.0 s p0 1.0 s")
		f.shows(
			"/subscriptions/p3?group=orders",
			"Running Runs on new3 Since 00:01:45",
			"Runs 2",
			"after a gap of 2.0 s",
		)
	})
}

func TestFleet_ARolloutThatDoesNotFinishNamesWhatItWaitsFor(t *testing.T) {
	withPods(t, func(t *testing.T, f *pods) {
		f.start("default", "a", "1", "s")
		f.start("default", "b", "1", "u")
		f.live(time.Second)
		f.start("default", "b", "2", "u") // a StatefulSet keeps its names
		f.live(150 * time.Second)
		f.shows("/groups/default#rollout", "1 → 2 is on hold", "last change 2 min ago", "1 on 2", "1 on 1")
		f.leave("a", 5*time.Second)
		f.live(6 * time.Second)
		f.shows("/", "default is changing. The rollout of 2 is going well", "1 worker is draining", "1 overdue")
		f.shows("/groups/default#rollout", "1 worker is past its deadline")
		assert.Zero(t, f.red("/"))
	})
}

func TestNeedsAttention_HasOneRowForADeclaredCrashLoop(t *testing.T) {
	withPods(t, func(t *testing.T, f *pods) {
		w := model.DefaultWorkload("default")
		w.Subscriptions = []string{"s"}
		f.must(f.Declare(t.Context(), w, coordinator.DeclareOptions{}))
		for n := range 4 {
			id := fmt.Sprint("bad", n)
			f.start("default", id, "1", "s")
			f.live(time.Second)
			f.must(f.HandleShutdown(t.Context(), model.Shutdown{
				Group: "default", InstanceID: id, Incarnation: "1", Intent: model.IntentHealthFailure, Finished: true,
			}))
			delete(f.running, id)
			f.live(20 * time.Second)
		}
		for _, page := range []string{"/", "/groups/default"} {
			assert.Regexp(t, "Needs attention.* 1 subscription In a crash loop", f.reads(page))
			assert.NotContains(t, f.reads(page), "no healthy worker offers this work")
		}
	})
}

func TestGroupPage_FollowsABadVersionUntilItIsRolledBack(t *testing.T) {
	withPods(t, func(t *testing.T, f *pods) {
		const page = "/groups/default"
		for _, id := range []string{"a", "b", "c", "d"} {
			f.start("default", id, "1", id+"-1", id+"-2")
		}
		f.live(time.Minute)
		f.leave("a", 0)
		for start := range 6 {
			f.start("default", fmt.Sprint("bad", start), "2", "a-1", "a-2")
			f.live(10 * time.Second)
			if start == 2 {
				f.shows(page, "1 → 2 is not stable yet")
				f.shows("/", "The rollout of default is not stable yet.")
			}
			delete(f.running, fmt.Sprint("bad", start))
		}
		f.start("default", "bad", "2", "a-1", "a-2")
		f.live(time.Second)
		assert.Regexp(t, "Needs attention .* 2 subscriptions In a crash loop .* 1 → 2 is failing 2 has crashed 4 times [^·]*· started [^·]*· no gap details "+
			"0 on 2 2 failing or stalled 0 without a worker 0 handing over 6 on 1", f.reads(page))
		f.leave("bad", 0)
		f.start("default", "a", "1", "a-1", "a-2")
		f.live(20 * time.Second)
		f.shows(page, "either rolled back or is waiting for a restart")
		f.live(2 * time.Minute)
		f.shows(page, "default Fine")
		f.shows(f.link(page, "Rollouts"), "1 → 2 2 no longer runs, and 1 has its work Rolled back")
		f.shows(f.link(page, "details"), "Crashes of the new version 6 Worker Last heard Had run for bad5")
	})
}

func TestOverview_PutsTroubleFirstThenRolloutsThenTheRest(t *testing.T) {
	withPods(t, func(t *testing.T, f *pods) {
		for i := range 30 {
			f.start(fmt.Sprint("group-", 10+i), fmt.Sprint("w", i), "1", "s")
		}
		delete(f.running, "w29")
		f.live(time.Minute)
		f.start("group-30", "next", "2")
		f.live(time.Second)
		groups := regexp.MustCompile(`group-\d+`).FindAllString(f.reads("/#fleet"), -1)
		assert.Equal(t, []string{"group-39", "group-30", "group-10"}, groups[:3])
		assert.Len(t, groups, 30)
	})
}

func TestFilter_SearchFindsWorkersByWhatOperatorsType(t *testing.T) {
	withPods(t, func(t *testing.T, f *pods) {
		f.start("default", "orders-7d9f-x2k9p", "2.14.3", "orders.events.v1-3")
		f.start("default", "orders-85c6-kf8ww", "2.15.0", "orders.events.v1-42")
		for _, typed := range []string{"KF8", "v1-42", "2.15", "version=2.15.0", " Version = 2.15.0 "} {
			assert.Equal(t, []string{"orders-85c6-kf8ww"}, names(t, f.site, "/peers?q="+url.QueryEscape(typed)), typed)
		}
		assert.Empty(t, names(t, f.site, "/peers?q=version%3D2.1"), "a bulk action must not reach another version")
		assert.Equal(t, []string{"orders-85c6-kf8ww"}, names(t, f.site, f.link("/peers/orders-85c6-kf8ww", "2.15.0")))
	})
}

func TestFormerPeer_IsToldFromItsEventsWithWhoForgotIt(t *testing.T) {
	withPods(t, func(t *testing.T, f *pods) {
		f.start("default", "a", "1", "s")
		f.live(time.Second)
		ann := auth.With(t.Context(), auth.Principal{Name: "ann"})
		require.NoError(t, f.RemovePeer(ann, model.PeerKey{Group: "default", InstanceID: "a"}))
		f.shows(
			"/peers/a",
			"a default Gone",
			"Joined 00:00:00 Forgotten 00:00:01 Subscriptions s",
			"a was forgotten. removed · by ann",
		)
		f.shows("/subscriptions/s", "Runs on none", "a joined.")
		assert.Equal(t, http.StatusNotFound, get(t, f.site, "/peers/b").Code)
		assert.Equal(
			t,
			http.StatusNotFound,
			get(t, f.site, "/subscriptions/default").Code,
			"a group is no subscription",
		)
	})
}

func TestSubscription_ShowsItsOwnerAndSuccessorAndCanBePaused(t *testing.T) {
	withPods(t, func(t *testing.T, f *pods) {
		for id, runs := range map[string][]string{"a": {"x/y"}, "b": nil} {
			f.running[id] = model.Heartbeat{
				InstanceID:    id,
				Incarnation:   "1",
				CanServe:      []string{"x/y"},
				Subscriptions: runs,
			}
			f.must(f.Heartbeat(t.Context(), f.running[id]))
		}
		f.live(4 * time.Second)
		hb := f.running["a"]
		hb.Follows = int64(f.View().Number)
		hb.Work = map[string]model.Work{"x/y": {BehindSeconds: 90, Position: 7, HasPosition: true}}
		f.running["a"] = hb
		f.live(6 * time.Second)
		const page, object = "/subscriptions/x%2Fy", "?subscription=default%2Fx%252Fy"
		f.shows(
			page,
			"Running Restart elsewhere Pause Move Runs on a Since 00:00:10",
			"Behind 1 min 30 s at position 7",
			"b would get it next",
		)
		assert.Equal(
			t,
			"Paused x/y",
			resultOf(t, f.site, do(t, f.site, "/actions/pause"+object, "reason", "new schema")),
		)
		f.shows(page, "Resume", "Paused new schema until 01:00:10", "An operator paused x/y.",
			"paused, but still running")
		assert.Equal(t, "Resumed x/y", resultOf(t, f.site, do(t, f.site, "/actions/resume"+object)))
		f.shows("/actions/resume"+object, "is not paused")

		set := func(value string) *httptest.ResponseRecorder {
			return do(t, f.site, "/actions/set-checkpoint"+object, "value", value)
		}
		assert.Contains(t, set("page 7").Body.String(), "is not JSON")
		assert.Equal(t, "Set the checkpoint of x/y", resultOf(t, f.site, set(` "<b>7" `)))
		f.shows(page, `Checkpoint "<b>7" Saved`, "By an operator", "Set Clear")
		time.Sleep(time.Second)
		cleared := do(t, f.site, "/actions/clear-checkpoint"+object)
		assert.Equal(t, "Cleared the checkpoint of x/y", resultOf(t, f.site, cleared))
		f.shows(page, "Checkpoint It has no value.", `Former values Before an operator's change "<b>7"`)
		do(t, f.site, f.link(page, "Bring back"))
		f.shows(page, `Checkpoint "<b>7" Saved`)

		for _, value := range []string{"1", "2", "3"} {
			time.Sleep(time.Second)
			set(value)
		}
		second := f.links(page, "Bring back")[1]
		f.shows(second, "Now 3 Before an operator's change 1")
		do(t, f.site, second)
		f.shows(page, "Checkpoint 1 Saved")
	})
}
