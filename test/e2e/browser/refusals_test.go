//go:build browser

package browser

import (
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/coordsvc/coordsvc/test/engine"
)

const connection = `document.getElementById("conn").textContent`

func TestARefusedClickShowsItsReason(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.failing = true
	s.beat("forgotten", nil)
	b.open(s.url("/peers"))
	b.do(chromedp.Click(chromedp.CSS(`.bulk .button`)))
	b.until(`document.body.innerText.includes("Nothing is chosen")`)
	s.delete("/v1/peers/forgotten")
	b.open(s.url("/events"))
	b.do(chromedp.Click(chromedp.CSS(`a[href="/peers/forgotten"]`)))
	b.until(`document.body.innerText.includes("Gone")`)
	eval[string](b, `(a => (a.href = "/peers/never", htmx.process(a), a.click(), ""))(document.querySelector(".nav .pages a"))`)
	b.until(`document.body.innerText.includes("No such worker")`)
}

// Without Consul a follower refuses every request, and the former leader's stream through it stays open.
func TestAFollowerWithoutALeaderIsNotLive(t *testing.T) {
	t.Parallel()
	consul := engine.StartConsul(t, 1)
	args := []string{"--consul-addr", consul.Addr(1), "--leader-wait", "500ms"}
	leader := startService(t, args...)
	follower := startService(t, append(args, "--identity", "replica-b")...)
	leader.beat("a", nil)
	former, b, asking := openTab(t), openTab(t), openTab(t)
	former.outage, b.outage, asking.outage = true, true, true
	former.open(leader.url("/"))
	asking.open(follower.url("/actions/drain?peer=default/a"))
	b.open(follower.url("/"))
	b.until(connection + ` === "Live"`)

	consul.Kill(1)
	former.until(connection + ` === "No leader"`)
	b.until(connection + ` === "Disconnected" && document.body.innerText.includes("No answer from a leader")`)
	asking.do(chromedp.Click(chromedp.CSS(`.asked .primary`)))
	asking.until(`document.getElementById("refused").textContent === "Nothing was done: there is no leader."`)
	consul.Start(1)
	b.until(connection + ` === "Live"`)
}

func TestAnOverdueTimeAndALongNameFitTheirCells(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	id := strings.Repeat("payments-reconciliation-", 8) + "x7k2p"
	s.keepAlive(id, map[string]any{"in_flight_count": 4, "incarnation": "1"})
	s.post("/v1/shutdowns", map[string]any{
		"instance_id": id, "incarnation": "1", "intent": "graceful", "drain_timeout_seconds": 0,
	})
	for _, page := range []string{"/", "/drains"} {
		b.open(s.url(page))
		b.until(`document.querySelector("td [data-overdue]")`)
		b.do(chromedp.Click(chromedp.CSS(`#toggle-refresh`)))
		b.until(`(t => {
			t.dateTime = new Date(Date.now() - 739e3).toISOString();
			return t.textContent === "12 min over" &&
				t.getBoundingClientRect().right <= t.closest("td").getBoundingClientRect().right;
		})(document.querySelector("td [data-overdue]"))`)
		b.until(`(a => a.scrollHeight <= a.clientHeight)(document.querySelector("#part-peers .who a, #part-drains .who a"))`)
	}
}

func TestLocalTimeIsRemembered(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.open(s.url("/"))
	b.do(chromedp.Click(chromedp.CSS(`#zones a + a`)))
	b.until(`location.search === "?time=local"`)
	eval[string](b, `location.href = "/drains"`)
	b.until(`location.href.endsWith("/drains?time=local")`)
}

func TestAFailedRenderIsNamed(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.outage, b.failing = true, true
	g := openGate(t, s)
	b.open(g.URL + "/elections")
	b.until(live)
	failing := func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
		w.WriteHeader(http.StatusInternalServerError)
	}
	g.meet.Store(&failing)
	s.elects("first")
	b.until(`document.body.innerText.includes("The service failed to render this page")`)
	g.meet.Store(nil)
	b.until(live + " && " + elected("first"))
	b.do(chromedp.Click(chromedp.CSS(`nav a[href="/peers"]`)))
	b.until(`location.pathname === "/peers" && ` + live)
}
