package web

import (
	"maps"
	"regexp"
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

// fail is like work, but each run fails for a reason, unless that is "".
func (c *crew) fail(d time.Duration, reason func(subscription string) string) {
	for range d / time.Second {
		for _, hb := range c.workers {
			reply, err := c.Heartbeat(c.t.Context(), *hb)
			require.NoError(c.t, err)
			if reply.List == nil {
				continue
			}
			hb.Follows, hb.Subscriptions, hb.Cannot = int64(reply.List.Revision), nil, map[string]string{}
			for _, g := range reply.List.Grants {
				if why := reason(g.Subscription); why != "" {
					hb.Cannot[g.Subscription] = why
				} else {
					hb.Subscriptions = append(hb.Subscriptions, g.Subscription)
				}
			}
		}
		time.Sleep(time.Second)
	}
}

func TestOverview_NamesThatFailForOneReasonAreOneRowAndNoOrphans(t *testing.T) {
	withCrew(t, func(t *testing.T, c *crew) {
		w := model.DefaultWorkload(model.DefaultGroup)
		w.Subscriptions, w.LogsURL = []string{"tenant-{1..100}"}, "https://logs.example/{subscription}?on={instance_id}"
		c.must(c.Declare(t.Context(), w, coordinator.DeclareOptions{}))
		c.join("a", "tenant-{1..100}")
		c.work(time.Minute)
		c.fail(5*time.Minute, func(name string) string {
			refused := pick(len(name) == len("tenant-10"), "connect "+name+": connection refused", "")
			return pick(name == "tenant-100", "no such table", refused)
		})
		c.shows("/", "default is degraded. 91 subscriptions are without a worker: connect tenant-",
			"90 subscriptions tenant-10, tenant-11, tenant-12 +87 Failing for 4 min connect tenant-10: connection refused",
			"tenant-100 Failing for 4 min no such table")
		assert.Regexp(t, `changing for 1 min .* degraded for 6 min`, c.reads("/#fleet"))
		assert.NotRegexp(t, "orphan|Claims|Load", c.reads("/"))
		assert.NotRegexp(t, `orphan|Orphans \d`, c.reads("/subscriptions/tenant-100")+c.reads("/peers/a"))
		c.shows("/alarms", "91 subscriptions are without a worker default Degraded")
		assert.Equal(t, "https://logs.example/tenant-10?on=a", c.link("/", "logs"))
		assert.Equal(t, "https://logs.example/tenant-100?on=a", c.link("/subscriptions/tenant-100", "logs"))
		c.shows(c.link("/", "Pause 90 subscriptions"), "Pause 90 subscriptions?", "tenant-10, tenant-11,")
	})
}

func TestShow_NoPageCallsAWorkerAPeer(t *testing.T) {
	for _, st := range stories {
		if !strings.HasPrefix(st.name, "audit") { // it has the API's names, like the types of events
			assert.NotRegexp(t, `\b[pP]eers?\b($|[^.]|\. )`, mainText(get(t, site1(t, st.stage()), st.path).Body.String()), st.name)
		}
	}
}

func TestNavigation_HasTheServicesTabsOrThoseOfAGroup(t *testing.T) {
	menu := func(s *stage, path string) string {
		nav := regexp.MustCompile(`<nav class="nav".*?</nav>`).FindString(get(t, site1(t, s), path).Body.String())
		return mainText("<main <" + nav)
	}
	const tabs = "Groups Workers Orphans Events Alarms Webhooks System"
	const inGroup = "Groups Alarms Webhooks System orders Subscriptions Workers Orphans Rollouts Events Audit"
	assert.Equal(t, inGroup, menu(calmGroup(2, 1)(), "/groups/orders"))
	assert.Equal(t, inGroup+" Claims", menu(rollout(), "/drains?group=orders"))
	assert.Equal(t, tabs+" All groups Subscriptions Elections", menu(elected(), "/"))
	assert.Equal(t, tabs+" All workers Drains", menu(rollout(), "/drains"))
	assert.Equal(t, tabs, menu(rollout(), "/system"))
}

func TestWorkerColours_DifferWhileThereAreEnough(t *testing.T) {
	var track query.Track
	for id := range strings.FieldsSeq("a b c d e f a") {
		track.Spans = append(track.Spans, query.Span{Kind: query.SpanRun, Run: runOn(id, "", "", "")})
	}
	colours := workerColours(&query.Timeline{Tracks: []query.Track{track, track}})
	assert.ElementsMatch(t, []int{1, 2, 3, 4, 5, 6}, slices.Collect(maps.Values(colours)))
}

func TestWorstProblems_LinksToTheGroupsThatItOmits(t *testing.T) {
	withCrew(t, func(t *testing.T, c *crew) {
		for group := range strings.FieldsSeq("a b c d e f g") {
			w := model.DefaultWorkload(group)
			w.Subscriptions = []string{"mail"}
			c.must(c.Declare(t.Context(), w, coordinator.DeclareOptions{}))
		}
		time.Sleep(10 * time.Minute)
		c.shows("/#verdict", "See also f, g")
		assert.Contains(t, get(t, c.site, "/").Body.String(), `See also <a href="/groups/f">`)
	})
}
