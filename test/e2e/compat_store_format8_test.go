//go:build e2e && engines && compat

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// This file writes and checks the records of store format 8, and an open alarm of each kind.

// pager is a receiver that stands in for PagerDuty.
type pager struct {
	*httptest.Server

	mu sync.Mutex
	// keys has the deduplication keys of the calls, by their action.
	keys map[string][]string
}

func newPager(t *testing.T) *pager {
	t.Helper()
	p := &pager{keys: map[string][]string{}}
	p.Server = httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var call struct {
			Action string `json:"event_action"`
			Key    string `json:"dedup_key"`
		}
		assert.NoError(t, json.NewDecoder(r.Body).Decode(&call))
		p.mu.Lock()
		defer p.mu.Unlock()
		p.keys[call.Action] = append(p.keys[call.Action], call.Key)
	}))
	t.Cleanup(p.Close)
	return p
}

func (p *pager) got(action string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.keys[action])
}

func (p *pager) await(t *testing.T, action string) (key string) {
	t.Helper()
	eventually(t, "the pager gets a call to "+action, func() bool { return len(p.got(action)) > 0 })
	return p.got(action)[0]
}

// applySetup applies a file as the manual's pipeline does.
func applySetup(s *service, text string) string {
	file := filepath.Join(s.t.TempDir(), "setup.yaml")
	require.NoError(s.t, os.WriteFile(file, []byte(text), 0o600))
	return s.prints("apply", "-f", file, "--source", "repo")
}

// pagedSetup has a group that needs two workers, and its pager.
func pagedSetup(url string) string {
	return fmt.Sprintf(`{group: paged, subscriptions: [orders], shared_subscriptions: true, min_workers: 2, alert_after: 1s}
---
{webhook: pager, url: %q, format: pagerduty, routing_key: %s, groups: [paged]}`, url, strings.Repeat("k", 32))
}

func staff(s *service, id string) {
	s.beat(id, object{"group": "paged", "incarnation": "1", "subscriptions": []string{"orders"}})
}

func openAlarms(s *service, group string) (types []string) {
	for _, alarm := range alarmsOf(s) {
		if group == "" || alarm["group"] == group {
			types = append(types, alarm["type"].(string))
		}
	}
	return types
}

func alarmsOf(s *service) []object {
	var list object
	require.NoError(s.t, json.Unmarshal([]byte(s.prints("alarms", "-o", "json")), &list))
	return items(s.t, list)
}

// repeatUntilAlarm repeats an action until a group has an alarm. With the group "", it may be the service's.
func repeatUntilAlarm(s *service, group, kind string, action func()) {
	for began := time.Now(); !slices.Contains(openAlarms(s, group), kind); time.Sleep(300 * time.Millisecond) {
		require.Less(s.t, time.Since(began), 5*time.Minute, "%s is not raised in %q", kind, group)
		action()
	}
}

// fillPagedGroup leaves an open alert at PagerDuty, and keeps its key in the webhook's description.
func fillPagedGroup(s *service) {
	p := newPager(s.t)
	staff(s, "staff-1")
	applySetup(s, pagedSetup(p.URL))
	key := p.await(s.t, "trigger")
	eventually(s.t, "the delivery is stored", func() bool {
		return s.get("/v1/webhooks/pager/deliveries?status=delivered")["total"] == 1.0
	})
	s.call(200, http.MethodPatch, "/v1/webhooks/pager", object{"description": key, "url": "http://127.0.0.1:1/"})
}

// runJob reports a whole run of a job.
func runJob(s *service, group, incarnation, intent string) {
	run := object{"group": group, "incarnation": incarnation, "next_run_within_seconds": 40 * 24 * 3600}
	s.beat("cron", with(run, object{"subscriptions": []string{"backup"}}))
	s.post(202, "/v1/shutdowns", with(run, object{"instance_id": "cron", "intent": intent, "finished": true}))
}

// fillJobs leaves a job that is idle, and one that has failed.
func fillJobs(s *service) {
	runJob(s, "idle-job", "1", "graceful")
	s.prints("workload", "set", "failed-job", "alert_after=1s")
	runJob(s, "failed-job", "1", "health_failure")
	repeatUntilAlarm(s, "failed-job", "subscription.orphaned", func() {})
}

// fillReplacement leaves a replacement that runs the work of a crashed worker.
func fillReplacement(s *service) {
	worker := object{"group": "reports", "incarnation": "1", "subscriptions": []string{"daily"}}
	s.beat("reporter", worker)
	s.post(202, "/v1/shutdowns", object{
		"group": "reports", "instance_id": "reporter", "incarnation": "1", "intent": "health_failure", "finished": true,
	})
	eventually(s.t, "the replacement may start", func() bool {
		request := object{"group": "reports", "instance_id": "stand-in", "subscriptions": []string{"daily"}}
		return s.post(200, "/v1/replacements", request)["outcome"] == "start"
	})
	s.beat("stand-in", with(worker, object{"replacement": true}))
}

// fillWorkerAlarms leaves two workers in conflict, one that is stuck, and one that is overdue.
func fillWorkerAlarms(s *service) {
	s.prints("workload", "set", "troubled", "alert_after=1s", "heartbeat_timeout=10s", "stuck_after=2s")
	busy := func(id, subscription string, more object) {
		s.beat(id, with(object{"group": "troubled", "incarnation": "1", "subscriptions": []string{subscription}}, more))
	}
	busy("late", "slow", nil)
	s.post(202, "/v1/shutdowns", object{
		"group": "troubled", "instance_id": "late", "incarnation": "1", "intent": "graceful",
		"drain_timeout_seconds": 1,
	})
	beat := func() {
		busy("rival-1", "contested", nil)
		busy("rival-2", "contested", nil)
		busy("hung", "blocked", object{"in_flight_count": 1, "progress": 7})
		busy("late", "slow", object{"in_flight_count": 1})
	}
	for _, kind := range []string{"subscription.conflict", "subscription.stuck", "subscription.overdue"} {
		repeatUntilAlarm(s, "troubled", kind, beat)
	}
	s.prints("workload", "set", "troubled", "heartbeat_timeout=1h")
	beat()
}

// follow sends a placed worker's heartbeat, which reports all that the previous answer has listed.
func follow(s *service, id string, previous, fields object) (answer object) {
	names := []any{}
	for _, share := range asList(previous["serve"]) {
		names = append(names, share.(object)["subscription"])
	}
	return s.beat(id, with(object{"incarnation": "1", "follows": previous["revision"], "subscriptions": names}, fields))
}

// fillUnsavedAlarm saves two checkpoints in a group that has room for one.
func fillUnsavedAlarm(s *service) {
	s.prints("workload", "set", "full", "alert_after=1s")
	var answer object
	repeatUntilAlarm(s, "full", "subscription.unsaved", func() {
		saves := []object{}
		for _, share := range asList(answer["serve"]) {
			saves = append(saves, with(only(s, share.(object), "subscription fencing_token"),
				object{"sequence": 1, "json": "1"}))
		}
		answer = follow(s, "saver", answer,
			object{"group": "full", "can_serve": []string{"c{0..1}"}, "checkpoints": saves})
	})
}

// fillFailingRollout moves a subscription to a version whose handler always fails.
func fillFailingRollout(s *service) {
	version := func(v string) object {
		return object{"group": "broken", "can_serve": []string{"b"}, "labels": object{"version": v}}
	}
	var good, bad object
	eventually(s.t, "the old version runs it", func() bool {
		good = follow(s, "good", good, version("1"))
		return s.get("/v1/workloads/broken/subscriptions/b")["condition"] == "served"
	})
	bad = follow(s, "bad", bad, version("2"))
	s.post(200, "/v1/workloads/broken/subscriptions/b/move", object{"to": "bad"})
	repeatUntilAlarm(s, "broken", "subscription.rollout_failing", func() {
		good = follow(s, "good", good, version("1"))
		failure := object{}
		if len(asList(bad["serve"])) > 0 {
			failure = object{"subscriptions": []string{}, "cannot": object{"b": "no such column"}}
		}
		bad = follow(s, "bad", bad, with(version("2"), failure))
	})
}

// fillRewoundAlarm restores a backup over a newer checkpoint. It comes first, because a restore drops all workers.
func fillRewoundAlarm(t *testing.T, store storeCopy, build string) {
	t.Helper()
	backup := filepath.Join(t.TempDir(), backupFile)
	s := store.serve(t, build)
	s.prints("workload", "add", "restored", "r")
	s.prints("workload", "pause", "restored", "r", "--reason", "it has no worker")
	for value := range 2 {
		s.prints("workload", "checkpoint", "restored", "r", "--set", strconv.Itoa(value))
		if value == 0 {
			output(t, build, "store", "backup", backup, "--server", s.url)
		}
	}
	s.terminate()
	output(t, build, append([]string{"store", "restore", backup, "--replace"}, store.flags...)...)
	s = store.serve(t, build)
	repeatUntilAlarm(s, "restored", "subscription.rewound", func() {})
	s.terminate()
}

// fillServiceAlarms keeps restarting the service, and then gives it a bus that is down. It comes last, because these
// alarms end with their causes.
func fillServiceAlarms(t *testing.T, store storeCopy, build string, flags []string) {
	t.Helper()
	s := store.serve(t, build, flags...)
	for !slices.Contains(openAlarms(s, ""), "detection.suspended") {
		time.Sleep(6 * time.Second)
		s.terminate()
		s = store.serve(t, build, flags...)
	}
	s.terminate()
	s = store.serve(t, build, append(flags, "--bus-url", "amqp://127.0.0.1:1/")...)
	repeatUntilAlarm(s, "", "bus.unavailable", func() {})
	if store.crowd != nil {
		repeatUntilAlarm(s, "", "store.filling", store.crowd)
	}
	require.Subset(t, openAlarms(s, ""), []string{
		"subscription.conflict", "subscription.unserved", "subscription.stalled", "subscription.orphaned",
		"subscription.overdue", "subscription.stuck", "subscription.understaffed", "subscription.rollout_failing",
		"subscription.rewound", "subscription.unsaved", "detection.suspended", "webhook.broken",
	})
	fillRunningJob(s)
	store.leave(s)
}

// alarmedWork leaves out the alarms that time ends, such as subscription.rewound and those of the service.
// TestCompatRecordsLoadWithEveryField compares those.
func alarmedWork(s *service) []object {
	all := []object{
		only(s, s.get("/v1/workloads/paged"), "min_workers source"),
		only(s, s.get("/v1/webhooks/pager"), "name source format description"),
		only(s, s.get("/v1/peers/stand-in?group=reports"), "replacement status subscriptions"),
	}
	for _, alarm := range alarmsOf(s) {
		if slices.Contains([]any{"paged", "failed-job", "troubled", "full"}, alarm["group"]) {
			all = append(all, only(s, alarm, "group type since"))
		}
	}
	return all
}

// continueAlarmedWork checks that the recorded alert is resolved under its key, that a good run ends the job's alarm,
// and that the replacement hands its work back.
func continueAlarmedWork(s *service) {
	recorded := alarmedWork(s)
	assert.Equal(s.t, object{"min_workers": 2.0, "source": "repo"}, recorded[0])
	assert.Subset(s.t, openAlarms(s, "troubled"),
		[]string{"subscription.conflict", "subscription.stuck", "subscription.overdue"})
	assert.Equal(s.t, []string{"subscription.unsaved"}, openAlarms(s, "full"))

	p := newPager(s.t)
	s.call(200, http.MethodPatch, "/v1/webhooks/pager", object{"url": p.URL})
	key := recorded[1]["description"].(string)
	assert.Equal(s.t, key, p.await(s.t, "trigger"))
	staff(s, "staff-2")
	eventually(s.t, "the alert is resolved", func() bool { return slices.Contains(p.got("resolve"), key) })

	require.Equal(s.t, []string{"subscription.orphaned"}, openAlarms(s, "failed-job"))
	assert.Contains(s.t, s.prints("workload", "history", "failed-job", "backup"), "cron - failed")
	assert.Contains(s.t, s.prints("workload", "history", "idle-job", "backup"), "cron - succeeded")
	runJob(s, "failed-job", "2", "graceful")
	eventually(s.t, "the job's alarm has ended", func() bool { return openAlarms(s, "failed-job") == nil })

	worker := object{"group": "reports", "incarnation": "1", "subscriptions": []string{"daily"}}
	s.beat("next-reporter", worker)
	assert.Len(s.t, s.beat("stand-in", with(worker, object{"replacement": true}))["lost"], 1)
}
