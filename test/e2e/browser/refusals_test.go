//go:build e2e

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
	b.until(`document.body.innerText.includes("No such peer")`)
}

// Without Consul a follower refuses every request, and the former leader's stream through it stays open.
func TestAFollowerWithoutALeaderIsNotLive(t *testing.T) {
	t.Parallel()
	consul := engine.StartConsul(t, 1)
	args := []string{"--consul-addr", consul.Addr(1), "--leader-wait", "500ms", "--heartbeat-timeout", "1h"}
	leader := startService(t, args...)
	follower := startService(t, append(args, "--identity", "replica-b")...)
	leader.beat("a", nil)
	former, b := openTab(t), openTab(t)
	former.outage, b.outage = true, true
	former.open(leader.url("/"))
	b.open(follower.url("/actions/drain?peer=default/a"))
	b.until(connection + ` === "Live"`)

	consul.Kill(1)
	former.until(connection + ` === "No leader"`)
	b.until(connection + ` === "Disconnected" && document.body.innerText.includes("No answer from a leader")`)
	b.do(chromedp.Click(chromedp.CSS(`.asked .primary`)))
	b.until(`document.getElementById("refused").textContent === "Nothing was done: there is no leader."`)
	consul.Start(1)
	b.until(connection + ` === "Live" && document.querySelector(".asked")`)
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
			return t.textContent === "+12 min" &&
				t.getBoundingClientRect().right <= t.closest("td").getBoundingClientRect().right;
		})(document.querySelector("td [data-overdue]"))`)
		b.until(`(a => a.scrollHeight <= a.clientHeight)(document.querySelector(".who a"))`)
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

// During an upgrade a new replica serves the script, and an older leader serves the page, which lacks #refused.
func TestAFailedRenderIsNamedOnAnOlderLeadersPage(t *testing.T) {
	t.Parallel()
	s, b := startService(t), openTab(t)
	b.outage, b.failing = true, true
	g := openGate(t, s)
	b.open(g.URL + "/elections")
	b.until(live)
	eval[bool](b, `!document.getElementById("refused").remove()`)
	failing := func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
		w.WriteHeader(http.StatusInternalServerError)
	}
	g.meet.Store(&failing)
	s.elects("first")
	b.until(`document.body.innerText.includes("The service failed to render this page")`)
	g.meet.Store(nil)
	b.until(live + " && " + elected("first"))
	b.do(chromedp.Click(chromedp.CSS(`nav a[href="/drains"]`)))
	b.until(`location.pathname === "/drains" && ` + live)
}
