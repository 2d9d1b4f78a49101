//go:build e2e && engines && compat

package e2e

import (
	"net/http"
	"strconv"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// This file writes and checks the records of store format 6.

const (
	billing      = "/v1/workloads/billing"
	looping      = "/v1/workloads/looping"
	invoices     = "/v1/groups/billing/subscriptions/invoices"
	chatTemplate = `{"content": "ü {{text}}"}`
)

// biller sends a heartbeat for the one worker that a version has in the watched group "billing".
func biller(s *service, version string) {
	s.beat("biller-"+version, object{
		"group": "billing", "incarnation": "1", "subscriptions": []string{"invoices"},
		"labels": object{"version": version},
	})
}

func stopBiller(s *service, version string) {
	s.post(202, "/v1/shutdowns", object{
		"group": "billing", "instance_id": "biller-" + version, "incarnation": "1", "intent": "graceful",
		"finished": true,
	})
}

// fillWatchedRollouts writes dismiss_after, two runs that have ended, and an ended and a current rollout.
func fillWatchedRollouts(s *service) {
	s.call(200, http.MethodPut, billing, object{"subscriptions": []string{}, "dismiss_after_seconds": 86400})
	biller(s, "1")
	stopBiller(s, "1")
	biller(s, "2")
	stopBiller(s, "2")
	biller(s, "3")
	// This worker keeps the rollout from completing.
	s.beat("straggler",
		object{"group": "billing", "subscriptions": []string{"refunds"}, "labels": object{"version": "2"}})
	require.Len(s.t, s.get(billing + "/rollouts")["rollouts"], 2)
	require.Len(s.t, s.get(invoices)["runs"], 3)
}

// fillCrashLoop restarts a worker until its subscription has an alarm. The last process stays down.
func fillCrashLoop(s *service) {
	s.call(200, http.MethodPut, looping, object{"subscriptions": []string{}, "alert_after_seconds": 1})
	starts := 0
	eventually(s.t, "the crash loop has raised an alarm", func() bool {
		starts++
		s.beat("looper",
			object{"group": "looping", "incarnation": strconv.Itoa(starts), "subscriptions": []string{"loop"}})
		return len(items(s.t, s.get("/v1/events?type=subscription.orphaned&group=looping"))) > 0
	})
}

// fillEarlierValues replaces the checkpoint of a-1 once more, so that its first value becomes an earlier one.
func fillEarlierValues(s *service) {
	s.call(200, http.MethodPut, accounts+"/checkpoints/a-1", object{"value": 1})
	require.Len(s.t, items(s.t, s.get(accounts+"/former-checkpoints?earlier=true")), 1)
}

// fillReceivers registers a template with reminders, and a dead man's switch.
func fillReceivers(s *service) {
	s.post(201, "/v1/webhooks", object{
		"url": "http://127.0.0.1:1/", "groups": []string{"looping"}, "template": chatTemplate,
		"remind_every_seconds": 14400,
	})
	s.post(201, "/v1/webhooks", object{"url": "http://127.0.0.1:1/", "format": "ping"})
}

// watchedContents leaves out the ended runs and the ended rollout, which are deleted one day.
// TestCompatRecordsLoadWithEveryField compares those.
func watchedContents(s *service) []object {
	all := []object{
		only(s, s.get(billing), "dismiss_after_seconds"),
		only(s, asList(s.get(billing + "/rollouts")["rollouts"])[0].(object), "version from began_at ended_at"),
		only(s, asList(s.get(invoices)["runs"])[0].(object), "instance_id version granted_at"),
	}
	for _, hook := range items(s.t, s.get("/v1/webhooks")) {
		if hook["format"] == "template" {
			all = append(all, only(s, hook, "template remind_every_seconds"))
		}
	}
	return all
}

// continueWatchedHistory checks the recorded values, and that the crash loop still has its alarm.
func continueWatchedHistory(s *service) {
	recorded := watchedContents(s)
	require.Len(s.t, recorded, 4)
	assert.Equal(s.t, object{"dismiss_after_seconds": 86400.0}, recorded[0])
	assert.Subset(s.t, recorded[1], object{"version": "3", "from": []any{"2"}, "ended_at": nil})
	assert.Subset(s.t, recorded[2], object{"instance_id": "biller-3", "version": "3"})
	assert.Equal(s.t, object{"template": chatTemplate, "remind_every_seconds": 14400.0}, recorded[3])
	assert.Contains(s.t, s.prints("alarms"), "looping")
}
