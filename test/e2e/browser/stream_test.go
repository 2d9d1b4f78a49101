//go:build browser

package browser

import (
	"context"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/timed"
)

// gate stands before a service, counts the streams that are open, and can cut them off.
type gate struct {
	*httptest.Server

	// meet, where set, answers other requests than those for streams; pass hands one on to the service.
	meet atomic.Pointer[func(w http.ResponseWriter, r *http.Request, pass http.HandlerFunc)]

	mu    sync.Mutex
	open  map[*http.Request]context.CancelFunc
	asked []string // the queries with which streams were opened
}

// openGate must come before openTab, unless the tab expects an outage. Otherwise the cleanup cuts an open page's
// stream.
func openGate(t *testing.T, s *coordsvc) *gate {
	t.Helper()
	behind, err := url.Parse(s.url(""))
	require.NoError(t, err)
	proxy := httputil.NewSingleHostReverseProxy(behind)
	proxy.FlushInterval = -1
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	g := &gate{open: map[*http.Request]context.CancelFunc{}}
	g.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/live" {
			if meet := g.meet.Load(); meet != nil {
				(*meet)(w, r, proxy.ServeHTTP)
			} else {
				proxy.ServeHTTP(w, r)
			}
			return
		}
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		g.mu.Lock()
		g.open[r] = cancel
		g.asked = append(g.asked, r.URL.RawQuery)
		g.mu.Unlock()
		defer func() {
			g.mu.Lock()
			delete(g.open, r)
			g.mu.Unlock()
			_ = recover() // the proxy panics when a stream that has begun is cut
		}()
		proxy.ServeHTTP(w, r.WithContext(ctx))
	}))
	t.Cleanup(func() { g.cut(); g.CloseClientConnections(); g.Close() })
	return g
}

func (g *gate) streams() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.open)
}

func (g *gate) cut() {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, cancel := range g.open {
		cancel()
	}
}

func (g *gate) queries() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return append([]string{}, g.asked...)
}

func (g *gate) settle(t *testing.T, streams int, says string) {
	t.Helper()
	require.Eventually(t, func() bool { return g.streams() == streams }, patience, 20*time.Millisecond, says)
}

// hide has the page believe that its tab is in the background, or back.
func (b *tab) hide(hidden bool) {
	b.t.Helper()
	state := map[bool]string{true: "true", false: "false"}[hidden]
	eval[bool](b, `(() => {
		Object.defineProperty(document, "hidden", {value: `+state+`, configurable: true});
		return document.dispatchEvent(new Event("visibilitychange"));
	})()`)
}

const live = `document.getElementById("conn").textContent === "Live"`

func TestTabsOfOneBrowserShareOneStream(t *testing.T) {
	t.Parallel()
	s := startService(t)
	g := openGate(t, s)
	first := openTab(t)
	second := first.sibling()
	s.beat("before", nil)
	for _, b := range []*tab{first, second} {
		b.open(g.URL + "/")
		b.until(live)
	}
	g.settle(t, 1, "one stream for both")
	s.beat("during", nil)
	for _, b := range []*tab{first, second} {
		b.until(status("during") + ` === "Healthy"`)
	}

	first.hide(true)
	first.until(`!document.querySelector(".htmx-request")`) // what it had asked for has come
	second.until(live)
	g.settle(t, 1, "the other one carries it now")
	s.beat("after", nil)
	second.until(status("after") + ` === "Healthy"`)
	assert.True(t, eval[bool](first, `!`+row("after")), "a hidden tab fetches nothing")
	second.hide(true)
	g.settle(t, 0, "hidden tabs cost nothing")
	first.hide(false)
	first.until(live + ` && ` + status("after") + ` === "Healthy"`)
	g.settle(t, 1, "it is back")
}

func TestAStreamThatBreaksIsResumedWhereItWas(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.outage = true
	g := openGate(t, s)
	b.open(g.URL + "/")
	b.until(live)
	g.cut()
	require.Eventually(t, func() bool { return len(g.queries()) >= 2 }, patience, 20*time.Millisecond)
	queries := g.queries()
	assert.Empty(t, queries[0])
	assert.True(t, strings.HasPrefix(queries[1], "last_event_id="), queries[1])
	b.until(live)
	assert.True(t, eval[bool](b, `document.getElementById("lost").hidden`), "the server was there all the time")
}

// elects lets somebody win an election, which is all that happens there.
func (s *coordsvc) elects(who string) {
	s.t.Helper()
	s.post("/v1/elections/"+who+"/acquire", map[string]any{"identity": who, "ttl_seconds": 300})
}

func elected(who string) string {
	return `document.getElementById("part-elections")?.textContent.includes("` + who + `")`
}

func TestAnUpdateThatCouldNotBeAnsweredIsAskedForAgain(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.outage, b.failing = true, true
	g := openGate(t, s)
	b.open(g.URL + "/elections")
	b.until(live)
	s.elects("first")
	b.until(elected("first"))

	refused := make(chan bool, 100)
	busy := func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
		http.Error(w, "busy", http.StatusServiceUnavailable)
		refused <- true
	}
	g.meet.Store(&busy)
	s.elects("second")
	require.Eventually(t, func() bool { return len(refused) > 0 }, patience, time.Millisecond, "no update")
	g.meet.Store(nil)
	b.until(elected("second"))
}

// What a page shows is never taken back by one that was rendered before and arrives after.
func TestAPageThatComesLateIsBroughtUpToDate(t *testing.T) {
	t.Parallel()
	s := startService(t)
	g := openGate(t, s)
	b := openTab(t)
	b.open(g.URL + "/elections")
	b.until(live)
	s.elects("first")
	b.until(elected("first"))

	rendered, release := make(chan bool, 1), make(chan bool)
	late := func(w http.ResponseWriter, r *http.Request, pass http.HandlerFunc) {
		if r.Header.Get("X-Live") != "" {
			pass(w, r)
			return
		}
		page := httptest.NewRecorder()
		pass(page, r)
		rendered <- true
		<-release
		maps.Copy(w.Header(), page.Header())
		w.WriteHeader(page.Code)
		_, _ = w.Write(page.Body.Bytes())
	}
	g.meet.Store(&late)
	eval[bool](b,
		`(() => { [...document.querySelectorAll(".nav a")].find(a => a.textContent === "Elections").click(); return true; })()`)
	require.Eventually(t, func() bool { return len(rendered) > 0 }, patience, time.Millisecond, "the page is asked for")
	s.elects("second")
	b.until(elected("second"))
	eval[bool](b,
		`(() => { document.addEventListener("htmx:afterSwap", e => window.arrived ||= e.target.id === "page"); return true; })()`)
	close(release)
	b.until(`window.arrived`)
	b.until(elected("second"))
}

// Another reader has the only place of a stream.
func TestAPageWithoutAStreamAsksEveryTenSeconds(t *testing.T) {
	t.Parallel()
	s, b := startService(t, "--max-sse-clients=1"), openTab(t)
	b.outage = true
	g := openGate(t, s)
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, g.URL+"/live", http.NoBody)
	require.NoError(t, err)
	req.Header.Set("Accept", "text/event-stream")
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	require.Equal(t, http.StatusOK, resp.StatusCode)

	b.open(g.URL + "/")
	b.until(`document.getElementById("conn").textContent === "Every 10 s"`)
	s.beat("late", nil)
	b.until(status("late") + ` === "Healthy"`)
	assert.True(t, eval[bool](b, `document.getElementById("lost").hidden`), "the data is of now")
	leave()
	b.until(live)
}

// Announcements for those who hear the page are rare, however much happens.
func TestScreenReadersAreToldAtMostEveryTenSeconds(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	s.beat("one", nil)
	b.open(s.url("/"))
	b.until(live)
	eval[bool](b, `(() => {
		window.said = [];
		const announce = document.getElementById("announce");
		new MutationObserver(() => window.said.push([performance.now(), announce.textContent]))
			.observe(announce, {childList: true, characterData: true, subtree: true});
		return true;
	})()`)
	for _, id := range []string{"two", "three", "four"} {
		s.beat(id, map[string]any{"subscriptions": []string{id}, "in_flight_count": 1})
		s.post("/v1/shutdowns", map[string]any{"instance_id": id, "intent": "graceful", "drain_timeout_seconds": 600})
		b.until(status(id) + ` === "Draining"`)
	}
	b.until(`window.said.at(-1)?.[1].includes("3 workers are draining")`)
	if timed.On() {
		require.Equal(t, 2, eval[int](b, `window.said.length`))
		assert.GreaterOrEqual(t, eval[float64](b, `window.said[1][0] - window.said[0][0]`), 9500.0)
	}
}
