//go:build e2e && engines && compat

package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// This file writes and checks the records of store format 9.

// result sends a heartbeat for the worker of one subscription of the group "results".
func result(s *service, subscription string, more object) {
	s.beat(subscription+"-worker",
		with(object{"group": "results", "incarnation": "1", "subscriptions": []string{subscription}}, more))
}

func lagOf(subscription string, position, behindSeconds int) object {
	return object{"work": object{subscription: object{"position": position, "behind_seconds": behindSeconds}}}
}

func messagesOf(succeeded, failed int) object {
	return object{"messages": object{"succeeded": succeeded, "failed": failed}}
}

func newestIncident(s *service, group string) object {
	return items(s.t, s.get("/v1/incidents?group="+group))[0]
}

func newestRollout(s *service, group string) object {
	return asList(s.get("/v1/workloads/" + group + "/rollouts")["rollouts"])[0].(object)
}

// fillBadResults leaves work that is failing, behind and frozen, and a stuck worker. Their incident is acknowledged,
// and open at a pager, whose description has the alert's key.
func fillBadResults(s *service) {
	p := newPager(s.t)
	applySetup(s, fmt.Sprintf(`{group: results, subscriptions: [], alert_after: 1s, max_behind: 1h, stuck_after: 2s}
---
{webhook: on-call, url: %q, format: pagerduty, routing_key: %s, groups: [results]}`, p.URL, strings.Repeat("o", 32)))
	n := 0
	eventually(s.t, "all four have their alarms", func() bool {
		n++
		result(s, "well", messagesOf(20*n, 0))
		result(s, "failing", messagesOf(0, 20*n))
		result(s, "behind", lagOf("behind", n, 7200+n))
		result(s, "frozen", lagOf("frozen", 7, 9))
		result(s, "stuck", object{"in_flight_count": 1, "progress": 7})
		return s.get("/v1/events?group=results&type=subscription.stalled")["total"] == 3.0 &&
			slices.Contains(openAlarms(s, "results"), "subscription.stuck")
	})
	key := p.await(s.t, "trigger")
	s.prints("incidents", "ack", "results", "--note", "looking into it")
	p.await(s.t, "acknowledge")
	eventually(s.t, "the deliveries are stored", func() bool {
		return s.get("/v1/webhooks/on-call/deliveries?status=pending")["total"] == 0.0
	})
	s.call(200, http.MethodPatch, "/v1/webhooks/on-call", object{"description": key, "url": "http://127.0.0.1:1/"})
}

// fillPastIncidents lets the worker of "recovered" crash twice. The incidents and the daily totals are deleted one
// day, so only TestCompatRecordsLoadWithEveryField compares them.
func fillPastIncidents(s *service) {
	s.prints("workload", "set", "recovered", "alert_after=2s")
	for _, subscription := range []string{"first", "second"} {
		worker := object{"group": "recovered", "incarnation": "1", "subscriptions": []string{subscription}}
		s.beat(subscription+"-1", worker)
		s.post(202, "/v1/shutdowns", object{
			"group": "recovered", "instance_id": subscription + "-1", "incarnation": "1", "intent": "health_failure",
			"finished": true,
		})
		repeatUntilAlarm(s, "recovered", "subscription.orphaned", func() {})
		s.beat(subscription+"-2", worker)
		eventually(s.t, "it has ended", func() bool { return newestIncident(s, "recovered")["ended_at"] != nil })
	}
}

// deployed sends a heartbeat for the one worker that a version has in a group.
func deployed(s *service, group, version string, more object) {
	s.beat("worker-"+version, with(object{
		"group": group, "incarnation": "1", "subscriptions": []string{"work"}, "labels": object{"version": version},
	}, more))
}

// replaceFirstVersion lets version 1 of a group run, and end in order.
func replaceFirstVersion(s *service, group string) {
	s.prints("workload", "set", group, "alert_after=1s", "stable_for=3s")
	deployed(s, group, "1", messagesOf(100, 0))
	s.post(202, "/v1/shutdowns", object{
		"group": group, "instance_id": "worker-1", "incarnation": "1", "intent": "graceful", "finished": true,
	})
}

// fillReopenedRollout completes a rollout, and then gets its version into a crash loop.
func fillReopenedRollout(s *service) {
	replaceFirstVersion(s, "reopened")
	eventually(s.t, "the rollout is complete", func() bool {
		deployed(s, "reopened", "2", nil)
		return newestRollout(s, "reopened")["ended_at"] != nil
	})
	starts := 1
	repeatUntilAlarm(s, "reopened", "subscription.orphaned", func() {
		starts++
		deployed(s, "reopened", "2", object{"incarnation": strconv.Itoa(starts)})
	})
	eventually(s.t, "it is failing", func() bool { return newestRollout(s, "reopened")["verdict"] == "failing" })
}

// fillRolloutOfFailingMessages deploys a version whose messages all fail.
func fillRolloutOfFailingMessages(s *service) {
	replaceFirstVersion(s, "rejects")
	s.prints("workload", "set", "rejects", "stable_for=1m")
	failed := 0
	eventually(s.t, "the rollout is failing", func() bool {
		failed += 20
		deployed(s, "rejects", "2", messagesOf(0, failed))
		return strings.Contains(s.prints("rollouts", "rejects"), "failing")
	})
}

func runningJob() object {
	return object{"group": "running-job", "incarnation": "1", "next_run_within_seconds": 40 * 24 * 3600}
}

// fillRunningJob begins a run. On the embedded store, only the log has it.
func fillRunningJob(s *service) {
	s.beat("cron", with(runningJob(), object{"subscriptions": []string{"backup"}}))
}

func incidentContents(s *service) []object {
	return []object{
		only(s, s.get("/v1/webhooks/on-call"), "name format description"),
		only(s, newestIncident(s, "results"), "id opened_at ended_at subscriptions acknowledgement"),
		only(s, s.get("/v1/workloads/results"), "max_behind_seconds"),
		only(s, newestRollout(s, "reopened"), "version from began_at"),
		only(s, newestRollout(s, "rejects"), "version from began_at ended_at"),
	}
}

// continueIncidents repairs the recorded faults. The pager must hear of nothing but the alert that it has.
func continueIncidents(s *service) {
	recorded := incidentContents(s)
	assert.ElementsMatch(s.t, []string{"failing", "behind", "frozen", "stuck"}, recorded[1]["subscriptions"])
	assert.Subset(s.t, recorded[1]["acknowledgement"], object{"note": "looking into it"})
	assert.ElementsMatch(s.t, []string{"subscription.stalled", "subscription.stuck"}, openAlarms(s, "results"))
	assert.Contains(s.t, s.prints("rollouts", "rejects"), "failing")

	p, key := newPager(s.t), recorded[0]["description"].(string)
	s.call(200, http.MethodPatch, "/v1/webhooks/on-call", object{"url": p.URL})
	n := 0
	eventually(s.t, "the alert is resolved", func() bool {
		n++
		result(s, "failing", messagesOf(1_000_000*n, 0))
		result(s, "behind", lagOf("behind", 1_000_000+n, 0))
		result(s, "frozen", lagOf("frozen", 7+n, 0))
		result(s, "stuck", object{"in_flight_count": 0, "progress": 7 + n})
		return len(p.got("resolve")) > 0
	})
	assert.Equal(s.t, []string{key}, slices.Compact(append(p.got("trigger"), p.got("resolve")...)))
	require.Empty(s.t, openAlarms(s, "results"))

	s.post(202, "/v1/shutdowns",
		with(runningJob(), object{"instance_id": "cron", "intent": "graceful", "finished": true}))
	assert.Contains(s.t, s.prints("workload", "history", "running-job", "backup"), "cron - succeeded")
}
