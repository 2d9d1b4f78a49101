//go:build browser

package browser

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOrphansAreAssignedAndDismissed(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		s.beat("gone", map[string]any{"subscriptions": []string{"orders.a", "orders.b", "orders.c"}})
		s.beat("busy", map[string]any{"load_factor": 0.9})
		s.beat("idle", map[string]any{"load_factor": 0.1})
		s.leave("gone")
		// Only a group that has used assignments is offered one.
		s.post("/v1/assignments", map[string]any{"target_instance_id": "busy", "subscriptions": []string{"other"}})
		b.open(s.url("/orphans?q=orders.a"))
		b.click(`#part-orphans a[href*="/actions/assign"]`)
		b.says(".suggestion", "Least loaded: idle, load 0.10")
		b.do(chromedp.SetValue(chromedp.CSS("#f-target"), "idle"), chromedp.Click(chromedp.CSS(`input[name="with"]`)))
		b.confirm("Assign orders.a to a worker?")
		b.says("#result", "idle is asked to take 3 subscriptions")
		var made struct {
			Items []struct {
				Target        string   `json:"target_instance_id"`
				Source        string   `json:"source_instance_id"`
				Subscriptions []string `json:"subscriptions"`
			} `json:"items"`
		}
		s.get("/v1/assignments", &made)
		require.Len(t, made.Items, 2)
		assert.Equal(t, "idle", made.Items[0].Target)
		assert.Equal(t, "gone", made.Items[0].Source)
		assert.ElementsMatch(t, []string{"orders.a", "orders.b", "orders.c"}, made.Items[0].Subscriptions)

		b.open(s.url("/"))
		b.says("#part-orphans", "3 unclaimed")
		b.open(s.url("/peers/gone"))
		b.click(`#part-orphans li a[href*="/actions/dismiss"]`)
		b.says("#h-confirm", "Dismiss orders.")
		b.do(chromedp.SendKeys(chromedp.CSS("#f-reason"), "retired"))
		b.confirm("Dismiss orders.")
		b.says("#result", "is dismissed")
		b.says("#part-orphans h2", "Orphans 2")

		b.open(s.url("/orphans"))
		b.click("#bulk-orphans-all")
		b.click(`.bulk button[formaction="/actions/dismiss"]`)
		b.confirm("Dismiss 2 orphans?")
		b.says("#result", "2 orphans dismissed")
		b.says("#part-orphans", "No open orphans")
	})
}

func TestAPlanIsMadeLookedAtAndApplied(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		s.beat("gone", map[string]any{"subscriptions": []string{"orders.a", "orders.b", "orders.c"}})
		s.beat("busy", map[string]any{"subscriptions": []string{"x", "y", "z"}})
		s.beat("idle", map[string]any{})
		s.leave("gone")
		b.open(s.url("/assignments"))
		b.click(`#part-plans a[href*="/actions/plan"]`)
		b.confirm("Plan takeovers for the open orphans?")
		b.says("#result", "Nothing is assigned yet")
		b.says("#part-plan .state", "Proposed")
		b.says("#part-choices tbody", "orders.a")
		b.says("#part-choices tbody", "it runs 0 subscriptions, the next, busy, runs 3")
		var made struct {
			Total int `json:"total"`
		}
		s.get("/v1/assignments", &made)
		require.Zero(t, made.Total)
		b.click(`#part-plan a[href*="/actions/apply-plan"]`)
		b.confirm("Assign 3 subscriptions to 1 worker?")
		b.says("#result", "The plan is applied")
		b.says("#part-plan .state", "Applied")
		s.get("/v1/assignments", &made)
		require.Equal(t, 1, made.Total)
		b.open(s.url("/assignments"))
		b.says("#part-plans tbody", "3 subscriptions to 1 worker")
	})
}

func TestStuckPeersAreFoundByTheirTile(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		s.keepAlive("hangs", map[string]any{"subscriptions": []string{"orders"}, "in_flight_count": 3, "progress": 7})
		s.keepAlive("works", map[string]any{"subscriptions": []string{"mail"}})
		require.Eventually(t, func() bool {
			var found struct {
				Total int `json:"total"`
			}
			s.get("/v1/peers?stuck=true", &found)
			return found.Total == 1
		}, patience, 50*time.Millisecond)
		b.open(s.url("/"))
		b.click("#tile-stuck")
		b.says("#part-peers tbody", "hangs")
		b.says("#part-peers .badge", "Stuck")
		b.says("#part-peers h2", "Workers 1")
		b.click("#part-peers tbody a")
		b.says("#part-peer", "Last progress")
	}, "--stuck-after", "1s")
}

func TestLeadershipIsHandedOver(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		type leader struct {
			Epoch int `json:"epoch"`
		}
		var before, after leader
		s.get("/v1/leader", &before)
		b.open(s.url("/system"))
		b.click(`#part-leader a[href*="/actions/hand-over"]`)
		b.says(".consequences", "takes leadership again at once")
		b.confirm("Hand leadership over from replica-a?")
		b.says("#result", "Leadership is handed over")
		require.Eventually(t, func() bool { s.get("/v1/leader", &after); return after.Epoch > before.Epoch }, patience,
			50*time.Millisecond)
	})
}

func TestAWebhookIsTestedRotatedSwitchedAndRetried(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		var calls, status atomic.Int64
		status.Store(http.StatusNoContent)
		receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			calls.Add(1)
			w.WriteHeader(int(status.Load()))
		}))
		t.Cleanup(receiver.Close)
		id, secret := s.register(receiver.URL)
		b.open(s.url("/webhooks/" + id))
		b.click(`#part-endpoint a[href*="/actions/test"]`)
		b.says("#h-confirm", "Send a test to "+receiver.URL)
		b.do(chromedp.DoubleClick(chromedp.CSS("form.asked button")))
		b.says("#result", "A test is on its way")
		require.Eventually(t, func() bool { return calls.Load() == 1 }, patience, 20*time.Millisecond)

		b.open(s.url("/webhooks/" + id))
		b.click(`#part-endpoint a[href*="/actions/rotate-secret"]`)
		b.confirm("Rotate the secret of " + receiver.URL)
		b.says("#secret", "whsec_")
		assert.EqualValues(t, 1, calls.Load(), "one test for two clicks")
		assert.NotContains(t, b.text(), secret)
		b.click(".confirm .actions a")
		b.says("#part-endpoint", "Old secret signs until")
		assert.NotContains(t, b.text(), "whsec_", "shown once")

		b.click(`#part-endpoint a[href*="/actions/disable"]`)
		b.confirm("Disable " + receiver.URL)
		b.says("#result", "The webhook is disabled")
		b.click(`#part-endpoint a[href*="/actions/enable"]`)
		b.confirm("Enable " + receiver.URL)
		b.says("#result", "The webhook is enabled")

		b.click(`#part-deliveries .who a`)
		b.says("#part-delivery", "webhook.test")
		before := calls.Load()
		b.click(`#part-delivery a[href*="/actions/retry"]`)
		b.confirm("Deliver webhook.test again?")
		b.says("#result", "The delivery is due now")
		require.Eventually(t, func() bool { return calls.Load() > before }, patience, 20*time.Millisecond)
	})
}

func TestAClearedFieldOfAWebhookIsSaved(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		id, _ := s.register("http://127.0.0.1:9/")
		groupsAfter := func(keys string) []string {
			b.open(s.url("/webhooks/" + id))
			b.click(`#part-endpoint a[href*="/actions/edit"]`)
			b.says("#h-confirm", "Edit")
			b.do(chromedp.Focus(chromedp.CSS(`form.asked input[name="groups"]`)), chromedp.KeyEvent(kb.End+keys))
			b.confirm("Edit")
			b.says("#result", "The webhook is saved")
			var saved struct{ Groups []string }
			s.get("/v1/webhooks/"+id, &saved)
			return saved.Groups
		}
		assert.Equal(t, []string{"g"}, groupsAfter("g"))
		assert.Empty(t, groupsAfter(kb.Backspace))
	})
}

func (s *coordsvc) register(address string) (id, secret string) {
	s.t.Helper()
	raw, err := json.Marshal(map[string]any{"url": address, "event_types": []string{"webhook.disabled"}})
	require.NoError(s.t, err)
	w, err := http.Post(s.url("/v1/webhooks"), "application/json", bytes.NewReader(raw)) //nolint:noctx // a test's own service
	require.NoError(s.t, err)
	defer w.Body.Close()
	var made struct{ ID, Secret string }
	require.NoError(s.t, json.NewDecoder(w.Body).Decode(&made))
	return made.ID, made.Secret
}
