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

func TestAlarmState_AFailureThatReplacesAnotherIsNews(t *testing.T) {
	t.Parallel()
	for _, format := range []state.Format{state.FormatSlack, state.FormatPagerDuty} {
		withChannel(t, format, func(t *testing.T, c *channel) {
			c.declare("g", "aachen", "bergen", "cadiz", "dover")
			c.after(10 * time.Second)
			c.declare("g", "aachen", "bergen", "cadiz", "evora")
			require.Len(t, c.after(2*time.Minute), 2, format)
			assert.Regexp(t, `New: evora\.\s.*\sSubscriptions: evora, aachen, bergen and 1 more\.`, c.texts[1], format)
		})
	}
}

func TestCatchUpWebhooks_AChatGetsWhatItHasMissed(t *testing.T) {
	t.Parallel()
	const down = "g is down: 1 subscription is without a worker."
	ended := func(at, lasted int) string {
		return fmt.Sprintf("%ds Ended in g after %d s: 1 subscription was dismissed or removed.", at, lasted)
	}
	for name, tt := range map[string]struct {
		// before and during are the numbers of alarms before the chat is disabled, and meanwhile.
		before, during int
		change         Patch
		want           []string
	}{
		"an alarm": {0, 1, Patch{}, []string{"20s " + down, ended(30, 20)}},
		"an end":   {1, 0, Patch{}, []string{"1s " + down, ended(20, 10)}},
		"nothing":  {1, 1, Patch{}, []string{"1s " + down, ended(30, 30)}},
		"a new receiver": {
			1, 1, Patch{URL: new("http://127.0.0.1:9/new")}, []string{"1s " + down, "20s " + down, ended(30, 30)},
		},
	} {
		withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
			c.alarms("g", tt.before)
			c.after(10 * time.Second)
			_, err := c.w.Patch(t.Context(), c.hook.ID, Patch{Enabled: new(false)})
			require.NoError(t, err)
			c.alarms("g", tt.during)
			c.after(10 * time.Second)
			tt.change.Enabled = new(true)
			_, err = c.w.Patch(t.Context(), c.hook.ID, tt.change)
			require.NoError(t, err)
			c.after(10 * time.Second)
			c.alarms("g", 0)
			assert.Equal(t, tt.want, c.after(2*time.Minute), name)
		})
	}
}

func TestCatchUpWebhooks_ANewChatGetsNoEndWithoutItsBeginning(t *testing.T) {
	t.Parallel()
	for status, want := range map[int]int{http.StatusOK: 2, http.StatusInternalServerError: 0} {
		withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
			require.NoError(t, c.w.Delete(t.Context(), c.hook.ID))
			c.alarms("g", 1)
			c.after(10 * time.Second)
			c.answer(status, 0)
			c.create(Registration{URL: "http://127.0.0.1:9/", Format: "slack"})
			c.after(10 * time.Second)
			c.answer(http.StatusOK, 0)
			c.alarms("g", 0)
			assert.Len(t, c.after(2*time.Minute), want)
		})
	}
}

func TestFillTemplate_KeyPairsAnAlarmsMessages(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		require.NoError(t, c.w.Delete(t.Context(), c.hook.ID))
		hook := c.create(Registration{URL: "http://127.0.0.1:9/", Template: `{"text": "{{status}} {{key}}"}`})
		keyOf := func(text, status string) string {
			require.Regexp(t, "^"+status+" coordsvc/", text)
			return text[len(status):]
		}
		for _, step := range []func(){
			func() { c.alarms("g", 1) }, func() { c.alarms("h", 1) }, func() { c.alarms("g", 0) },
			func() { _, _ = c.w.Test(t.Context(), hook.ID) },
		} {
			step()
			c.after(10 * time.Second)
		}
		require.Len(t, c.texts, 5)
		assert.Equal(t, keyOf(c.texts[0], "firing"), keyOf(c.texts[2], "resolved"))
		assert.NotEqual(t, c.texts[0], c.texts[1])
		assert.Equal(t, keyOf(c.texts[3], "firing"), keyOf(c.texts[4], "resolved"), "a test closes its own incident")
	})
}

func TestCatchUpWebhooks_ANewReceiverGetsTheOpenAlarmAfterAFailedAttempt(t *testing.T) {
	t.Parallel()
	withChannel(t, state.FormatSlack, func(t *testing.T, c *channel) {
		c.alarms("g", 1)
		c.after(10 * time.Second)
		c.answer(http.StatusInternalServerError, 0)
		_, err := c.w.Patch(t.Context(), c.hook.ID, Patch{URL: new("http://127.0.0.1:9/new")})
		require.NoError(t, err)
		c.after(time.Second)
		c.answer(http.StatusOK, 0)
		assert.Len(t, c.after(2*time.Hour), 2, "one message for each receiver")
	})
}
