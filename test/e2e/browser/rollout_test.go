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

// deployment has 40 pods with three subscriptions each, in the group default.
type deployment struct{ *coordsvc }

const oldPods, newPods = "7d9f4c6b58", "85c6dd4b97"

func podName(version string, i int) string {
	return fmt.Sprintf("order-events-consumer-%s-x2k%02d", version, i)
}

func (d deployment) start(version string, i int) {
	d.beat(podName(version, i), map[string]any{
		"subscriptions": []string{
			fmt.Sprint("ledger-", 3*i), fmt.Sprint("ledger-", 3*i+1), fmt.Sprint("ledger-", 3*i+2),
		},
		"labels": map[string]string{"version": version},
	})
}

// rollOut replaces ten pods, lets ten drain, and leaves the work of three without a worker.
func (d deployment) rollOut() {
	for i := range 23 {
		if i >= 10 && i < 20 {
			d.post("/v1/shutdowns", map[string]any{
				"instance_id": podName(oldPods, i), "intent": "graceful", "drain_timeout_seconds": 600,
			})
			continue
		}
		d.leave(podName(oldPods, i))
		if i < 10 {
			d.start(newPods, i)
		}
	}
}

func startDeployment(t *testing.T) deployment {
	t.Helper()
	d := deployment{startService(t)}
	d.send(http.MethodPut, "/v1/workloads/default",
		map[string]any{"subscriptions": []string{}, "alert_after_seconds": 3600})
	for i := range 40 {
		d.start(oldPods, i)
	}
	return d
}

// showsWithoutScrolling also fails for an element that its panel cuts off.
func (b *tab) showsWithoutScrolling(selectors ...string) {
	b.t.Helper()
	for _, selector := range selectors {
		bottoms := eval[[]float64](b, `(e => [e, e.closest(".panel") ?? e])(document.querySelector(`+quoted(selector)+
			`)).map(e => e.getBoundingClientRect().bottom)`)
		assert.LessOrEqual(b.t, bottoms[0], min(bottoms[1], 768), selector)
	}
}

func TestTheOverviewOf30GroupsStaysInPlaceOnALaptopDuringARollout(t *testing.T) {
	t.Parallel()
	s, b := startDeployment(t), openTab(t)
	for i := range 29 {
		s.beat("steady", map[string]any{"group": fmt.Sprint("another-", i)})
	}
	s.beat("first", map[string]any{"labels": map[string]string{"version": newPods}})
	b.size(1366, 768)
	b.open(s.url("/"))
	b.says("#part-fleet tbody tr", "0 of 120")
	const places = `[...document.querySelectorAll(".panel, #part-fleet tr")]
		.map(e => [e.id, e.getBoundingClientRect().x, e.getBoundingClientRect().y].join())`
	atTheStart := eval[[]string](b, places)

	s.rollOut()
	b.says("#part-orphans h2", "Without a worker 9 30 handing over")
	assert.Equal(t, atTheStart, eval[[]string](b, places))
	b.showsWithoutScrolling("#tile-draining", "#part-deadlines li:nth-child(10)", "#part-orphans li:nth-child(3)",
		"#part-fleet tbody tr:nth-child(15)")
}

func TestAGroupsPageShowsARolloutOf40PodsOnALaptop(t *testing.T) {
	t.Parallel()
	s, b := startDeployment(t), openTab(t)
	b.size(1366, 768)
	b.open(s.url("/groups/default"))
	s.rollOut()
	b.says("#part-rollout", "9 without a worker")
	b.says("#part-rollout", "goes on, but 9 subscriptions are without a worker")
	b.showsWithoutScrolling("#part-chart", "#part-workers", "#part-leaving li:nth-child(10)",
		"#part-orphans li:nth-child(3)")
	assert.True(t, eval[bool](b, `[...document.querySelectorAll("#part-leaving .who a")]
		.every(a => a.scrollWidth <= a.clientWidth)`), "no name is cut")
	b.until(`/^(9|10)m$/.test(document.querySelector(".worker.is-draining time").textContent)`)

	const tip = `document.querySelector(".worker.is-new .tip").offsetWidth`
	assert.Equal(t, 1, eval[int](b, tip))
	eval[bool](b, `(document.querySelector(".worker.is-new").focus({focusVisible: true}), true)`)
	assert.Greater(t, eval[int](b, tip), 200, "the keyboard's focus shows the name")
	b.do(chromedp.KeyEvent("\r"))
	b.says("#h-peer", podName(newPods, 0))

	b.open(s.url("/groups/default"))
	b.do(chromedp.SendKeys(chromedp.CSS("#q"), "version="+newPods+"\r"))
	b.says("#part-peers h2", "Workers 10")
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
		b.says("#h-confirm", "Add a webhook")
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
