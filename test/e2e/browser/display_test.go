//go:build browser

package browser

import (
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestHostileNamesStayText(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	names := []string{
		`<img src=x onerror="window.hit=1">`, `<script>window.hit=1</script>`, `"><svg onload=window.hit=1>`,
		`' onmouseover='window.hit=1`, `javascript:window.hit=1`, `../../static/app.css`, `..`, `a/b c?d#e`,
		strings.Repeat("W", 255), "\u202eevil",
	}
	for _, name := range names {
		s.beat(name, map[string]any{
			"group": `<b onclick=window.hit=1>`, "subscriptions": []string{name},
			"labels": map[string]string{"version": name, name: name}, "incarnation": name,
		})
	}
	s.beat(names[0], map[string]any{"group": `<b onclick=window.hit=1>`, "subscriptions": []string{names[0]}})
	b.open(s.url("/"))
	b.until(`document.getElementById("conn").textContent === "Live"`)
	// Follow each peer's link, on the smallest screen.
	b.size(320, 700)
	assert.LessOrEqual(t, eval[int](b, `document.documentElement.scrollWidth`), 320, "sideways")
	links := map[string]string{}
	for _, name := range names {
		b.until(row(name))
		links[name] = eval[string](b, row(name)+`.querySelector("a").href`)
	}
	for name, link := range links {
		b.open(link)
		b.until(`[...document.querySelectorAll("bdi")].some(e => e.textContent === ` + quoted(name) + `)`)
		assert.LessOrEqual(t, eval[int](b, `document.documentElement.scrollWidth`), 320, "sideways at %s", name)
	}
	assert.True(t, eval[bool](b,
		`window.hit === undefined && document.querySelectorAll("#page img, #page script").length === 0`))
}

func TestAPhoneNeedsNoScrollingSideways(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.beat("orders-projection-worker-7d9f4c6b8-x2kqp", map[string]any{
		"subscriptions":   []string{"orders.projection.customers", "orders.projection.invoices", "orders.search"},
		"in_flight_count": 100000, "load_factor": 0.93,
		"labels": map[string]string{"version": "2026.3.14-rc.1+build.4711"},
	})
	s.post("/v1/shutdowns", map[string]any{
		"instance_id": "orders-projection-worker-7d9f4c6b8-x2kqp", "intent": "health_failure",
		"drain_timeout_seconds": 3600, "in_flight_count": 100000,
	})
	for _, path := range []string{"/", "/peers/orders-projection-worker-7d9f4c6b8-x2kqp", "/?q=nobody"} {
		b.open(s.url(path))
		b.until(`document.getElementById("conn").textContent === "Live"`)
		for _, width := range []int64{320, 360, 520, 700, 861, 1024, 1161} {
			b.size(width, 800)
			assert.LessOrEqual(t, eval[int64](b, `document.documentElement.scrollWidth`), width, "%s at %d", path,
				width)
		}
	}
	b.size(320, 800)
	b.open(s.url("/"))
	small := eval[[]string](b, `[...document.querySelectorAll("a, button, select, input:not([type=hidden])")]
		.filter(e => e.offsetParent && !e.closest("p, .vh") && !e.classList.contains("skip"))
		.filter(e => { const r = e.getBoundingClientRect(); return r.height < 24 || r.width < 24; })
		.map(e => e.outerHTML.slice(0, 80) + " " + JSON.stringify(e.getBoundingClientRect()))`)
	assert.Empty(t, small, "targets below 24 px")
}

func TestThemesAndTimeZonesAreKept(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	_, err := chromedp.Call(b.ctx, emulation.SetTimezoneOverride,
		emulation.SetTimezoneOverrideParams{TimezoneID: "Asia/Kolkata"})
	require.NoError(t, err)
	s.beat("worker-1", nil)
	b.open(s.url("/"))
	ground := func() string { return eval[string](b, `getComputedStyle(document.body).backgroundColor`) }
	light := ground()
	b.do(chromedp.Click(chromedp.CSS(`.seg[aria-label="Theme"] a:nth-child(3)`)))
	b.until(`document.documentElement.dataset.theme === "dark" && location.search === ""`)
	dark := ground()
	assert.NotEqual(t, light, dark)
	b.open(s.url("/peers/worker-1"))
	assert.Equal(t, dark, ground(), "the choice was forgotten")

	b.open(s.url("/"))
	b.until(`document.querySelector("#part-events time")`)
	utc := eval[string](b, `document.querySelector("#part-events li:last-child time").textContent`)
	b.do(chromedp.Click(chromedp.CSS(`.seg[aria-label^="Time zone"] a:nth-child(2)`)))
	b.until(`location.search === "?time=local"`)
	local := eval[string](b, `document.querySelector("#part-events li:last-child time").textContent`)
	assert.NotEqual(t, utc, local)
	b.until(`document.getElementById("conn").textContent === "Live"`)
}

func TestItWorksWithoutScript(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	_, err := chromedp.Call(b.ctx, emulation.SetScriptExecutionDisabled,
		emulation.SetScriptExecutionDisabledParams{Value: true})
	require.NoError(t, err)
	s.beat("alpha", nil)
	s.beat("beta", map[string]any{"group": "billing"})
	b.open(s.url("/"))
	page := b.text()
	assert.Contains(t, page, "alpha")
	assert.Contains(t, page, "beta")
	assert.Contains(t, page, "Healthy")
	assert.Contains(t, page, "under a minute")
	assert.NotContains(t, page, "Connecting", "a promise that only a script could keep")

	b.do(chromedp.SendKeys(chromedp.CSS(`#q`), "alp"), chromedp.Click(chromedp.CSS(`.filter button.go`)),
		chromedp.WaitReady(chromedp.CSS(`a.clear`)))
	rows := b.textOf("#part-peers tbody")
	assert.Contains(t, rows, "alpha")
	assert.NotContains(t, rows, "beta")
	b.do(chromedp.Click(chromedp.CSS(`#part-peers .who a`)), chromedp.WaitReady(chromedp.CSS(`#part-peer`)))
	assert.Contains(t, b.text(), "Last heartbeat")
	b.do(chromedp.Click(chromedp.CSS(`.seg[aria-label="Theme"] a:nth-child(3)`)),
		chromedp.WaitReady(chromedp.CSS(`html[data-theme="dark"] #part-peer`)))

	// The other pages are complete, and their forms work.
	s.post("/v1/shutdowns", map[string]any{"instance_id": "alpha", "intent": "graceful", "drain_timeout_seconds": 0})
	for path, says := range map[string]string{
		"/peers?by=version": "without version", "/subscriptions": "Subscriptions", "/drains": "may still be working",
		"/orphans": "No open orphans", "/assignments": "No assignment waits",
		"/elections": "No election has a leader", "/events": "peer.terminated", "/webhooks": "webhook add",
		"/alarms": "Nothing is silenced",
		"/system": "heartbeat-timeout",
	} {
		b.open(s.url(path))
		assert.Contains(t, b.text(), says, path)
	}
	b.open(s.url("/events"))
	b.do(chromedp.SendKeys(chromedp.CSS(`#type`), "peer.term"), chromedp.Click(chromedp.CSS(`.filter .go`)),
		chromedp.WaitReady(chromedp.CSS(`a.clear`)))
	assert.NotContains(t, b.listed(), "peer.joined")
	b.do(chromedp.SendKeys(chromedp.CSS(`#group`), "billing"), chromedp.Click(chromedp.CSS(`.groups .go`)),
		chromedp.WaitReady(chromedp.CSS(`#group option[value="billing"][selected]`)))

	// It reloads itself: a peer that comes later appears.
	b.open(s.url("/"))
	s.beat("gamma", nil)
	require.Eventually(t, func() bool { return strings.Contains(b.text(), "gamma") }, patience, 500*time.Millisecond)
}

// textOf reads an element without the page's script. It reads again if the browser replaces the document meanwhile.
func (b *tab) textOf(selector string) (text string) {
	b.t.Helper()
	require.EventuallyWithT(b.t, func(t *assert.CollectT) {
		var err error
		text, err = chromedp.Run(b.ctx, chromedp.Text(chromedp.CSS(selector)))
		require.NoError(t, err)
	}, patience, 30*time.Millisecond)
	return text
}

// text is what the page says.
func (b *tab) text() string {
	b.t.Helper()
	return b.textOf("body")
}

// listed is what the list of events says.
func (b *tab) listed() string {
	b.t.Helper()
	return b.textOf("#part-events")
}
