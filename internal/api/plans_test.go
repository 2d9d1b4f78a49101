package api

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestCreatePlan_APlanIsMadeReadAndApplied(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.do("POST", "/v1/heartbeats", `{"instance_id":"gone","group":"orders","subscriptions":["eu","us"]}`)
	h.do("POST", "/v1/heartbeats", `{"instance_id":"here","group":"orders"}`)
	h.want(202, "POST", "/v1/shutdowns",
		`{"instance_id":"gone","group":"orders","intent":"graceful","drain_timeout_seconds":0}`)
	h.awaitEvent(model.EventOrphanDetected)

	made := h.want(201, "POST", "/v1/plans", `{"group":"orders","strategy":"sticky"}`)
	var plan struct {
		ID      string
		Choices []struct {
			Subscription string
			OrphanID     string `json:"orphan_id"`
			Target       string `json:"target_instance_id"`
			Reason       string
		}
		AppliedAt     *string  `json:"applied_at"`
		AssignmentIDs []string `json:"assignment_ids"`
	}
	made.decode(t, &plan)
	assert.Equal(t, "/v1/plans/"+plan.ID, made.header.Get("Location"))
	require.Len(t, plan.Choices, 2)
	assert.Equal(t, "eu", plan.Choices[0].Subscription)
	assert.Equal(t, "here", plan.Choices[0].Target)
	assert.Equal(t, "it runs the fewest subscriptions of all: 0", plan.Choices[0].Reason)
	assert.Nil(t, plan.AppliedAt)
	assert.Empty(t, plan.AssignmentIDs)
	assert.JSONEq(t, string(made.body), string(h.want(200, "GET", "/v1/plans/"+plan.ID, nil).body))

	h.want(200, "POST", "/v1/plans/"+plan.ID+"/apply", nil).decode(t, &plan)
	require.Len(t, plan.AssignmentIDs, 1)
	assert.NotNil(t, plan.AppliedAt)
	h.want(200, "GET", "/v1/assignments/"+plan.AssignmentIDs[0], nil)
	var list struct{ Total int }
	h.want(200, "GET", "/v1/plans?group=orders", nil).decode(t, &list)
	assert.Equal(t, 1, list.Total)

	second := h.want(201, "POST", "/v1/plans", `{"group":"orders"}`)
	second.decode(t, &plan)
	h.do("POST", "/v1/heartbeats", `{"instance_id":"another","group":"orders"}`)
	p := h.want(409, "POST", "/v1/plans/"+plan.ID+"/apply", nil).problem(t)
	assert.Equal(t, "urn:coordsvc:problem:plan-changed", p.Type)
	assert.Contains(t, p.Detail, "workers joined or left")
}

func TestCreatePlan_APlanThatCannotBeIsRefused(t *testing.T) {
	t.Parallel()
	h := start(t)
	p := h.want(422, "POST", "/v1/plans", `{"strategy":"fair","group":""}`).problem(t)
	require.NotEmpty(t, p.Errors)
	p = h.want(422, "POST", "/v1/plans", `{"strategy":"fair"}`).problem(t)
	assert.Equal(t, "/strategy", p.Errors[0].Pointer)
	h.want(400, "POST", "/v1/plans", `{"strategy":1}`)
	h.want(404, "GET", "/v1/plans/pln_none", nil)
	h.want(404, "POST", "/v1/plans/pln_none/apply", nil)
	h.want(200, "GET", "/v1/plans", nil)
}
