package webhook

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestCombine_WaitingAlarmsAndTheirEndsShareOneMessage(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		c.answer(http.StatusOK, 3*time.Second)
		setAll := func(n int) {
			c.alarms("first", n)
			c.after(2 * time.Second)
			c.alarmsInMany(7, n)
			c.after(time.Minute)
		}
		setAll(1)
		setAll(0)
		require.Len(t, c.texts, 4)
		assert.Regexp(t, `^7 groups need attention.\ng0 is down: 1 subscription is without a worker: .*\n(.*\n){4}`+
			`Also down: g5, g6.\n.*/alarms$`, c.texts[1])
		assert.Regexp(t, `^Ended in 7 groups, but not all of their work runs.\ng0 is fine.* lasted 1?\d\d s`, c.texts[3])
		assert.Equal(t, Counts{Delivered: 16}, c.webhook(c.hook.ID).Counts)
	})
}

func TestCombine_ResolvedIsNoHeadlineForAGroupThatIsStillDown(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		c.timeout = time.Hour // the stalled worker sends only one heartbeat
		c.restart()
		c.answer(http.StatusOK, 3*time.Second)
		c.alarms("first", 1)
		c.alarmsInMany(3, 1)
		c.after(15 * time.Minute)
		c.stall("g0", 0, 1)
		c.after(5 * time.Minute)
		c.texts = nil
		c.alarms("first", 0)
		c.after(2 * time.Second)
		c.alarms("g0", 0)
		c.serves("g1", "p-1")
		c.serves("g2", "p-1")
		c.after(time.Minute)
		all := strings.Join(c.texts, "\n")
		assert.Contains(t, all, "Resolved in 2 groups.\ng1 is fine")
		assert.Regexp(t, `Ended in g0 .*\nThe group is down: 1 subscription is stalled`, all)
	})
}

func TestRoomForGroups_IsZeroIfTheReceiverTracksEachGroup(t *testing.T) {
	t.Parallel()
	for template, combines := range map[string]bool{
		"{{title}} {{text}} {{link}}": true, "{{text}} {{ key }}": false, "{{text}} {{group}}": false,
		"{{text}} {{worker}}": false, "{{status}}: {{subscriptions}}": false, "{{title}}": false,
	} {
		w := &state.Webhook{Format: state.FormatTemplate, Template: `{"a": "` + template + `"}`}
		assert.Equal(t, combines, roomForGroups(w) > 0, template)
	}
}

func TestNextMessage_APagerGetsEachGroupAndThoseThatAreDownFirst(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatPagerDuty, func(t *testing.T, c *channel) {
		c.answer(http.StatusOK, 3*time.Second)
		c.alarms("first", 1)
		c.after(time.Second)
		c.serves("partly", "p-1", "p-2")
		c.alarms("partly", 2)
		c.serves("partly", "p-1")
		c.after(time.Second / 2)
		c.alarms("wholly", 1)
		lines := c.after(10 * time.Second)
		require.Len(t, lines, 3)
		assert.Contains(t, lines[1], "wholly is down")
		assert.Contains(t, lines[2], "partly is degraded")
	})
}

func TestNotBefore_ResolvedWaitsForWorkThatHadStoppedBeforeIt(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		beat := func(id string) {
			_, err := c.c.Heartbeat(t.Context(),
				model.Heartbeat{Group: "g", InstanceID: id, Subscriptions: []string{id}})
			require.NoError(t, err)
		}
		c.after(time.Minute)
		beat("a")
		c.after(4 * time.Second)
		beat("b")
		require.Len(t, c.after(43*time.Second), 1)
		beat("a")
		assert.Len(t, c.after(10*time.Second), 1)
		beat("a")
		beat("b")
		assert.Contains(t, strings.Join(c.after(5*time.Second), ""), "Resolved")
	})
}

func TestNextMessage_ANewAlarmGoesBeforeAnEarlierEnd(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatTeams, func(t *testing.T, c *channel) {
		c.serves("partly", "p-1", "p-2")
		c.serves("partly", "p-1")
		c.alarms("first", 1)
		c.after(2 * time.Second)
		c.alarms("first", 0)
		c.after(time.Second)
		c.alarms("partly", 2)
		lines := c.after(11 * time.Second)
		require.Len(t, lines, 2)
		assert.Contains(t, lines[1], "partly is degraded")
	})
}

func TestCombine_WhatAChatHasMissedSharesOneMessage(t *testing.T) {
	t.Parallel()
	const long = time.Hour / 2 // the webhook then counts as broken
	together := []string{"20 groups need attention."}
	for name, tc := range map[string]struct {
		status int
		outage time.Duration
		// With newURL, a person repairs the webhook. With ends, the groups recover during the outage.
		newURL, ends bool
		want         []string
	}{
		"a brief outage": {status: http.StatusBadGateway, outage: 30 * time.Second, want: together},
		"a long outage":  {status: http.StatusBadGateway, outage: long, want: together},
		"a revoked URL":  {status: http.StatusNotFound, outage: long, newURL: true, want: together},
		"a rejection that ends by itself": {
			status: http.StatusForbidden, outage: long, want: []string{" is down: ", "19 groups need attention."},
		},
		"the alarms have ended meanwhile": {
			status: http.StatusBadGateway, outage: long, ends: true, want: []string{"it missed 20 of these alarms."},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			withChannel(t, state.FormatTeams, func(t *testing.T, c *channel) {
				c.useDefaultRetries()
				c.answer(tc.status, 0)
				c.alarmsInMany(20, 1)
				c.after(tc.outage)
				if tc.ends {
					c.alarmsInMany(20, 0)
				}
				c.answer(http.StatusOK, 0)
				if tc.newURL {
					_, err := c.w.Patch(t.Context(), c.hook.ID, Patch{URL: new("http://127.0.0.1:9/new")})
					require.NoError(t, err)
				}
				c.after(probeEvery + 2*pauseAfter(state.FormatTeams, http.StatusOK))
				require.Len(t, c.texts, len(tc.want))
				for i, want := range tc.want {
					assert.Contains(t, c.texts[i], want)
				}
				assert.Zero(t, c.webhook(c.hook.ID).Counts.Pending)
			})
		})
	}
}

func TestCombine_AReceiverThatRejectsLongMessagesGetsEachGroup(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		c.useDefaultRetries()
		c.rejects = "groups need attention"
		c.alarmsInMany(20, 1)
		assert.Len(t, c.after(3*time.Minute), 20)
		assert.Equal(t, Counts{Delivered: 20}, c.webhook(c.hook.ID).Counts)
	})
}

func (c *channel) useDefaultRetries() {
	c.opts.RetrySchedule = DefaultRetrySchedule()
	c.restart()
}

// alarmsInMany calls alarms for so many groups.
func (c *channel) alarmsInMany(groups, n int) {
	for i := range groups {
		c.alarms(fmt.Sprint("g", i), n)
	}
}
