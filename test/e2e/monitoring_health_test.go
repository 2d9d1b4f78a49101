//go:build e2e

package e2e

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// trouble is what every surface must say of the default group, and of its subscription s.
type trouble struct {
	play func(t *testing.T, s *service)
	// state and cause are those of s.
	health, what, state, cause string
	// alarm is true if a chat is told by default.
	alarm bool
}

func troubles() map[string]trouble {
	const unserved, fatal = "1 subscription is without a worker", `echo starting >&2; echo "FATAL: no role" >&2; exit 3`
	const reported = "starting | FATAL: no role (exit code 3)"
	each := func(script string, args ...string) func(*testing.T, *service) {
		return func(t *testing.T, s *service) {
			t.Helper()
			wrap(t, s.url, "a", script, append(args, "--each", "s,u", "--report-stderr")...)
		}
	}
	onlyS := func(script string) string {
		return `if [ "$COORDSVC_SUBSCRIPTION" = s ]; then ` + script + `; fi; ` + forEver
	}
	return map[string]trouble{
		"all works":     {each(forEver), "fine", "2 subscriptions are running", "served", "", false},
		"a failing one": {each(onlyS(fatal)), "degraded", "1 subscription is failing", "failing", reported, true},
		"an outage":     {each(fatal), "down", "2 subscriptions are failing", "failing", reported, true},
		"no worker": {
			func(t *testing.T, s *service) { t.Helper(); wrap(t, s.url, "a", forEver, "--each", "u") },
			"degraded", unserved, "waiting", "no healthy worker offers this work", true,
		},
		"a stall": {
			each(onlyS(`curl -sS "$COORDSVC_AGENT/progress" -d '{"position": 7, "behind_seconds": 600}'`)),
			"degraded", "1 subscription is stalled", "stalled",
			"there is a backlog, and the position does not move", true,
		},
		"a slow stop within its deadline": {
			stopsSlowly, "changing", "version 2 is rolling out; 1 worker is draining",
			"stopping", "the owner is stopping", false,
		},
		"a failing version": {failsOnNewVersion, "degraded", "version 2 is failing", "", "", true},
		"an orphan that no workload declares": {
			func(_ *testing.T, s *service) {
				s.keepBeating("a", always(object{"subscriptions": []string{"s", "u"}}))
				s.beat("b", object{"subscriptions": []string{"x"}})
			},
			"degraded", "1 subscription is without a worker", "", "", true,
		},
		"a stuck worker": {
			func(_ *testing.T, s *service) {
				s.keepBeating("a", always(object{
					"subscriptions": []string{"s", "u"}, "in_flight_count": 1, "progress": 7,
				}))
			},
			"degraded", "1 worker is stuck", "", "", true,
		},
		"an overdue worker": {overstays, "degraded", "1 worker is overdue", "", "", true},
		"a conflict": {
			func(_ *testing.T, s *service) {
				s.keepBeating("a", always(object{"subscriptions": []string{"s", "u"}}))
				s.keepBeating("b", always(object{"subscriptions": []string{"s"}}))
			},
			"degraded", "1 subscription is in conflict", "conflict", "several workers report the same work", true,
		},
	}
}

func stopsSlowly(t *testing.T, s *service) {
	t.Helper()
	old := wrap(t, s.url, "a", `trap "" TERM; echo up; sleep 600`,
		"--each", "s,u", "--drain-timeout", "1h", "--label", "version=1")
	old.awaitLine("up")
	old.awaitLine("up")
	wrap(t, s.url, "b", forEver, "--each", "s,u", "--label", "version=2")
	awaitJoin(s, "b")
	old.signal(syscall.SIGTERM)
}

func overstays(t *testing.T, s *service) {
	t.Helper()
	s.keepBeating("a", always(object{"subscriptions": []string{"s", "u"}}))
	s.keepBeating("b", always(object{"in_flight_count": 1}))
	awaitJoin(s, "b")
	s.post(http.StatusAccepted, "/v1/shutdowns",
		object{"instance_id": "b", "intent": "graceful", "drain_timeout_seconds": 1})
}

func failsOnNewVersion(t *testing.T, s *service) {
	t.Helper()
	old := wrap(t, s.url, "a", "echo up; "+forEver, "--each", "s,u", "--label", "version=1")
	old.awaitLine("up")
	old.awaitLine("up")
	wrap(t, s.url, "b", "exit 3", "--each", "s,u", "--label", "version=2")
	awaitJoin(s, "b")
	s.post(http.StatusOK, "/v1/workloads/default/restart", object{"all": true})
}

func TestEverySurfaceGivesOneAnswerToIsItWorking(t *testing.T) {
	t.Parallel()
	program.Need(t, "curl")
	for name, want := range troubles() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := serve(t, t.TempDir(), "--heartbeat-timeout", "6s", "--stuck-after", "2s")
			chat := newChat(t, s)
			want.play(t, s)
			awaitJoin(s, "a")
			s.call(http.StatusOK, http.MethodPut, "/v1/workloads/default",
				object{"subscriptions": []string{"s", "u"}, "alert_after_seconds": 6, "start_within_seconds": 6})
			var wrong []string
			defer func() { assert.Empty(t, wrong) }()
			require.Eventually(t, func() bool {
				wrong = want.disagreements(s, chat())
				return wrong == nil
			}, patience, 250*time.Millisecond, "all surfaces agree") // each look starts several processes
		})
	}
}

func TestTheWorkOfAGroupWhoseWorkersHaveLeftWaitsUntilItIsDismissed(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	w := wrap(t, s.url, "a", "echo up; "+forEver, "--each", "s")
	w.awaitLine("up")
	w.signal(syscall.SIGTERM)
	eventually(t, "the work waits", func() bool {
		return strings.Contains(s.prints("workload", "show", "default"), "0 of 1 running")
	})
	s.prints("orphans", "dismiss", "--group", "default", "s")
	eventually(t, "status says so", func() bool {
		return strings.Contains(s.prints("status"), "it has no subscriptions")
	})
}

// disagreements returns what the surfaces say that do not tell of the trouble. It reads no more after the first.
func (want *trouble) disagreements(s *service, chat string) (wrong []string) {
	says := func(surface string, text func() string, parts ...string) {
		if wrong != nil {
			return
		}
		got := text()
		for _, part := range parts {
			if !strings.Contains(got, part) {
				wrong = append(wrong, fmt.Sprintf("%s lacks %q: %s", surface, part, got))
			}
		}
	}
	api := func(path string) func() string {
		return func() string { return fmt.Sprint(s.get(path)) }
	}
	page := func(path, id string) func() string { return func() string { return s.reads(path, id) } }
	prints := func(args ...string) func() string { return func() string { return s.prints(args...) } }
	title := func(word string) string { return strings.ToUpper(word[:1]) + word[1:] }

	badgeOf := map[string]string{
		"served": "Running", "stopping": "Handing over", "waiting": "Without a worker", "conflict": "In conflict",
		"failing": "Failing", "stalled": "Stalled",
	}
	says("the workload", api("/v1/workloads/default"), "reason:"+want.what, "state:"+want.health)
	says("the summary", api("/v1/summary"), "reason:"+want.what, "state:"+want.health)
	if want.alarm {
		cause := want.cause
		if want.state == "conflict" { // the alarm names the workers
			cause = "a and b both report s"
		}
		says("the chat", func() string { return chat }, want.what, cause)
		says("the alarms", page("/alarms", "part-alarms"), title(want.what), title(want.health), cause)
	} else {
		says("the chat", func() string { return "[" + chat + "]" }, "[]")
	}
	if want.state != "" {
		says("the subscriptions", api("/v1/workloads/default/subscriptions"), "state:"+want.state, want.cause)
		says("its page", page("/subscriptions/s", "part-subscription"), badgeOf[want.state],
			want.cause)
		says("workload show", prints("workload", "show", "default"),
			" s "+strings.ToLower(badgeOf[want.state]), want.cause)
	}
	if want.alarm && want.state != "" {
		says("the front page", page("/", "part-verdict"), badgeOf[want.state], want.cause)
		says("the group's page", page("/groups/default", "part-verdict"), badgeOf[want.state],
			want.cause)
	}
	says("the banner", page("/events", "headline"), "default is "+want.health+". "+title(want.what))
	badge := title(want.health)
	if strings.Contains(want.what, "is rolling out") {
		badge = "Rolling out"
	}
	says("the groups", page("/", "part-fleet"), badge)
	says("the metric", func() string { return s.fetch("/metrics", nil).text },
		`coordsvc_group_health{group="default",health="`+want.health+`"} 1`)
	says("workload show", prints("workload", "show", "default"), want.health+": "+want.what)
	says("status", prints("status"), want.health+" "+want.what)
	says("status --check", func() string { return strconv.Itoa(operate(s.t, s.url, "status", "--check").code) },
		map[bool]string{true: "7", false: "0"}[want.alarm])
	return wrong
}

var tags = regexp.MustCompile(`<[^>]*>`)

// reads returns the text of one section of a page.
func (s *service) reads(path, id string) string {
	_, rest, _ := strings.Cut(s.fetch(path, nil).text, `<section id="`+id+`"`)
	section, _, _ := strings.Cut(rest, "</section>")
	return strings.Join(strings.Fields(html.UnescapeString(tags.ReplaceAllString("<"+section, ""))), " ")
}

// newChat registers a webhook for Slack with the default events. It returns a function that reads all its messages.
func newChat(t *testing.T, s *service) (read func() string) {
	t.Helper()
	var mu sync.Mutex
	var said string
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		message, err := io.ReadAll(r.Body)
		assert.NoError(t, err)
		mu.Lock()
		defer mu.Unlock()
		said += string(message)
	}))
	t.Cleanup(server.Close)
	require.NotEmpty(t, s.prints("webhook", "add", server.URL, "--format", "slack"))
	return func() string {
		mu.Lock()
		defer mu.Unlock()
		return said
	}
}
