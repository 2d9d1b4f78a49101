package api

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

func tourCheckpoints(h *harness) {
	const all, one = pollers + "/checkpoints", pollers + "/checkpoints/t%2Facme"
	h.want(404, "GET", one, nil)
	h.want(422, "PUT", one, `{"value":null}`)
	h.want(200, "PUT", one, `{"value": 12345678901234567890}`)
	var c apigen.Checkpoint
	h.want(200, "GET", one, nil).decode(h.t, &c)
	assert.Equal(h.t, "12345678901234567890", string(*c.Value))
	var list apigen.CheckpointList
	h.want(200, "GET", all, nil).decode(h.t, &list)
	assert.Equal(h.t, []apigen.Checkpoint{c}, list.Items)
	h.want(204, "DELETE", one, nil)
	h.want(404, "DELETE", one, nil)
	const formers = pollers + "/former-checkpoints"
	var history apigen.FormerCheckpointList
	h.want(200, "GET", formers+"?cause=operator&within_seconds=3600", nil).decode(h.t, &history)
	assert.Equal(h.t, c.Value, history.Items[0].Value)
	h.want(422, "GET", formers+"?cause=bad-luck", nil)
	h.want(422, "POST", formers+"/undo", `{}`)
	h.want(200, "POST", formers+"/undo", `{"pattern":"t/acme"}`)
	h.want(204, "DELETE", one, nil)
	tourExport(h)
	h.want(422, "POST", "/v1/results", `{"instance_id":"w"}`)
	h.want(200, "POST", "/v1/results", `{"instance_id":"w","checkpoints":[]}`)
}

func tourExport(h *harness) {
	const group = "/v1/workloads/moved"
	h.want(404, "GET", group+"/export", nil)
	h.want(422, "POST", group+"/import", `{"highest_token":9007199254740991,"subscriptions":[]}`)
	h.want(422, "POST", group+"/import", `{"subscriptions":[{"subscription":"s","checkpoint_json":"["}]}`)
	h.want(200, "POST", group+"/import",
		`{"highest_token":1,"subscriptions":[{"subscription":"s","checkpoint_json":"7"}]}`)
	var export apigen.GroupExport
	h.want(200, "GET", group+"/export", nil).decode(h.t, &export)
	assert.Equal(h.t, "7", *export.Subscriptions[0].CheckpointJSON)

	foreign := fields{"subscription": "s", "fencing_token": 1 << 52, "sequence": 0, "json": "8"}
	h.want(200, "POST", "/v1/results", fields{"group": "moved", "instance_id": "w", "checkpoints": []fields{foreign}})
	var reply apigen.AcceptReply
	h.want(200, "POST", group+"/former-checkpoints/accept", `{"pattern":"{..}"}`).decode(h.t, &reply)
	assert.Equal(h.t, []string{"s"}, reply.Accepted)
	h.want(200, "GET", group+"/export-with-former", nil).decode(h.t, &export)
	assert.Equal(h.t, "8", *(*export.FormerCheckpoints)[0].CheckpointJSON)
}

func TestHeartbeat_ACheckpointThatCannotBeStoredDoesNotFailIt(t *testing.T) {
	t.Parallel()
	h := start(t)
	beat := fields{"instance_id": "w", "incarnation": "1", "can_serve": []string{"s"}, "subscriptions": []string{"s"}}
	var reply apigen.HeartbeatReply
	h.want(200, "POST", "/v1/heartbeats", beat).decode(t, &reply)
	token := (*reply.Serve)[0].FencingToken
	beat["checkpoints"] = []fields{
		{"subscription": "s", "fencing_token": token, "sequence": 1, "json": "[[", "step_age_seconds": 1e300},
		{"subscription": "s", "fencing_token": token, "sequence": 2, "json": "7", "step_age_seconds": 1e300},
		{"subscription": "", "fencing_token": -1, "sequence": 1},
	}
	h.want(200, "POST", "/v1/heartbeats", beat).decode(t, &reply)
	var stored []bool
	for _, receipt := range *reply.Saved {
		stored = append(stored, receipt.Refused == nil)
	}
	require.Equal(t, []bool{false, true, false}, stored)
	h.want(200, "GET", "/v1/workloads/default/checkpoints/s", nil)
}

func TestPostResults_KeepsAStepsRecordUntilASaveLacksIt(t *testing.T) {
	t.Parallel()
	h := start(t)
	beat := fields{"instance_id": "w", "incarnation": "1", "can_serve": []string{"s"}, "subscriptions": []string{"s"}}
	var reply apigen.HeartbeatReply
	h.want(200, "POST", "/v1/heartbeats", beat).decode(t, &reply)
	after := func(sequence int, step any) *apigen.Step {
		save := fields{"subscription": "s", "fencing_token": (*reply.Serve)[0].FencingToken, "sequence": sequence}
		if step != nil {
			save["step"] = step
		}
		h.want(200, "POST", "/v1/results", fields{"instance_id": "w", "checkpoints": []fields{save}})
		var p apigen.Placement
		h.want(200, "GET", "/v1/workloads/default/subscriptions/s", nil).decode(t, &p)
		return p.Step
	}
	assert.Equal(t, &apigen.Step{EverySeconds: 30, NotRunYet: true}, after(1, fields{"every_seconds": 30}))

	late := after(3, fields{"every_seconds": 30, "due_in_seconds": -1000, "succeeded": 1, "duration_seconds": 400})
	assert.InDelta(t, 600, late.LateSeconds, 60)
	assert.False(t, late.NotRunYet)
	assert.Zero(t, after(2, fields{"failed": 1, "errors": 1}).Errors, "it was overtaken")

	wild := after(4, fields{"due_in_seconds": 1e300, "failed": 1, "errors": -1, "error": strings.Repeat("€", 99)})
	assert.Equal(t, strings.Repeat("€", 65)+"…", *wild.Error)
	assert.Equal(t, late.SucceededAt, wild.SucceededAt)

	assert.Nil(t, after(5, nil))
	assert.Equal(t, &apigen.Step{}, after(6, fields{}), "it may have run meanwhile")
}
