//go:build e2e && engines && compat

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// This file writes and checks the records of store format 7.

const (
	canary = "/v1/workloads/canary"
	// teamSettings are the settings that a team gives its own group.
	teamSettings = "shared_subscriptions heartbeat_timeout_seconds stuck_after_seconds"
)

// fillLostGroup lets the only worker of a group with dismiss_after crash. The group's chat refuses the alarm for good,
// so its webhook is broken.
func fillLostGroup(s *service) {
	chat := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusGone)
	}))
	defer chat.Close()
	hook := s.post(201, "/v1/webhooks", object{"url": chat.URL, "groups": []string{"lost"}, "format": "slack"})
	s.call(200, http.MethodPut, "/v1/workloads/lost", object{
		"subscriptions": []string{}, "dismiss_after_seconds": 1, "alert_after_seconds": 1,
		"heartbeat_timeout_seconds": 5, "min_workers": 0,
	})
	s.beat("last", object{"group": "lost", "incarnation": "1", "subscriptions": []string{"cleanup"}})
	eventually(s.t, "the chat's webhook is broken", func() bool {
		return !s.get(fmt.Sprint("/v1/webhooks/", hook["id"]))["enabled"].(bool)
	})
}

// fillCanary writes a team's own settings, and a rollout that is on hold two minutes later.
func fillCanary(s *service) {
	s.call(200, http.MethodPut, canary, object{
		"subscriptions": []string{}, "shared_subscriptions": true, "heartbeat_timeout_seconds": 7200,
		"stuck_after_seconds": 900,
	})
	for _, version := range []string{"1", "2"} {
		consume(s, version)
	}
	require.Len(s.t, s.get(canary + "/rollouts")["rollouts"], 1)
}

// consume sends a heartbeat for the one worker that a version has in the group "canary".
func consume(s *service, version string) {
	s.beat("consumer-"+version, object{
		"group": "canary", "incarnation": "1", "subscriptions": []string{"queue"}, "labels": object{"version": version},
	})
}

func teamContents(s *service) []object {
	all := []object{
		only(s, s.get(canary), teamSettings),
		only(s, asList(s.get(canary + "/rollouts")["rollouts"])[0].(object), "version from began_at ended_at"),
		only(s, s.get("/v1/groups/lost")["health"].(object), "state since"),
	}
	for _, hook := range items(s.t, s.get("/v1/webhooks")) {
		if !hook["enabled"].(bool) {
			all = append(all, only(s, hook, "groups format disabled_reason"))
		}
	}
	return all
}

// continueTeams checks the recorded values, and that the lost group, the webhook and the rollout can each recover.
func continueTeams(s *service) {
	recorded := teamContents(s)
	require.Len(s.t, recorded, 4)
	assert.Equal(s.t,
		object{"shared_subscriptions": true, "heartbeat_timeout_seconds": 7200.0, "stuck_after_seconds": 900.0},
		recorded[0])
	assert.Subset(s.t, recorded[1], object{"version": "2", "from": []any{"1"}, "ended_at": nil})
	assert.Equal(s.t, "down", recorded[2]["state"])
	assert.Contains(s.t, s.prints("alarms"), "webhook.broken")

	for _, hook := range items(s.t, s.get("/v1/webhooks")) {
		if !hook["enabled"].(bool) {
			s.prints("webhook", "set", hook["id"].(string), "--enabled", "--url", acceptingChat(s))
		}
	}
	s.beat("next", object{"group": "lost", "incarnation": "1", "subscriptions": []string{"cleanup"}})
	eventually(s.t, "both alarms have ended", func() bool {
		return len(s.events("webhook.broken_ended")) > 0 &&
			s.get("/v1/groups/lost")["health"].(object)["state"] == "fine"
	})
	s.keepBeating("next", always(object{"group": "lost", "incarnation": "1", "subscriptions": []string{"cleanup"}}))

	s.post(202, "/v1/shutdowns", object{
		"group": "canary", "instance_id": "consumer-1", "incarnation": "1", "intent": "graceful", "finished": true,
	})
	eventually(s.t, "the promoted canary is complete", func() bool {
		consume(s, "2")
		return asList(s.get(canary + "/rollouts")["rollouts"])[0].(object)["ended_at"] != nil
	})
}

// acceptingChat returns the URL of a receiver that accepts every message.
func acceptingChat(s *service) string {
	chat := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	s.t.Cleanup(chat.Close)
	return chat.URL
}
