//go:build browser

package browser

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// incident is the group "orders" on real agents, and an operator's tab.
type incident struct {
	*tab

	s *coordsvc
	// broken is a file. The agents' programs misbehave while it exists.
	broken string
}

// agent runs a shell script for each subscription. It returns a function that kills the agent.
func (i *incident) agent(id, script string, flags ...string) (kill func()) {
	i.t.Helper()
	args := slices.Concat([]string{"agent", "--server", i.s.url(""), "--group", "orders", "--instance-id", id}, flags,
		[]string{"--", "sh", "-c", script + "\nexec sleep 600"})
	cmd := exec.Command(binary, args...) //nolint:noctx // killed below
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "BROKEN=" + i.broken}
	require.NoError(i.t, cmd.Start())
	kill = func() {
		_ = cmd.Process.Kill() // it may have ended
		_ = cmd.Wait()
	}
	i.t.Cleanup(kill)
	return kill
}

func (i *incident) mend() { require.NoError(i.t, os.RemoveAll(i.broken)) }

// shownPlacement is a subscription of the group, as the API has it.
type shownPlacement struct {
	Subscription, State, Phase, Owner string
	Token                             int64  `json:"fencing_token"`
	PinnedTo                          string `json:"pinned_to"`
}

// awaitPlacement waits until a subscription meets a condition.
func (i *incident) awaitPlacement(name string, holds func(shownPlacement) bool) (found shownPlacement) {
	i.t.Helper()
	require.Eventually(i.t, func() bool {
		var list struct{ Items []shownPlacement }
		i.s.get("/v1/workloads/orders/subscriptions", &list)
		at := slices.IndexFunc(list.Items, func(p shownPlacement) bool { return p.Subscription == name && holds(p) })
		if at >= 0 {
			found = list.Items[at]
		}
		return at >= 0
	}, patience, 50*time.Millisecond, name)
	return found
}

func (i *incident) awaitState(name, state string) shownPlacement {
	i.t.Helper()
	return i.awaitPlacement(name, func(p shownPlacement) bool { return p.State == state })
}

// showsCause goes from the overview to the group's page in one click, and checks that page in all four looks.
func (i *incident) showsCause(selector, cause string) {
	i.t.Helper()
	i.open(i.s.url("/"))
	i.click(`#part-fleet .who a`)
	i.says(selector, cause)
	i.still("light")
	assert.Empty(i.t, i.violations(everyRule))
	for _, look := range []struct {
		name, theme string
		width       int64
	}{{"wide", "light", 1280}, {"wide", "dark", 1280}, {"narrow", "light", 360}, {"narrow", "dark", 360}} {
		i.still(look.theme)
		i.size(look.width, 900)
		i.shoot("incident-"+filepath.Base(i.t.Name())+"-"+look.name+"-"+look.theme, look.width)
	}
	assert.Empty(i.t, i.violations(looks), "dark on a phone")
	assert.LessOrEqual(i.t, eval[int](i.tab, `document.documentElement.scrollWidth`), 360, "sideways")
	i.size(1280, 900)
}

// choose opens the question of a remedy on the group's page, with the keyboard.
func (i *incident) choose(action, title string) {
	i.t.Helper()
	link := `document.querySelector('#part-verdict a[href^="/actions/` + action + `?"]')`
	i.until(link + ` && (` + link + `.focus(), true)`)
	i.do(chromedp.KeyEvent("\r"))
	i.says("#h-confirm", title)
}

func (i *incident) submit() { i.click("form.asked button") }

func (i *incident) isOver() { i.says("#summary", "Fine") }

func TestGroupPageShowsTheCauseOfEachIncidentAndItsRemedyWorks(t *testing.T) {
	t.Parallel()
	for name, play := range map[string]func(*incident){
		"crash": crashWithRoom, "capacity": tooLittleCapacity, "fails": handlerFails, "poison": poisonSubscription,
		"stalled": stalledSubscription, "hangs": handlerDoesNotStop, "canary": failingCanary,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// The service starts first, so that it outlives the tab.
			s := startService(t, "--heartbeat-timeout", "9s", "--stuck-after", "2s")
			i := &incident{s: s, tab: openTab(t), broken: filepath.Join(t.TempDir(), "broken")}
			require.NoError(t, os.WriteFile(i.broken, nil, 0o600))
			play(i)
		})
	}
}

func crashWithRoom(i *incident) {
	kill := i.agent("a", "", "--each", "stock")
	i.awaitState("stock", "served")
	i.agent("b", "", "--each", "stock")
	kill()
	i.showsCause("#part-timeline", "a went stale")
	i.awaitPlacement("stock", func(p shownPlacement) bool { return p.Owner == "b" })
	i.isOver()
}

func tooLittleCapacity(i *incident) {
	flags := strings.Fields("--each p-{0..11} --capacity 4")
	i.agent("a", "", flags...)
	i.awaitState("p-0", "served")
	i.showsCause("#part-verdict", "1 worker, 4 of 4 places used, 8 wait. Start 2 more workers")
	i.agent("b", "", flags...)
	i.says("#part-verdict", "4 wait. Start 1 more worker,")
	i.choose("pause", "Pause 4 subscriptions?")
	i.do(chromedp.SendKeys(chromedp.CSS(`[name="reason"]`), "no room"))
	i.submit()
	i.says("#part-rollout", "4 paused")
	i.agent("c", "", flags...)
	i.choose("resume", "Resume 4 subscriptions?")
	i.submit()
	i.says("#summary", "12 of 12 subscriptions running on 3 workers")
	i.isOver()
}

func handlerFails(i *incident) {
	i.agent("a", `test -e "$BROKEN" && exit 3`, "--each", "stock")
	i.awaitState("stock", "failing")
	i.showsCause("#part-verdict", "exit code 3")
	i.choose("try-now", "Try stock now?")
	i.mend()
	i.submit()
	i.isOver()
}

func poisonSubscription(i *incident) {
	i.agent("witness", "", "--each", "mail")
	i.awaitState("mail", "served")
	time.Sleep(10 * time.Second) // a killer rests only if another subscription has lasted
	var last shownPlacement
	for crashes := 0; last.State != "resting"; crashes++ {
		require.Less(i.t, crashes, 100)
		kill := i.agent("a", "", "--each", "stock")
		before := last.Token
		last = i.awaitPlacement("stock", func(p shownPlacement) bool {
			return p.State == "resting" || p.Phase == "serving" && p.Token > before
		})
		if last.State != "resting" {
			kill()
		}
	}
	i.showsCause("#part-verdict", "the workers keep crashing")
	i.choose("try-now", "Try stock now?")
	i.submit()
	i.says("main", "Ended the wait of stock")
	i.isOver()
}

func stalledSubscription(i *incident) {
	program.Need(i.t, "curl")
	i.agent("a", `curl -sS "$COORDSVC_AGENT/progress" -d '{"position": 7, "behind_seconds": 600}'`, "--each", "stock")
	i.awaitState("stock", "stalled")
	i.agent("b", "", "--each", "stock")
	i.showsCause("#part-verdict", "behind on a")
	i.says("#summary", "2 workers")
	i.choose("restart", "Restart stock on another worker?")
	i.submit()
	i.isOver()
	assert.Equal(i.t, "b", i.awaitState("stock", "served").Owner)
}

func handlerDoesNotStop(i *incident) {
	i.agent("a", `trap '' TERM; rm "$BROKEN"`, "--each", "stock", "--overstay")
	trapped := func() bool { _, err := os.Stat(i.broken); return err != nil }
	require.Eventually(i.t, trapped, patience, 50*time.Millisecond)
	i.agent("b", "", "--each", "stock")
	i.s.post("/v1/workloads/orders/restart", map[string]any{"all": true})
	i.showsCause("#part-verdict", "a was told")
	i.choose("force-handover", "Force the handover of stock?")
	i.submit()
	i.isOver()
	assert.Equal(i.t, "b", i.awaitState("stock", "served").Owner)
}

func failingCanary(i *incident) {
	flags := strings.Fields("--each stock,mail --label")
	i.agent("old", "", append(flags, "version=v1")...)
	i.awaitState("stock", "served")
	i.agent("canary", `test "$COORDSVC_SUBSCRIPTION" = stock && exit 3`, append(flags, "version=v2")...)
	i.open(i.s.url("/groups/orders"))
	i.says("#part-rollout", "v1 → v2")
	i.s.post("/v1/workloads/orders/restart", map[string]any{"all": true})
	i.open(i.s.url("/"))
	i.says("#headline", "v2 is failing")
	i.showsCause("#part-verdict", "stock failed on canary (v2)")
	i.says("#part-verdict", "Do not go on")
	i.choose("drain", "drain?")
	i.submit()
	i.isOver()
	assert.Equal(i.t, "old", i.awaitState("mail", "served").Owner)
}

func TestAnOperatorMovesASubscriptionAndCordonsAWorker(t *testing.T) {
	t.Parallel()
	s := startService(t)
	i := &incident{s: s, tab: openTab(t)}
	ownedBy := func(id string) func(shownPlacement) bool {
		return func(p shownPlacement) bool { return p.Owner == id && p.Phase == "serving" }
	}
	ask := func(page, action, title string) {
		i.open(s.url(page + "?group=orders"))
		i.click(`a[href^="/actions/` + action + `?"]`)
		i.says("#h-confirm", title)
		assert.Empty(t, i.violations(everyRule))
		i.submit()
	}
	i.agent("a", "", "--each", "stock")
	i.awaitPlacement("stock", ownedBy("a"))
	i.agent("b", "", "--each", "stock")
	i.open(s.url("/groups/orders"))
	i.says("#summary", "2 workers")

	ask("/subscriptions/stock", "move", "Move stock to another worker?")
	i.awaitPlacement("stock", ownedBy("b"))
	i.says("main", "Pinned to")
	ask("/subscriptions/stock", "unpin", "Unpin stock?")
	i.says("main", "stock is no longer pinned")
	i.awaitPlacement("stock", func(p shownPlacement) bool { return p.Owner == "b" && p.PinnedTo == "" })
	ask("/peers/b", "cordon", "Cordon b?")
	i.awaitPlacement("stock", ownedBy("a"))
	ask("/peers/b", "uncordon", "Let b get work again?")
	i.says("main", "b is no longer cordoned")
}
