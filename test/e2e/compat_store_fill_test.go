//go:build e2e && engines && compat

package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// fillStore writes records of many kinds, a compressed one among them.
func fillStore(s *service) {
	s.post(201, "/v1/webhooks", object{"url": "http://127.0.0.1:1/", "event_types": []string{"orphan.*"}})
	s.post(201, "/v1/silences", object{"instance_id": "back", "duration_seconds": 60, "reason": "maintenance"})
	many := []string{"twice"}
	for i := range 200 {
		many = append(many, fmt.Sprint("partition-", i))
	}
	s.beat("large/ü", object{"subscriptions": many, "labels": object{"zone": "a"}})
	s.beat("survivor", object{"subscriptions": []string{"twice"}})
	for _, id := range []string{"back", "gone"} {
		s.beat(id, object{"subscriptions": []string{id + "-1", id + "-2"}, "incarnation": "1"})
		s.post(202, "/v1/shutdowns", object{"instance_id": id, "intent": "preemption", "metadata": object{"node": 7}})
		s.beat(id, object{"subscriptions": []string{}, "in_flight_count": 0})
	}
	s.beat("back", object{"subscriptions": []string{"back-1", "back-2"}, "incarnation": "2"})
	s.post(201, "/v1/claims", object{"instance_id": "survivor", "subscription": "gone-1"})
	s.post(200, fmt.Sprint("/v1/plans/", s.post(201, "/v1/plans", object{})["id"], "/apply"), object{})
	s.post(201, "/v1/peers/back/directives", object{"type": "drain"})
	s.post(200, "/v1/elections/report/acquire", object{"identity": "survivor", "ttl_seconds": 3600})
}

// placedBeat sends a heartbeat for the one worker of the group "shop". It reports what the previous answer listed.
func placedBeat(s *service, previous object) (answer object) {
	return follow(s, "placed", previous, object{
		"group": "shop", "can_serve": []string{"p{0..2}"}, "labels": object{"version": "1"},
		"work": object{"p0": object{"position": 7, "behind_seconds": 9}},
	})
}

// fillWorkload writes the records of format 2. p0 is stalled, p1 is served, p2 is paused, and u is unserved.
func fillWorkload(s *service) {
	s.call(200, http.MethodPut, "/v1/workloads/shop", object{
		"subscriptions": []string{"p{0..2}", "u"}, "alert_after_seconds": 1, "start_within_seconds": 900,
		"return_within_seconds": 20, "when_cut_off": "stop",
	})
	s.post(200, "/v1/workloads/shop/subscriptions/p2/pause", object{"reason": "Störung"})
	// This pause ends one day, so only TestCompatRecordsLoadWithEveryField compares it.
	s.call(200, http.MethodPut, "/v1/workloads/watched", object{"subscriptions": []string{"w"}, "place": false})
	s.post(200, "/v1/workloads/watched/subscriptions/w/pause", object{"reason": "for now", "duration_seconds": 600})
	var answer object
	eventually(s.t, "both alarms are raised", func() bool {
		answer = placedBeat(s, answer)
		return len(s.events("subscription.stalled")) > 0 && len(s.events("subscription.unserved")) > 0
	})
}

// continueWorkload checks that the worker keeps its tokens, and that a resumed subscription gets a larger one.
func continueWorkload(s *service) {
	const list = "/v1/workloads/shop/subscriptions"
	stored := items(s.t, s.get(list))
	require.Len(s.t, stored, 4)
	var kept []any
	for _, p := range stored[:2] {
		assert.Equal(s.t, "served", p["condition"])
		kept = append(kept, object{"subscription": p["subscription"], "fencing_token": p["fencing_token"]})
	}
	answer := placedBeat(s, object{"serve": kept})
	assert.Equal(s.t, kept, answer["serve"])
	assert.Equal(s.t, true, items(s.t, s.get(list))[0]["stalled"])
	assert.Equal(s.t, "Störung", stored[2]["pause"].(object)["reason"])
	assert.Equal(s.t, "unserved", stored[3]["condition"])

	s.post(200, list+"/p2/resume", object{})
	eventually(s.t, "the worker is given p2", func() bool {
		answer = placedBeat(s, answer)
		return len(asList(answer["serve"])) == 3
	})
	assert.Greater(s.t, asList(answer["serve"])[2].(object)["fencing_token"], stored[1]["fencing_token"])
	placedBeat(s, answer) // a start that is not reported gets a new token from the next leader
}

const tenants = "/v1/workloads/tenants"

// fillHistory writes the records of format 3: members with configs, a run that has ended, and encrypted secrets. The
// audit has these changes, and the earlier ones.
func fillHistory(s *service) {
	s.call(200, http.MethodPatch, tenants+"/subscriptions", object{"put": []object{
		{"subscription": "t-1", "config": object{"url": "https://ü.example", "n": 1}}, {"subscription": "t-2"},
	}})
	beat := func(more object) object {
		return s.beat("poller", with(object{
			"group": "tenants", "incarnation": "1", "can_serve": []string{"t-{..}"}, "labels": object{"version": "7"},
		}, more))
	}
	eventually(s.t, "it gets both members", func() bool { return len(asList(beat(nil)["serve"])) == 2 })
	beat(object{"subscriptions": []string{"t-1", "t-2"}, "follows": beat(nil)["revision"]})
	s.post(200, tenants+"/subscriptions/t-1/pause", object{"reason": "ends the run"})
	running := object{"subscriptions": []string{"t-1", "t-2"}}
	beat(object{"subscriptions": []string{"t-2"}, "follows": beat(running)["revision"]})
	eventually(s.t, "the run has ended", func() bool {
		return asList(s.get(tenants + "/subscriptions/t-1")["runs"])[0].(object)["ended_at"] != nil
	})
	s.post(201, "/v1/webhooks", object{
		"url": "http://127.0.0.1:1/", "event_types": []string{"store.*"}, "description": "signed",
		"secret": receiverSecret, "headers": object{"Authorization": "Bearer recorded"},
	})
}

// continueHistory checks the recorded values, and that the encrypted secret still signs a delivery.
func continueHistory(s *service, writer program.Release) {
	member := s.get(tenants + "/subscriptions/t-1")
	assert.Equal(s.t, object{"url": "https://ü.example", "n": 1.0}, member["config"])
	assert.Subset(s.t, asList(member["runs"])[0], object{"instance_id": "poller", "version": "7"})
	webhooks := 2
	if writer.AtLeast(program.Format4) {
		webhooks++ // a team's
	}
	if writer.AtLeast(program.Format5) {
		webhooks += 2 // those of the watched group
	}
	if writer.AtLeast(program.Format6) {
		webhooks += 2 // the template and the dead man's switch
	}
	if writer.AtLeast(program.Format7) {
		webhooks++ // the lost group's
	}
	assert.EqualValues(s.t, webhooks, s.get("/v1/audit?action=webhook.create")["total"])
	receiver := newReceiver(s.t)
	for _, hook := range items(s.t, s.get("/v1/webhooks")) {
		if hook["description"] == "signed" {
			path := fmt.Sprint("/v1/webhooks/", hook["id"])
			s.call(200, http.MethodPatch, path, object{"url": receiver.URL})
			s.post(202, path+"/test", nil)
		}
	}
	eventually(s.t, "a signed delivery arrives", func() bool { return len(receiver.deliveries("webhook.test")) > 0 })
}

// contents is what the API shows of a store, without the fields that follow the clock or the newest heartbeat.
func contents(s *service, writer program.Release) map[string][]object {
	lists := map[string]string{
		"peers":                     "instance_id status subscriptions labels incarnation shutdown first_seen",
		"orphans":                   "id subscription instance_id cause state resolution opened_at",
		"claims":                    "id subscription instance_id fencing_token state ready",
		"elections":                 "name current_leader epoch state",
		"assignments":               "id target_instance_id subscriptions",
		"webhooks":                  "id url event_types",
		"events?type=peer.draining": "id timestamp data",
	}
	all := map[string][]object{}
	if writer.AtLeast(program.Format2) {
		lists["workloads/shop/subscriptions"] = "subscription condition phase since owner fencing_token pause"
		all["workload"] = []object{only(s, s.get("/v1/workloads/shop"),
			"subscriptions alert_after_seconds start_within_seconds return_within_seconds place when_cut_off updated_at")}
	}
	if writer.AtLeast(program.Format3) {
		lists["workloads/tenants/members"] = "subscription"
		lists["audit"] = "id at via action group changes"
		all["member"] = []object{only(s, s.get(tenants+"/subscriptions/t-1"), "config runs pause")}
	}
	if writer.AtLeast(program.Format4) {
		lists["webhooks"] += " groups"
		lists["workloads/feeds/checkpoints"] = "subscription value stepped_at saved_at saved_by"
		all["rollout"] = []object{currentRollout(s)}
	}
	if writer.AtLeast(program.Format5) {
		all["step"] = []object{stepRecord(s)}
	}
	if writer.AtLeast(program.Format6) {
		all["watched"] = watchedContents(s)
	}
	if writer.AtLeast(program.Format7) {
		all["teams"] = teamContents(s)
	}
	if writer.AtLeast(program.Format8) {
		all["alarmed work"] = alarmedWork(s)
	}
	if writer.AtLeast(program.Format9) {
		all["incidents"] = incidentContents(s)
	}
	for list, fields := range lists {
		for _, item := range items(s.t, s.get("/v1/"+list)) {
			// The failing rollout leaves a subscription dropped, which becomes an orphan an hour later.
			if list != "orphans" || item["group"] != "broken" {
				all[list] = append(all[list], only(s, item, fields))
			}
		}
		require.NotEmpty(s.t, all[list], list)
	}
	return withoutJobRuns(all)
}

// withoutJobRuns leaves out the runs that format 8 has listed as workers and orphans. Their jobs have their results.
func withoutJobRuns(lists map[string][]object) map[string][]object {
	for _, list := range []string{"peers", "orphans"} {
		lists[list] = slices.DeleteFunc(lists[list], func(item object) bool {
			id, _, _ := strings.Cut(fmt.Sprint(item["instance_id"]), "#")
			return id == "cron"
		})
	}
	return lists
}

// only returns the named fields of an item, which must have them all.
func only(s *service, item object, fields string) object {
	kept := object{}
	for field := range strings.FieldsSeq(fields) {
		require.Contains(s.t, item, field)
		kept[field] = item[field]
	}
	for _, change := range asList(kept["changes"]) { // up to format 8, the changes in the audit have no labels
		delete(change.(object), "label")
	}
	return kept
}
