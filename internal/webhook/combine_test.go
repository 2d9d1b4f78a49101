package webhook

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/state"
)

func TestCombine_WaitingAlarmsAndTheirEndsShareOneMessage(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		c.answer(http.StatusOK, 3*time.Second)
		setAll := func(n int) {
			c.alarms("first", n)
			c.after(2 * time.Second)
			for i := range 7 {
				c.alarms(fmt.Sprint("g", i), n)
			}
			c.after(time.Minute)
		}
		setAll(1)
		setAll(0)
		require.Len(t, c.texts, 4)
		assert.Regexp(t, `^7 groups need attention.\ng0 is down: 1 subscription is without a worker: .*\n(.*\n){4}`+
			`Also down: g5, g6.\n.*/alarms$`, c.texts[1])
		assert.Regexp(t, `^Resolved in 7 groups.\ng0 is fine`, c.texts[3])
		assert.Equal(t, Counts{Delivered: 16}, c.webhook(c.hook.ID).Counts)
	})
}

func TestRoomForGroups_IsZeroIfTheReceiverTracksEachGroup(t *testing.T) {
	t.Parallel()
	for template, combines := range map[string]bool{"{{text}}": true, "{{ key }}": false, "{{group}}": false} {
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
		c.serves("partly", "p-1")
		c.alarms("partly", 2)
		c.after(time.Second / 2)
		c.alarms("wholly", 1)
		lines := c.after(10 * time.Second)
		require.Len(t, lines, 3)
		assert.Contains(t, lines[1], "wholly is down")
		assert.Contains(t, lines[2], "partly is degraded")
	})
}

func TestNextMessage_ANewAlarmGoesBeforeAnEarlierEnd(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatTeams, func(t *testing.T, c *channel) {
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
