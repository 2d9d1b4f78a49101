//go:build e2e

package e2e

import (
	"net/http"
	"regexp"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

const forEver = "exec sleep 600"

func TestWorkloadWaitEndsWithTheRolloutsVerdict(t *testing.T) {
	t.Parallel()
	s := serveEagerly(t)
	agent := func(id, version, script string) *wrapped {
		return wrap(t, s.url, id, script, "--each", "s-{0..3}", "--label", "version="+version)
	}
	wait := func(version, limit string) operated {
		return operate(t, s.url, "workload", "wait", "default", "--version", version, "--wait-timeout", limit)
	}
	s.prints("workload", "set", "default", "stable_for=3s")
	first := agent("first", "v1", "echo shard {index}; "+forEver)
	first.awaitLine("shard 3")
	assert.Contains(t, wait("v1", "1m").out, "v1 is complete")

	early := wait("v2", "1s")
	assert.Equal(t, 5, early.code)
	assert.Contains(t, early.err, "1 on v1")

	agent("old", "v1", forEver)
	awaitJoin(s, "old")
	bad := agent("bad", "v2", "exit 3")
	awaitJoin(s, "bad")
	first.signal(syscall.SIGTERM)
	failed := wait("v2", "1m")
	assert.Equal(t, 6, failed.code)
	assert.Regexp(t, `v2 is failing\n  s-\d failed on bad: .*3`, failed.err)
	name := regexp.MustCompile(`s-\d`).FindString(failed.err)
	assert.Regexp(t, `count against the rollout.* WORKER VERSION HAS NOTE FOR .* IN NEXT`,
		s.prints("workload", "explain", "default", name))
	bad.signal(syscall.SIGTERM)
	bad.awaitExit()

	agent("new", "v3", forEver)
	awaitJoin(s, "new")
	assert.Equal(t, "old is asked to drain old has stopped", s.prints("drain", "old", "--wait"))
	complete := wait("v3", "1m")
	assert.Zero(t, complete.code, complete.err)
	assert.Contains(t, complete.out, "4 of 4 subscriptions")
	assert.Regexp(t, `s-0 running new .* first v1 \d+ .* new v3 \d+ - - ID GROUP `,
		s.prints("workload", "history", "default", "s-0"))
}

func TestWorkloadApplyChecksAllFilesFirstAndListsChangedSettings(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	file := func(text string) string { return savedAs(t, text) }
	guarded := file("group: a\nsubscriptions: ['p-{1..3}']\nwhen_cut_off: stop")
	refused := operate(t, s.url, "workload", "apply", guarded, file("group: b\nsubscriptions: ['p-{5..1}']"))
	assert.Equal(t, 3, refused.code)
	assert.Contains(t, refused.err, "file: line 2: b: subscriptions")
	s.call(http.StatusNotFound, http.MethodGet, "/v1/workloads/a", nil)

	assert.Regexp(t, "^a declared .* b declared",
		s.prints("workload", "apply", guarded, file("group: b\nsubscriptions: []")))
	assert.Equal(t, "a would be declared when_cut_off changes from stop to continue",
		s.prints("workload", "apply", "--dry-run", file("group: a\nsubscriptions: ['p-{1..3}']")))
	assert.Regexp(t, "p-1 paused .* p-2 paused",
		s.prints("workload", "pause", "a", "p-{1..2}", "--reason", "x", "--for", "1d"))
	assert.Contains(t, s.prints("workload", "resume", "a", "--all"), "p-2 without a worker")
	assert.Contains(t, operate(t, s.url, "workload", "retry", "a", "--all").err, "nothing was done")
}

func TestCordonWaitsForASuccessorThatDoesNotStart(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	beat := func(id string, fields object) object {
		return s.beat(id, with(object{"incarnation": "1", "can_serve": []string{"s"}}, fields))
	}
	eventually(t, "a gets it", func() bool { return len(asList(beat("a", nil)["serve"])) == 1 })
	beat("a", object{"subscriptions": []string{"s"}, "follows": beat("a", nil)["revision"]})
	beat("frozen", nil)
	var stopping sync.WaitGroup
	defer stopping.Wait()
	stopping.Go(func() {
		cordoned := func() bool { return s.get("/v1/peers/a")["cordon"] != nil }
		assert.Eventually(t, cordoned, patience, 20*time.Millisecond)
		beat("a", object{"follows": beat("a", object{"subscriptions": []string{"s"}})["revision"]})
	})
	waited := operate(t, s.url, "cordon", "a", "--wait-timeout", "15s")
	assert.Contains(t, waited.err, "a has stopped s, but no other worker runs it yet")
}

func TestMoveAndCordonWaitForTheirEffect(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	wrap(t, s.url, "a", "echo runs; "+forEver, "--each", "s").awaitLine("runs")
	alone := operate(t, s.url, "cordon", "a", "--reason", "heap dump", "--wait-timeout", "1s")
	assert.Equal(t, 5, alone.code)
	assert.Contains(t, alone.err, "a still has 1 of its subscriptions")

	wrap(t, s.url, "b", forEver, "--each", "s")
	assert.Equal(t, "a is cordoned a has no subscriptions", s.prints("cordon", "a", "--wait"))
	assert.Regexp(t, `a healthy .* cordoned`, s.prints("workers"))
	assert.Contains(t, operate(t, s.url, "workload", "move", "default", "s", "--to", "a").err, `"a" is cordoned`)
	assert.Equal(t, "a is not cordoned", s.prints("uncordon", "a"))
	assert.Regexp(t, `s running a - \S+ pinned to a`, s.prints("workload", "move", "default", "s", "--wait"))
	assert.Contains(t, operate(t, s.url, "uncordon", "typo").err, "check --group")
}
