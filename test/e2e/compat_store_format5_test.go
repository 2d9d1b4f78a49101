//go:build e2e && engines && compat

package e2e

import (
	"fmt"
	"net/http"
	"slices"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// This file writes and checks the records of store format 5, and a watched group with its webhooks.

const jobs = "/v1/workloads/jobs"

// mailer sends a heartbeat for a worker of the watched group "mail".
func mailer(s *service, id string, subscriptions ...string) {
	s.beat(id, object{
		"group": "mail", "incarnation": "1", "subscriptions": subscriptions, "labels": object{"version": "1"},
	})
}

// fillWatchedGroup leaves three kinds of orphan in "mail", their alarms, and deliveries that have failed so far.
func fillWatchedGroup(s *service) {
	var hooks []object
	for _, kind := range []object{
		{"event_types": []string{"orphan.detected"}, "description": "mail", "secret": receiverSecret},
		{"format": "slack"},
	} {
		hook := with(object{"url": "http://127.0.0.1:1/", "groups": []string{"mail"}}, kind)
		hooks = append(hooks, s.post(201, "/v1/webhooks", hook))
	}
	mailer(s, "crashed", "outbox")
	mailer(s, "drained", "digests")
	s.post(202, "/v1/shutdowns", object{
		"group": "mail", "instance_id": "drained", "incarnation": "1", "intent": "graceful", "finished": true,
	})
	mailer(s, "living", "receipts", "bounces")
	s.keepBeating("living", always(object{
		"group": "mail", "incarnation": "1", "subscriptions": []string{"receipts"}, "labels": object{"version": "1"},
	}))
	eventually(s.t, "the three orphans have raised alarms", func() bool {
		return len(s.events("subscription.orphaned")) == 3
	})
	eventually(s.t, "each webhook has tried a delivery", func() bool {
		for _, hook := range hooks {
			waiting := pendingDeliveries(s, hook)
			if len(waiting) == 0 || waiting[0]["attempt_count"] == 0.0 {
				return false
			}
		}
		return true
	})
}

func pendingDeliveries(s *service, hook object) []object {
	return items(s.t, s.get(fmt.Sprint("/v1/webhooks/", hook["id"], "/deliveries?status=pending")))
}

// continueWatchedGroup checks that the recorded deliveries arrive, and that a new worker resolves a recorded orphan.
func continueWatchedGroup(s *service, writer program.Release) {
	causes := func() object {
		all := object{}
		for _, orphan := range items(s.t, s.get("/v1/orphans?group=mail&state=open")) {
			all[orphan["subscription"].(string)] = orphan["cause"]
		}
		return all
	}
	want := object{"outbox": "stale", "digests": "terminated", "bounces": "dropped"}
	if writer.AtLeast(program.Format8) {
		want["receipts"] = "stale" // its worker has timed out during fillServiceAlarms
	}
	require.Equal(s.t, want, causes())

	receiver := newReceiver(s.t)
	var recorded []string
	for _, hook := range items(s.t, s.get("/v1/webhooks")) {
		if hook["description"] != "mail" {
			continue
		}
		waiting := pendingDeliveries(s, hook)
		s.call(200, http.MethodPatch, fmt.Sprint("/v1/webhooks/", hook["id"]), object{"url": receiver.URL})
		for _, one := range waiting {
			recorded = append(recorded, one["id"].(string))
			s.post(202, fmt.Sprint("/v1/deliveries/", one["id"], "/retry"), nil)
		}
	}
	require.Len(s.t, recorded, len(want))
	eventually(s.t, "each recorded delivery arrives under its id", func() bool {
		arrived := map[string]bool{}
		for _, one := range receiver.deliveries("orphan.detected") {
			arrived[one.id] = true
		}
		return !slices.ContainsFunc(recorded, func(id string) bool { return !arrived[id] })
	})

	mailer(s, "successor", "outbox")
	eventually(s.t, "the crashed worker's orphan is resolved", func() bool { return causes()["outbox"] == nil })
}

// jobBeat sends a heartbeat for the one worker of the group "jobs".
func jobBeat(s *service, more object) object {
	return s.beat("runner", with(object{"group": "jobs", "incarnation": "1", "can_serve": []string{"nightly"}}, more))
}

// fillStepRecord writes the schedule and the results of a step. Its period is ten years, so that it is never late.
func fillStepRecord(s *service) {
	const period = 10 * 365 * 24 * 3600
	var answer object
	eventually(s.t, "it is granted its step", func() bool {
		answer = jobBeat(s, nil)
		return len(asList(answer["serve"])) == 1
	})
	save := object{
		"subscription": "nightly", "fencing_token": asList(answer["serve"])[0].(object)["fencing_token"], "sequence": 1,
		"json": "12", "step_age_seconds": 60,
		"step": object{
			"every_seconds": period, "timeout_seconds": 900, "due_in_seconds": period - 60,
			"succeeded": 2, "success_age_seconds": 30, "duration_seconds": 30,
			"failed": 1, "error": "Zeitüberschreitung", "error_age_seconds": 120,
		},
	}
	jobBeat(s, object{
		"subscriptions": []string{"nightly"}, "follows": answer["revision"], "checkpoints": []object{save},
	})
	require.Subset(s.t, stepRecord(s), object{"duration_seconds": 30.0, "error": "Zeitüberschreitung"})
}

func stepRecord(s *service) object {
	return only(s, s.get(jobs + "/subscriptions/nightly")["step"].(object),
		"every_seconds due_at not_run_yet succeeded_at duration_seconds errors error error_at")
}

const accounts = "/v1/workloads/accounts"

// fillFormerValues replaces the checkpoint of a-1, and removes the paused member a-2 with its checkpoint.
func fillFormerValues(s *service) {
	s.call(200, http.MethodPut, accounts, object{"subscriptions": []string{}, "keep_removed_seconds": 86400})
	s.call(200, http.MethodPatch, accounts+"/subscriptions", object{
		"put": []object{{"subscription": "a-1"}, {"subscription": "a-2"}},
	})
	s.call(200, http.MethodPut, accounts+"/checkpoints/a-1", object{"value": object{"page": 5000}})
	s.call(200, http.MethodPut, accounts+"/checkpoints/a-1", object{"value": 0})
	s.call(200, http.MethodPut, accounts+"/checkpoints/a-2", object{"value": "ü"})
	s.post(200, accounts+"/subscriptions/a-2/pause", object{"reason": "unpaid"})
	s.call(200, http.MethodPatch, accounts+"/subscriptions", object{"remove": []string{"a-2"}})
	require.Len(s.t, items(s.t, s.get(accounts+"/former-checkpoints")), 2)
}
