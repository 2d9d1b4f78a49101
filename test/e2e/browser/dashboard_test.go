//go:build browser

package browser

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/timed"
)

// The page stays the same document all along: nothing here reloads it.
func TestEveryStatusShowsWithoutReloading(t *testing.T) {
	t.Parallel()
	s, b := startService(t, hasty), openTab(t)
	b.open(s.url("/"))
	b.until(`document.getElementById("curl")`)
	eval[bool](b, `window.sameDocument = true`)

	stop := s.keepAlive("worker-1", map[string]any{
		"subscriptions": []string{"orders"}, "in_flight_count": 3, "labels": map[string]string{"version": "1.4.2"},
	})
	b.until(status("worker-1") + ` === "Healthy"`)
	assert.Equal(t, "1.4.2", eval[string](b, row("worker-1")+`.querySelector(".ver").textContent`))

	s.post("/v1/shutdowns", map[string]any{
		"instance_id": "worker-1", "intent": "maintenance", "drain_timeout_seconds": 600, "in_flight_count": 3,
	})
	b.until(status("worker-1") + ` === "Draining"`)
	s.delete("/v1/peers/worker-1/shutdown")
	b.until(status("worker-1") + ` === "Healthy"`)

	stop()
	b.until(status("worker-1") + ` === "Stale"`)
	b.until(`document.getElementById("tile-stale")?.querySelector(".count").textContent === "1"`)
	stop = s.keepAlive("worker-1", nil)
	b.until(status("worker-1") + ` === "Healthy"`)
	stop()
	s.post("/v1/shutdowns", map[string]any{"instance_id": "worker-1", "intent": "graceful", "drain_timeout_seconds": 0})
	b.until(status("worker-1") + ` === "Stopped"`)
	assert.True(t, eval[bool](b, `window.sameDocument === true`), "the page was loaded anew")
}

// A restart is held against nobody: a peer has its whole timeout again to be heard, and is stale only then.
func TestAPeerThatIsSilentAfterARestartIsStaleAfterItsTimeout(t *testing.T) {
	t.Parallel()
	s, b := startService(t, hasty), openTab(t)
	b.outage = true
	stop := s.keepAlive("restored", nil)
	b.open(s.url("/"))
	b.until(status("restored") + ` === "Healthy"`)
	stop()
	s.stop()
	s.start()
	b.until(status("restored") + ` === "Stale"`)
	s.keepAlive("restored", nil)
	b.until(status("restored") + ` === "Healthy"`)
}

func TestTheGroupSwitchKnowsNewGroupsAndOpensTheirPages(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.beat("steady", nil)
	b.open(s.url("/peers?status=healthy"))
	b.until(status("steady") + ` === "Healthy"`)
	s.beat("invoices", map[string]any{"group": "billing"})
	b.until(`[...document.getElementById("group").options].some(o => o.value === "billing")`)
	b.choose("group", "billing")
	b.until(row("invoices") + ` && !` + row("steady"))
	assert.Equal(t, "?status=healthy&group=billing", eval[string](b, `location.search`), "the filter stays")
	b.follow("Events")
	b.until(`location.pathname + location.search === "/events?group=billing"`)
}

func TestACountdownTicksToZeroAndThenCountsWhatItIsOver(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.keepAlive("worker-1", map[string]any{"subscriptions": []string{"orders"}, "in_flight_count": 5})
	s.post("/v1/shutdowns", map[string]any{
		"instance_id": "worker-1", "intent": "preemption", "drain_timeout_seconds": 3, "in_flight_count": 5,
	})
	b.open(s.url("/"))
	// Every text that the countdown ever shows, in order.
	eval[bool](b, `(() => {
		window.shown = [];
		const look = () => {
			const el = document.querySelector("#part-peers :is([data-deadline], [data-overdue])");
			const text = el ? el.textContent : "";
			if (text && window.shown.at(-1) !== text) window.shown.push(text);
			requestAnimationFrame(look);
		};
		look();
		return true;
	})()`)
	b.until(`window.shown.some(t => /^[2-9] s over$/.test(t))`)
	last, over := 1<<30, -1
	for _, text := range eval[[]string](b, `window.shown`) {
		if n, found := strings.CutSuffix(text, " over"); found {
			seconds, err := strconv.Atoi(strings.TrimSuffix(n, " s"))
			require.NoError(t, err, text)
			assert.GreaterOrEqual(t, seconds, over, "it runs back")
			over = seconds
			continue
		}
		seconds, err := strconv.Atoi(strings.TrimSuffix(text, " s"))
		require.NoError(t, err, "a countdown that is neither: %q", text)
		assert.Negative(t, over, "counting down after the deadline")
		assert.GreaterOrEqual(t, seconds, 0)
		assert.LessOrEqual(t, seconds, last, "it runs back")
		last = seconds
	}
	assert.Equal(t, "Overdue", eval[string](b, status("worker-1")))
}

func TestAnOrphanAppearsIsClaimedAndGoes(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.open(s.url("/"))
	s.send(http.MethodPut, "/v1/workloads/default",
		map[string]any{"subscriptions": []string{}, "alert_after_seconds": 1})
	s.beat("old-owner", map[string]any{"subscriptions": []string{"orders.eu"}})
	s.leave("old-owner")
	s.beat("survivor", map[string]any{"subscriptions": []string{"orders.us"}})
	b.until(`[...document.querySelectorAll("#part-orphans li")].some(o => o.textContent.includes("orders.eu") && o.textContent.includes("left by old-owner"))`)
	b.until(`document.title.startsWith("(1) ")`)
	b.until(`document.getElementById("icon").getAttribute("href") === "/icon.svg?n=1"`)

	s.post("/v1/claims", map[string]any{"subscription": "orders.eu", "instance_id": "survivor"})
	b.until(`document.querySelector("#part-orphans li").textContent.includes("survivor")`)
	b.until(`document.querySelector('#part-orphans .claim[data-k="healthy"]')?.textContent === "ready"`)

	s.beat("second", map[string]any{"subscriptions": []string{"orders.eu"}})
	b.until(`document.querySelectorAll("#part-orphans li").length === 0`)
	b.until(`document.title === "coordsvc"`)
	b.until(`document.getElementById("icon").getAttribute("href").startsWith("/static/icon.svg")`)
}

func TestAnOutageIsToldAndAReturnFetchesEverything(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.outage = true
	s.beat("before", nil)
	b.open(s.url("/"))
	b.until(`document.getElementById("conn").textContent === "Live"`)
	b.until(status("before") + ` === "Healthy"`)

	s.stop()
	b.until(`!document.getElementById("lost").hidden`)
	assert.Regexp(t, `^Connection lost, showing data from \d\d:\d\d:\d\d UTC$`,
		eval[string](b, `document.getElementById("lost").textContent`))
	assert.Equal(t, "Disconnected", eval[string](b, `document.getElementById("conn").textContent`))
	assert.NotEmpty(t, eval[string](b, status("before")), "the last known data stay")

	s.start()
	s.beat("after", nil)
	b.until(`document.getElementById("lost").hidden`)
	b.until(status("after") + ` === "Healthy"`)
	b.until(`document.getElementById("conn").textContent === "Live"`)
	s.beat("later", nil)
	b.until(status("later") + ` === "Healthy"`)
}

func TestWhatDidNotChangeIsNotSentAgain(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.keepAlive("worker-1", nil)
	b.open(s.url("/"))
	b.until(status("worker-1") + ` === "Healthy"`)
	eval[bool](b, `(() => {
		window.updates = [];
		const real = fetch;
		window.fetch = async (...args) => {
			const at = performance.now(), answer = await real(...args);
			window.updates.push({ at, status: answer.status });
			return answer;
		};
		return true;
	})()`)
	b.until(`window.updates.filter(u => u.status === 200).length >= 3`)
	gaps := eval[[]float64](b, `window.updates.slice(1).map((u, i) => u.at - window.updates[i].at)`)
	b.do(chromedp.Click(chromedp.CSS(`.nav a[href="/events"]`))) // heartbeats do not change this one
	b.until(`window.updates.filter(u => u.status === 304).length >= 2`)
	if timed.On() {
		assert.Greater(t, slices.Min(gaps), 700.0, "more often than once a second")
	}
}

func TestFocusTypingAndScrollSurviveUpdates(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	var ids []string
	for i := range 38 { // all on one page
		ids = append(ids, "worker-"+strconv.Itoa(100+i))
	}
	s.keepAllAlive(ids, nil)
	b.open(s.url("/peers"))
	b.until(`document.getElementById("conn").textContent === "Live"`)
	b.do(chromedp.Focus(chromedp.CSS(`#part-peers tbody tr:nth-child(20) a`)))
	eval[bool](b, `(() => {
		window.scrollTo(0, 500);
		window.focused = document.activeElement;
		getSelection().selectAllChildren(document.querySelector("#part-peers tbody tr:nth-child(21) .who bdi"));
		return true;
	})()`)
	s.keepAlive("worker-300", nil)
	b.until(row("worker-300"))
	assert.True(t, eval[bool](b, `document.activeElement === window.focused && document.activeElement.tagName === "A"`),
		"the focus was lost")
	assert.InDelta(t, 500, eval[float64](b, `window.scrollY`), 1)
	assert.Equal(t, "worker-120", eval[string](b, `getSelection().toString()`), "the selection was lost")

	// A search filters while it is typed, and stands in the address.
	b.do(chromedp.SendKeys(chromedp.CSS(`#q`), "r-12"))
	b.until(`document.querySelectorAll("#part-peers tbody tr").length === 10`)
	b.until(`location.search === "?q=r-12"`)
	assert.Equal(t, "r-12", eval[string](b, `document.activeElement.value`))
	s.keepAlive("worker-129-b", nil)
	b.until(row("worker-129-b"))
	assert.Equal(t, "r-12", eval[string](b, `document.activeElement.value`))
	assert.Empty(t, eval[string](b, row("worker-300")+` ? "there" : ""`), "an update left the filter")
}

func TestFiltersAndHistory(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.beat("steady", nil)
	s.beat("leaving", map[string]any{"group": "billing"})
	s.post("/v1/shutdowns", map[string]any{
		"instance_id": "leaving", "group": "billing", "intent": "graceful", "drain_timeout_seconds": 120,
		"in_flight_count": 1,
	})
	b.open(s.url("/"))
	b.until(status("leaving") + ` === "Draining"`)
	b.do(chromedp.Click(chromedp.CSS(`#tile-draining`)))
	b.until(`location.search === "?status=draining" && !` + row("steady"))
	assert.Equal(t, "draining", eval[string](b, `document.getElementById("status").value`))
	// Live updates go on with the filter.
	s.beat("leaving-too", nil)
	s.post("/v1/shutdowns", map[string]any{
		"instance_id": "leaving-too", "intent": "graceful", "drain_timeout_seconds": 120, "in_flight_count": 1,
	})
	b.until(status("leaving-too") + ` === "Draining"`)
	assert.True(t, eval[bool](b, `!`+row("steady")))

	b.do(chromedp.Click(chromedp.CSS(`#part-peers tbody tr a`)))
	b.until(`location.pathname.startsWith("/peers/") && document.getElementById("part-peer")`)
	b.do(chromedp.NavigateBack())
	b.until(`location.search === "?status=draining" && ` + row("leaving"))
	// The address alone gives the same view.
	b.open(s.url("/?group=billing&status=draining"))
	b.until(row("leaving"))
	assert.Equal(t, 1, eval[int](b, `document.querySelectorAll("#part-peers tbody tr").length`))
}

func TestAPausedPageStandsStillUntilItIsResumed(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.keepAlive("first", nil)
	b.open(s.url("/?refresh=off"))
	b.until(`document.getElementById("conn").textContent === "Frozen"`)
	eval[bool](b,
		`(() => { window.requests = 0; window.fetch = (real => (...a) => (window.requests++, real(...a)))(fetch); return true; })()`)
	s.keepAlive("second", nil)
	text := eval[string](b, row("first")+`.querySelector("time").textContent`)
	assert.Equal(t, 0, eval[int](b, `new Promise(r => setTimeout(() => r(window.requests), 2500))`),
		"a paused page asked for something")
	b.until(row("first") + `.querySelector("time").textContent !== ` + quoted(text))
	assert.Contains(t, eval[string](b, `document.getElementById("b-frozen").textContent`), "It shows the state at")
	assert.Zero(t, eval[int](b, `document.querySelectorAll('[href*="refresh"]').length`))
	b.do(chromedp.Click(chromedp.CSS(`#toggle-refresh`)))
	b.until(status("second") + ` === "Healthy"`)
	b.until(`document.getElementById("conn").textContent === "Live" && location.search === ""`)
	b.do(chromedp.Click(chromedp.CSS(`#toggle-refresh`)))
	b.until(`document.getElementById("conn").textContent === "Frozen" && location.search === ""`)
}

func TestThePolicyStandsOnEveryAnswer(t *testing.T) {
	t.Parallel()
	s := startService(t)
	for _, path := range []string{
		"/", "/peers/nobody", "/system", "/static/live.js", "/nowhere", "/docs", "/docs/style.css",
		"/v1/peers", "/live?x",
	} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url(path), http.NoBody)
		require.NoError(t, err)
		w, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		require.NoError(t, w.Body.Close())
		assert.Equal(t,
			"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "+
				"form-action 'self'; base-uri 'none'; frame-ancestors 'none'", w.Header.Get("Content-Security-Policy"),
			path)
	}
}
