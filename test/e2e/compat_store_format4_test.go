//go:build e2e && engines && compat

package e2e

import (
	"net/http"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// This file writes and checks the records of store format 4.

const (
	feeds     = "/v1/workloads/feeds"
	feedValue = `{"page":41,"cursor":"ü"}`
)

// fillTeam registers a team's webhook. That takes a service of its own, which asks for tokens.
func fillTeam(t *testing.T, store storeCopy, build string) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	token := newToken(t, file, "admin", "--group-pattern", "feed*")
	s := store.serve(t, build, "--auth-file", file, "--webhook-allow-networks", "127.0.0.1")
	s.with(token).post(201, "/v1/webhooks", object{
		"url": "http://127.0.0.1:1/", "groups": []string{"feeds"}, "event_types": []string{"store.*"},
	})
	s.terminate()
}

// feedBeat sends a heartbeat for the one worker that a version has in the group "feeds".
func feedBeat(s *service, version string, more object) object {
	return s.beat("feeder-"+version, with(object{
		"group": "feeds", "incarnation": "1", "can_serve": []string{"f"}, "labels": object{"version": version},
	}, more))
}

// startFeed waits until a worker is granted f, and reports it as running with a new checkpoint.
func startFeed(s *service, version string, save object) (grant object) {
	var answer object
	eventually(s.t, "it is granted f", func() bool {
		answer = feedBeat(s, version, nil)
		return len(asList(answer["serve"])) == 1
	})
	grant = asList(answer["serve"])[0].(object)
	id := object{"subscription": "f", "fencing_token": grant["fencing_token"], "sequence": 1.0}
	answer = feedBeat(s, version, object{
		"subscriptions": []string{"f"}, "follows": answer["revision"], "checkpoints": []object{with(save, id)},
	})
	require.Equal(s.t, []any{id}, answer["saved"])
	return grant
}

// fillSteps writes a worker's checkpoint with its schedule, an operator's checkpoint, an ended and a current rollout.
func fillSteps(s *service) {
	startFeed(s, "1", object{"json": feedValue, "step_age_seconds": 600})
	s.call(200, http.MethodPut, tenants+"/checkpoints/t-1", object{"value": 7})
	feedBeat(s, "2", nil)
	s.post(202, "/v1/shutdowns", object{
		"group": "feeds", "instance_id": "feeder-2", "incarnation": "1", "intent": "graceful", "finished": true,
	})
	feedBeat(s, "3", nil)
	require.Len(s.t, s.get(feeds + "/rollouts")["rollouts"], 2)
}

// currentRollout leaves out the ended one, which is deleted one day. TestCompatRecordsLoadWithEveryField compares that.
func currentRollout(s *service) object {
	return only(s, asList(s.get(feeds + "/rollouts")["rollouts"])[0].(object), "version from began_at ended_at")
}

// continueSteps checks the recorded values, and that the next owner gets the checkpoint and its schedule.
func continueSteps(s *service) {
	assert.Subset(s.t, currentRollout(s), object{"version": "3", "from": []any{"1"}, "ended_at": nil})
	assert.EqualValues(s.t, 7, s.get(tenants + "/checkpoints/t-1")["value"])

	stored := s.get(feeds + "/checkpoints/f")
	steppedAt := moment(s.t, stored["stepped_at"])
	assert.Equal(s.t, 10*time.Minute, moment(s.t, stored["saved_at"]).Sub(steppedAt))
	s.post(200, feeds+"/subscriptions/f/move", object{"to": "feeder-3"})
	feedBeat(s, "1", object{
		"subscriptions": []string{}, "follows": feedBeat(s, "1", object{"subscriptions": []string{"f"}})["revision"],
	})
	before := time.Now()
	granted := startFeed(s, "3", object{"json": "42"})["checkpoint"].(object)
	assert.JSONEq(s.t, feedValue, granted["json"].(string))
	age := time.Duration(granted["step_age_seconds"].(float64) * float64(time.Second))
	assert.WithinRange(s.t, steppedAt.Add(age), before.Add(-time.Second), time.Now().Add(time.Second))
}
