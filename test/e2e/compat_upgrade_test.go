//go:build e2e && engines && compat

package e2e

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/breaks"
	"github.com/coordsvc/coordsvc/test/engine"
	"github.com/coordsvc/coordsvc/test/program"
)

// balanced sends a request as a worker with a list of replicas does: to the next one if one is unavailable.
func balanced(replicas []*service, first int, path string, body object) (status int, answer object) {
	for i := range replicas {
		status, answer, _ = replicas[(first+i)%len(replicas)].try(http.MethodPost, path, body)
		if status != 0 && status != http.StatusServiceUnavailable {
			break
		}
	}
	return status, answer
}

func TestCompatRollingUpgradeAndRollbackUnderLoad(t *testing.T) {
	t.Parallel()
	for _, store := range []string{"Consul", "PostgreSQL", "Kubernetes"} {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			if store == "Kubernetes" {
				k := engine.SharedKubernetes(t)
				_, flags := onKubernetes(t, k)
				checkRollingUpgrade(t, k.URL(), flags...)
				return
			}
			checkRollingUpgrade(t, stores[store](t))
		})
	}
}

func checkRollingUpgrade(t *testing.T, store string, flags ...string) {
	t.Helper()
	const workers, writers = 200, 4
	c := newCluster(t, store, append(flags, "--heartbeat-timeout", "1m", "--leader-wait", "1m")...)
	c.program = program.BaselineCoordsvc(t)
	addresses := []*service{c.start(0), c.start(1), c.start(2)} // they stay the same
	c.replicas = append(c.replicas, addresses...)
	c.leader()
	checkSetup := runManualsSetup(t, addresses)
	fleet := &fleet{t: t, cluster: c, leaving: map[int]bool{}}
	defer fleet.run(workers)()

	var tokens sync.Map // of the acknowledged claims, by id
	var claims atomic.Int64
	var writing sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer func() { stop(); writing.Wait() }()
	for w := range writers {
		id := fmt.Sprint("writer-", w)
		acquire, candidate := "/v1/elections/"+id+"/acquire", object{"identity": id, "ttl_seconds": 60}
		epoch := addresses[0].post(200, acquire, candidate)["epoch"]
		writing.Go(func() {
			for n, pace := 0, time.Tick(20*time.Millisecond); ctx.Err() == nil; n++ {
				_, reply := balanced(addresses, n, "/v1/heartbeats", object{"instance_id": id})
				assert.Equal(t, "healthy", reply["status"], "%v", reply)
				_, term := balanced(addresses, n, acquire, candidate)
				assert.Equal(t, epoch, term["epoch"], "%v", term)
				status, claim := balanced(addresses, n, "/v1/claims",
					object{"instance_id": id, "subscription": fmt.Sprint(id, "-", n)})
				assert.Contains(t, []int{200, 201}, status, "%v", claim)
				tokens.Store(claim["id"], claim["fencing_token"])
				claims.Add(1)
				<-pace
			}
		})
	}
	work := func() {
		until := claims.Load() + 40
		eventually(t, "the writers make progress", func() bool { return claims.Load() >= until })
	}
	left := 0
	rollOut := func(build string) {
		c.program = build
		first := c.leader()
		// The leader goes second, so that either version may succeed it.
		for _, i := range []int{(first + 1) % 3, first, (first + 2) % 3} {
			work()
			fleet.leave(left)
			left++
			c.replicas[i].terminate()
			fleet.replace(i, c.start(i, "--listen", strings.TrimPrefix(addresses[i].url, "http://")))
		}
		work()
	}
	rollOut(binary)
	requireRollbackAllowed(c.replicas[c.leader()])
	rollOut(program.BaselineCoordsvc(t))
	stop()
	writing.Wait()

	s := c.replicas[c.leader()]
	for id, token := range tokens.Range {
		claim := s.get(fmt.Sprint("/v1/claims/", id))
		assert.Equal(t, []any{token, "active"}, []any{claim["fencing_token"], claim["state"]})
	}
	assert.EqualValues(t, workers-left+writers, s.get("/v1/peers?group=default&status=healthy&limit=1")["total"])
	assert.Empty(t, s.events("peer.stale", "group.mass_staleness"))
	assert.Len(t, s.events("orphan.detected"), left)
	checkSetup(s)
}

// runManualsSetup applies a workload and a named pager, leaves an alarm open, and starts a run of a job. The function
// that it returns ends both, and checks that the pager has heard of nothing else.
func runManualsSetup(t *testing.T, replicas []*service) (check func(leader *service)) {
	t.Helper()
	p, servers := newPager(t), replicas[0].url+","+replicas[1].url+","+replicas[2].url
	setup := strings.Replace(pagedSetup(p.URL), "[paged]}", "[paged, jobs]}", 1)
	applySetup(replicas[0], setup+"\n---\n{group: jobs, subscriptions: [], alert_after: 1s}")
	replicas[0].prints("workload", "set", "paged", "heartbeat_timeout=1h")
	staff(replicas[0], "staff-1")
	repeatUntilAlarm(replicas[0], "paged", "subscription.understaffed", func() {})
	job := wrap(t, servers, "cron", `echo ready; until [ -e "$dir/finish" ]; do sleep 0.2; done`,
		"--group", "jobs", "--subscriptions", "backup", "--next-run-within", "25h")
	job.awaitLine("ready")
	return func(leader *service) {
		job.letFinish()
		code, _ := job.awaitExit()
		assert.Zero(t, code)
		assert.Contains(t, leader.prints("workload", "show", "jobs"), "idle")
		assert.Empty(t, leader.get("/v1/events?group=jobs&type=subscription.orphaned")["items"])
		require.Equal(t, []string{"subscription.understaffed"}, openAlarms(leader, "paged"))
		staff(leader, "staff-2")
		eventually(t, "each alert is resolved under its key", func() bool {
			return len(breaks.Lost(p.got("trigger"), p.got("resolve"))) == 0
		})
		assert.Len(t, leader.events("subscription.understaffed"), 1)
		assert.NotContains(t, applySetup(leader, setup), "webhook", "the pager has kept its name")
	}
}

func checkRollback(s *service) operated {
	return operate(s.t, s.url, "store", "check", "--for", program.Baseline().Commit())
}

func requireRollbackAllowed(s *service) {
	got := checkRollback(s)
	require.Zero(s.t, got.code, got.out)
}

// blocker starts to use a feature that blocks a rollback, and follows its remedy.
type blocker struct{ use, remedy func(*service) }

// blockers has a case for each feature that state.registerFeatures adds with addBlocker, by its name.
func blockers() map[string]blocker { return map[string]blocker{} }

func TestCompatEachRemedyLiftsItsBlock(t *testing.T) {
	t.Parallel()
	require.ElementsMatch(t, program.BlockingFeatures(), slices.Collect(maps.Keys(blockers())))
	for name, b := range blockers() {
		store := embeddedKind.empty(t, program.Baseline())
		s := store.serve(t, binary)
		b.use(s)
		got := checkRollback(s)
		require.Equal(t, 1, got.code, name)
		require.Contains(t, got.out, name)
		b.remedy(s)
		requireRollbackAllowed(s)
		s.terminate()
		assert.Positive(t, epochOf(store.serve(t, program.BaselineCoordsvc(t))), "the release leads")
	}
}

// The store has a record of each kind, and this build has changed them since.
func TestCompatRollbackKeepsTheStoredData(t *testing.T) {
	t.Parallel()
	store := embeddedKind.recorded(t, program.Baseline())
	s := store.serve(t, binary)
	continueAll(s, program.Baseline())
	requireRollbackAllowed(s)
	s = reopen(s, store, program.BaselineCoordsvc(t), program.Baseline())
	reopen(s, store, binary, program.Baseline())
}

// The release lacks the outages of stalled work, the measured stops, and the figures of a completion.
func TestCompatRollbackInAnIncident(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir, "--heartbeat-timeout", "1h")
	fillReopenedRollout(s)
	s.prints("workload", "set", "results", "stuck_after=2s")
	repeatUntilAlarm(s, "results", "subscription.stalled", func() { result(s, "frozen", lagOf("frozen", 7, 9)) })
	got := checkRollback(s)
	require.Zero(t, got.code, got.out)
	for _, feature := range []string{"stalled-outages", "measured-stops", "completions"} {
		assert.Contains(t, got.out, feature)
	}

	for _, build := range []string{program.BaselineCoordsvc(t), binary} {
		s.terminate()
		var err error
		s, err = tryServeWith(t, build, nil, dir, "--heartbeat-timeout", "1h")
		require.NoError(t, err)
		repeatUntilAlarm(s, "results", "subscription.stalled", func() { result(s, "frozen", lagOf("frozen", 7, 9)) })
		assert.Equal(t, []string{"subscription.orphaned"}, openAlarms(s, "reopened"))
		assert.Equal(t, "failing", newestRollout(s, "reopened")["verdict"])
	}
	repeatUntil := func() bool {
		result(s, "frozen", lagOf("frozen", 8, 0))
		return len(openAlarms(s, "results")) == 0
	}
	eventually(t, "the repair ends the alarm", repeatUntil)
}

func TestCompatRollbackAfterAKill(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	s := serve(t, dir)
	s.call(http.StatusOK, http.MethodPut, "/v1/workloads/mail", object{"subscriptions": []string{"outbox"}})
	s.kill()
	s, err := tryServeWith(t, program.BaselineCoordsvc(t), nil, dir)
	require.NoError(t, err)
	assert.Equal(t, []any{"outbox"}, s.get("/v1/workloads/mail")["subscriptions"])
}

// The same requests lead to the same series: names, labels and buckets.
func TestCompatMetricSeries(t *testing.T) {
	t.Parallel()
	name := regexp.MustCompile(`(?m)^coordsvc_\w+(\{.*\})?`)
	series := func(t *testing.T, build string) []string {
		s, err := tryServeWith(t, build, nil, t.TempDir(), append([]string{"--stuck-after", "2s"}, timeless...)...)
		require.NoError(t, err)
		s.beat("a", object{"subscriptions": []string{"a"}})
		s.drain("a")
		s.post(201, "/v1/claims", object{"instance_id": "b", "subscription": "a"})
		s.post(200, "/v1/elections/e/acquire", object{"identity": "b", "ttl_seconds": 60})
		fillWorkload(s)
		return name.FindAllString(s.text("/metrics"), -1)
	}
	current := series(t, binary)
	released := series(t, program.BaselineCoordsvc(t))
	require.Greater(t, len(released), 50)
	breaks.Check(t, breaks.Lost(released, current))
}
