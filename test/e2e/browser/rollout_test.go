//go:build browser

package browser

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheOverviewStaysInPlaceOnALaptopDuringARollout(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	pod := func(version string, i int) string { return fmt.Sprintf("payments-projector-%s-x2k9%d", version, i) }
	start := func(version string, i int) {
		s.beat(pod(version, i), map[string]any{
			"subscriptions": []string{fmt.Sprint("ledger-", i)}, "labels": map[string]string{"version": version},
		})
	}
	const old, next, pods = "7d9f4c6b58", "85c6dd4b97", 6
	for i := range pods {
		start(old, i)
		s.beat("steady", map[string]any{"group": fmt.Sprint("another-", i%3)})
	}
	b.size(1366, 768)
	b.open(s.url("/"))
	const places = `[...document.querySelectorAll(".panel, #part-fleet tr, #part-peers thead th")]
		.map(e => [e.id, e.getBoundingClientRect().x, e.getBoundingClientRect().y].join())`
	atRest := eval[[]string](b, places)

	for i := range pods {
		s.post("/v1/shutdowns", map[string]any{
			"instance_id": pod(old, i), "intent": "graceful", "drain_timeout_seconds": 600,
		})
	}
	start(next, 0)
	b.says("#part-fleet", "1 of 7 workers")
	assert.Equal(t, atRest, eval[[]string](b, places))
	for _, shown := range []string{
		"#tile-draining", "#part-deadlines li:last-child time", "#part-orphans li", "#part-peers .badge",
	} {
		bottom := eval[float64](b, `document.querySelector(`+quoted(shown)+`).getBoundingClientRect().bottom`)
		assert.Less(t, bottom, 768.0, shown)
	}

	b.open(s.url("/groups/default"))
	assert.Equal(t, "part-rollout", eval[string](b, `document.querySelector(".panel").id`))
	assert.Less(t, eval[int](b, `document.querySelector(".seat").offsetHeight`), 30, "one line")
}

func TestAPageWithoutItsServiceIsOutOfDateAndNotGreen(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.outage = true
	s.beat("steady", nil)
	b.open(s.url("/"))
	const outOfDate = `[document.title.startsWith("Out of date"),
		getComputedStyle(document.getElementById("headline"), "::before").content.includes("Out of date"),
		getComputedStyle(document.querySelector(".overview")).filter === "grayscale(1)"]`
	s.stop()
	b.until(outOfDate + `.every(is => is)`)
	s.start()
	b.until(outOfDate + `.every(is => !is)`)
}

func TestAnAdminAddsAndTestsAWebhook(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		verifiers := make(chan *standardwebhooks.Webhook, 1)
		receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			body, err := io.ReadAll(r.Body)
			assert.NoError(t, err)
			assert.NoError(t, (<-verifiers).Verify(body, r.Header))
		}))
		defer receiver.Close()
		b.open(s.url("/webhooks"))
		b.click(`a[href*="/actions/add-webhook"]`)
		b.do(chromedp.SetValue(chromedp.CSS("#f-url"), receiver.URL+" "))
		b.confirm("Add a webhook")
		b.says("#secret", "whsec_")
		verifier, err := standardwebhooks.NewWebhook(eval[string](b, `document.getElementById("secret").textContent`))
		require.NoError(t, err)
		verifiers <- verifier
		b.click(`a[href*="/actions/test"]`)
		b.confirm("Send a test to")
		b.says("#part-deliveries tbody", "webhook.test")
		assert.Eventually(t, func() bool { return len(verifiers) == 0 }, patience, 10*time.Millisecond)
	})
}
