//go:build browser

package browser

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// withAndWithoutScript runs a test in both worlds: what it does must need no script.
func withAndWithoutScript(t *testing.T, test func(t *testing.T, s *coordsvc, b *tab), args ...string) {
	for _, script := range []bool{true, false} {
		t.Run("script "+strconv.FormatBool(script), func(t *testing.T) {
			t.Parallel()
			s, b := startService(t, args...), openTab(t)
			if !script {
				_, err := chromedp.Call(b.ctx, emulation.SetScriptExecutionDisabled,
					emulation.SetScriptExecutionDisabledParams{Value: true})
				require.NoError(t, err)
			}
			test(t, s, b)
		})
	}
}

var selectsLink = regexp.MustCompile(`(^| )a(\[[^ ]*)?$`)

// click opens a link with the keyboard. A live update can move it away between finding its place and a mouse's click.
func (b *tab) click(selector string) {
	b.t.Helper()
	if selectsLink.MatchString(selector) {
		link := chromedp.CSS(selector)
		b.do(chromedp.WaitVisible(link), chromedp.Focus(link), chromedp.KeyEvent("\r"))
		return
	}
	b.do(chromedp.Click(chromedp.CSS(selector)))
}

// says waits until an element says something; it is read without the page's script.
func (b *tab) says(selector, want string) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	isolates := strings.NewReplacer("\u2068", "", "\u2069", "")
	for {
		look, done := context.WithTimeout(ctx, 500*time.Millisecond)
		text, err := chromedp.Run(look, chromedp.TextContent(chromedp.CSS(selector)))
		done()
		got := strings.Join(strings.Fields(isolates.Replace(text)), " ")
		if err == nil && strings.Contains(got, want) {
			return
		}
		select {
		case <-ctx.Done():
			require.Fail(b.t, "it never said so", "%s says %q, not %q; last error %v\n%s", selector, got, want, err,
				b.text())
		case <-time.After(30 * time.Millisecond):
		}
	}
}

// confirm says yes to the question that stands on the page.
func (b *tab) confirm(title string) {
	b.t.Helper()
	b.says("#h-confirm", title)
	b.click("form.asked button")
}

func (s *coordsvc) get(path string, into any) {
	s.t.Helper()
	w, err := http.Get(s.url(path)) //nolint:noctx // a test's own service
	require.NoError(s.t, err)
	defer w.Body.Close()
	raw, err := io.ReadAll(w.Body)
	require.NoError(s.t, err)
	require.Equal(s.t, http.StatusOK, w.StatusCode, "%s", raw)
	require.NoError(s.t, json.Unmarshal(raw, into), "%s", raw)
}

type shownPeer struct {
	InstanceID string `json:"instance_id"`
	Status     string `json:"status"`
	Directives []struct{ Type, Reason string }
}

func (s *coordsvc) peer(id string) shownPeer {
	s.t.Helper()
	var p shownPeer
	s.get("/v1/peers/"+url.PathEscape(id), &p)
	return p
}

func TestAPeerIsAskedToDrainAndTheRequestWithdrawn(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		s.beat("worker-1", map[string]any{"subscriptions": []string{"orders"}, "in_flight_count": 1})
		b.open(s.url("/peers/worker-1"))
		b.click(`#part-peer a[href*="/actions/drain"]`)
		b.says("#h-confirm", "Ask worker-1 to drain?")
		b.do(chromedp.SendKeys(chromedp.CSS("#f-reason"), "node pool is replaced"))
		b.confirm("Ask worker-1 to drain?")
		b.says("#result", "worker-1 is asked to drain")
		b.says("#part-peer", "drain requested")
		asked := s.peer("worker-1").Directives
		require.Len(t, asked, 1)
		assert.Equal(t, "node pool is replaced", asked[0].Reason)

		b.click(`#part-peer a[href*="/actions/withdraw"]`)
		b.confirm("No longer ask worker-1 to drain?")
		b.says("#result", "worker-1 is no longer asked to drain")
		b.says("#part-peer", "Ask to drain")
		assert.Empty(t, s.peer("worker-1").Directives)
	})
}

func TestADrainIsCancelled(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		s.beat("worker-1", map[string]any{"subscriptions": []string{"orders"}, "in_flight_count": 1})
		s.post("/v1/shutdowns", map[string]any{
			"instance_id": "worker-1", "intent": "graceful", "drain_timeout_seconds": 600, "in_flight_count": 1,
		})
		b.open(s.url("/drains"))
		b.click(`#part-drains a[href*="/actions/cancel-drain"]`)
		b.confirm("Cancel the drain of worker-1?")
		b.says("#result", "The drain of worker-1 is cancelled")
		b.says("#part-drains", "No worker is draining")
		assert.Equal(t, "healthy", s.peer("worker-1").Status)
	})
}

func TestTickedPeersAreAskedAndForgotten(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		s.beatAll([]string{"worker-1", "worker-2", "worker-3"})
		b.open(s.url("/peers?q=worker"))
		b.click(`input.pick[value="default/worker-1"]`)
		b.click(`input.pick[value="default/worker-3"]`)
		b.click(`.bulk button[formaction="/actions/drain"]`)
		b.says(".named", "worker-1")
		b.confirm("Ask 2 workers to drain?")
		b.says("#result", "2 workers asked to drain")
		b.says("#part-peers", "worker-2")
		assert.Len(t, s.peer("worker-3").Directives, 1)
		assert.Empty(t, s.peer("worker-2").Directives)

		b.open(s.url("/?q=worker")) // the overview has boxes too
		b.click("#bulk-peers-all")
		b.click(`.bulk button[formaction="/actions/drain"]`)
		b.confirm("Ask 3 workers to drain?")
		b.says("#result", "1 worker asked to drain 2 needed no change")

		s.beat("silent", nil)
		s.leave("silent")
		b.open(s.url("/peers?status=terminated"))
		b.click("#bulk-peers-all")
		b.click(`.bulk button[formaction="/actions/forget"]`)
		b.confirm("Forget 1 worker?")
		b.says("#result", "1 worker forgotten")
		b.says("#part-peers", "No worker matches")
	})
}

func TestALargeBulkActionWantsItsNumber(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(_ *testing.T, s *coordsvc, b *tab) {
		b.failing = true // the browser reports the status of the page that refuses
		var ids []string
		for i := range 22 {
			ids = append(ids, "worker-"+strconv.Itoa(100+i))
		}
		s.beatAll(ids)
		b.open(s.url("/peers"))
		b.click("#bulk-peers-all")
		b.click(`.bulk button[formaction="/actions/drain"]`)
		b.says("form.asked", "Type 22 to confirm")
		b.do(chromedp.SendKeys(chromedp.CSS("#f-typed"), "21"))
		b.confirm("Ask 22 workers to drain?")
		b.says(".confirm .banner", "The count does not match")
		b.do(chromedp.SendKeys(chromedp.CSS("#f-typed"), "22"))
		b.confirm("Ask 22 workers to drain?")
		b.says("#result", "22 workers asked to drain")
	})
}

func TestAPeerThatIsGoneIsForgotten(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		s.beat("gone", map[string]any{"subscriptions": []string{"orders"}})
		s.leave("gone")
		b.open(s.url("/peers/gone"))
		b.click(`#part-peer a[href*="/actions/forget"]`)
		b.says(".consequences", "1 open orphan resolves as removed")
		b.confirm("Forget gone?")
		b.says("#result", "gone is forgotten")
		w, err := http.Get(s.url("/v1/peers/gone")) //nolint:noctx // a test's own service
		require.NoError(t, err)
		require.NoError(t, w.Body.Close())
		assert.Equal(t, http.StatusNotFound, w.StatusCode)
	})
}

func TestAStaleConfirmationIsToldAndASecondClickDoesNothing(t *testing.T) {
	t.Parallel()
	withAndWithoutScript(t, func(t *testing.T, s *coordsvc, b *tab) {
		b.failing = true // the browser reports the status of the page that refuses
		more := map[string]any{"incarnation": "first", "subscriptions": []string{"orders"}}
		s.beat("worker-1", more)
		b.open(s.url("/peers/worker-1"))
		b.click(`#part-peer a[href*="/actions/drain"]`)
		b.says("#h-confirm", "Ask worker-1 to drain?")
		more["incarnation"] = "second"
		s.beat("worker-1", more)
		b.confirm("Ask worker-1 to drain?")
		b.says(".confirm .banner", "Something has changed meanwhile")
		assert.Empty(t, s.peer("worker-1").Directives)
		b.do(chromedp.DoubleClick(chromedp.CSS("form.asked button")))
		b.says("#result", "worker-1 is asked")
		assert.Len(t, s.peer("worker-1").Directives, 1)
	})
}

// With script nothing is loaded anew, ticks outlive what comes in live, and what fails is told where the reader is.
func TestTicksOutliveUpdatesAndTheDocumentStays(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.keepAllAlive([]string{"worker-1", "worker-2"}, nil)
	b.open(s.url("/peers"))
	b.until(`document.getElementById("conn").textContent === "Live"`)
	eval[bool](b, `window.sameDocument = true`)
	b.click(`input.pick[value="default/worker-2"]`)
	b.click("#bulk-peers-all")
	s.keepAlive("worker-3", nil)
	b.until(row("worker-3"))
	assert.True(t, eval[bool](b,
		`document.querySelector('input.pick[value="default/worker-2"]').checked && document.getElementById("bulk-peers-all").checked`),
		"an update took the ticks away")
	b.click("#bulk-peers-all")
	b.click(`.bulk button[formaction="/actions/drain"]`)
	b.until(`location.pathname === "/actions/drain"`)
	b.says("#h-confirm", "Ask worker-2 to drain?")
	b.click("form.asked button")
	b.until(`location.pathname === "/peers" && document.getElementById("result")`)
	b.until(`document.getElementById("conn").textContent === "Live"`)
	assert.True(t, eval[bool](b, `window.sameDocument === true`), "the page was loaded anew")
	// The result stays while parts come and go, and is gone with the next page.
	s.keepAlive("worker-4", nil)
	b.until(row("worker-4"))
	b.says("#result", "worker-2 is asked to drain")
	b.follow("Drains")
	b.until(`!document.getElementById("result")`)
	b.narrow()
}

// On a small screen the button is far below what it leads to.
func TestWhatAnActionSaysComesIntoView(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.failing = true // the browser reports the status of the page that refuses
	var ids []string
	for i := range 30 {
		ids = append(ids, "worker-"+strconv.Itoa(100+i))
	}
	s.beatAll(ids)
	inView := func(selector string) string {
		return `(() => { const r = document.querySelector(` + quoted(selector) +
			`)?.getBoundingClientRect(); return r && r.top >= 0 && r.bottom <= innerHeight; })()`
	}
	b.size(320, 480)
	b.open(s.url("/peers"))
	b.click("#bulk-peers-all")
	b.click(`.bulk button[formaction="/actions/drain"]`)
	b.until(inView("#h-confirm") + ` && document.activeElement.id === "main"`)
	b.do(chromedp.SendKeys(chromedp.CSS("#f-typed"), "3"))
	b.click("form.asked button")
	b.until(inView(".confirm .banner"))
	b.do(chromedp.SendKeys(chromedp.CSS("#f-typed"), "30"))
	b.click("form.asked button")
	b.until(inView("#result"))
}

// Whoever skipped to the content has the focus on all of it; the next page must replace it all the same.
func TestTheNextPageComesWhereverTheFocusIs(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.beat("worker-1", nil)
	b.open(s.url("/peers"))
	b.until(status("worker-1") + ` === "Healthy"`)
	eval[bool](b, `(document.getElementById("main").focus(), document.activeElement.id === "main")`)
	s.beat("worker-2", nil)
	b.until(row("worker-2"))
	b.follow("Events")
	b.until(`document.querySelector(".event") && !document.querySelector("#part-peers")`)
}

func TestHostileNamesStayTextInConfirmations(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	names := []string{
		`<img src=x onerror="window.hit=1">`, `<script>window.hit=1</script>`, `"><svg onload=window.hit=1>`,
		`javascript:window.hit=1`, `../../static/app.css`, `a/b c?d#e&f=g`, strings.Repeat("W", 255), "\u202eevil",
		`%2F%00`,
	}
	for _, name := range names {
		s.beat(name, map[string]any{"group": `<b onclick=window.hit=1>`, "subscriptions": []string{name}})
	}
	for _, name := range names {
		b.open(s.url("/actions/drain?peer=" +
			url.QueryEscape(url.PathEscape(`<b onclick=window.hit=1>`)+"/"+url.PathEscape(name))))
		b.until(`document.querySelector("#h-confirm bdi").textContent === ` + quoted(name))
		b.narrow()
		b.confirm(strings.Join(strings.Fields(name), " "))
		b.until(`document.getElementById("result")`)
	}
	b.open(s.url("/peers"))
	b.click("#bulk-peers-all")
	b.click(`.bulk button[formaction="/actions/drain"]`)
	b.says("#h-confirm", "Ask 9 workers to drain?")
	b.narrow()
	assert.True(t, eval[bool](b,
		`window.hit === undefined && document.querySelectorAll("#page img, #page script").length === 0`))
}

func TestAReadOnlyDashboardOffersNothing(t *testing.T) {
	t.Parallel()
	s, b := startService(t, "--read-only"), openTab(t)
	b.failing = true // its refusals have a status
	s.beat("worker-1", map[string]any{"subscriptions": []string{"orders"}})
	for _, path := range []string{"/", "/peers", "/peers/worker-1", "/orphans", "/system"} {
		b.open(s.url(path))
		assert.Zero(t, eval[int](b, `document.querySelectorAll('[href*="/actions/"], [formaction], .pick').length`),
			path)
	}
	b.open(s.url("/actions/drain?peer=default%2Fworker-1"))
	b.says("main", "This dashboard can only be read")
	w, err := http.PostForm(s.url("/actions/drain"), url.Values{"peer": {"default/worker-1"}}) //nolint:noctx // a test's own service
	require.NoError(t, err)
	require.NoError(t, w.Body.Close())
	assert.Equal(t, http.StatusForbidden, w.StatusCode)
	s.post("/v1/peers/worker-1/directives", map[string]any{"type": "drain"}) // the API is as it was
}

// Another site's page must not act, whatever it sends.
func TestOtherSitesCannotAct(t *testing.T) {
	t.Parallel()
	s := startService(t)
	s.beat("worker-1", nil)
	for _, header := range [][2]string{
		{"Origin", "https://evil.example"}, {"Sec-Fetch-Site", "cross-site"}, {"Origin", "null"},
	} {
		for path, kind := range map[string]string{
			"/actions/drain": "application/x-www-form-urlencoded", "/v1/peers/worker-1/directives": "application/json",
			"/v1/heartbeats": "application/json",
		} {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, s.url(path),
				strings.NewReader(`{"type":"drain","instance_id":"x"}`))
			require.NoError(t, err)
			r.Header.Set("Content-Type", kind)
			r.Header.Set(header[0], header[1])
			w, err := http.DefaultClient.Do(r)
			require.NoError(t, err)
			require.NoError(t, w.Body.Close())
			assert.Equal(t, http.StatusForbidden, w.StatusCode, "%s %v", path, header)
		}
	}
	assert.Empty(t, s.peer("worker-1").Directives)
}
