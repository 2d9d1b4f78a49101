package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNearMiss_OperatorsCallsNameTheRightSpellingAndChangeNothing(t *testing.T) {
	t.Parallel()
	h := start(t)
	const pause = "/v1/workloads/g/subscriptions/s/pause"
	h.want(http.StatusOK, http.MethodPut, "/v1/workloads/g", `{"subscriptions":["s"]}`)
	before := h.want(http.StatusOK, http.MethodGet, "/v1/workloads/g", nil).body
	for _, c := range []struct {
		status                    int
		method, path, body, meant string
	}{
		{422, "POST", pause, `{"reason":"x","duration":"1h"}`, "duration_seconds"},
		{422, "POST", pause, `{"reason":"x","for":"1h"}`, "duration_seconds"},
		{422, "POST", pause, `{"reason":"x","until":"2030-01-01T00:00:00Z"}`, "duration_seconds"},
		{422, "POST", "/v1/workloads/g/pause", `{"all":true,"reason":"x","durationMinutes":5}`, "duration_seconds"},
		{400, "POST", pause + "?duration=1h", `{"reason":"x"}`, "duration_seconds in the body"},
		{400, "PUT", "/v1/workloads/g?dry-run=true", `{"subscriptions":[]}`, "dry_run"},
		{400, "PUT", "/v1/workloads/g?dryRun", `{"subscriptions":[]}`, "dry_run"},
		{422, "PUT", "/v1/workloads/g", `{"subscriptions":[],"dry_run":true}`, "dry_run in the URL's query"},
		{422, "POST", pause, `{"reason":"x","hours":1}`, "duration_seconds"},
		{400, "GET", "/v1/audit?grop=g", "", "group"},
	} {
		got := h.want(c.status, c.method, c.path, c.body)
		assert.Contains(t, string(got.body), "did you mean "+c.meant, c)
	}
	h.want(http.StatusBadRequest, http.MethodDelete, "/v1/workloads/g?dry_run=true", nil)
	h.want(http.StatusUnprocessableEntity, http.MethodPost, pause, `{"reason":"x","dryRun":true}`)
	assert.JSONEq(t, string(before), string(h.want(http.StatusOK, http.MethodGet, "/v1/workloads/g", nil).body))
}

func TestNearMiss_WhatAReleaseAcceptedGetsAWarning(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", `{"instance_id":"a","incarnation":"1","can_serve":["s"]}`)
	for _, c := range []struct {
		status                      int
		method, path, body, warning string
	}{
		{200, "PUT", "/v1/workloads/g", `{"subscriptions":[],"alert_after":"5m"}`, "mean alert_after_seconds"},
		{200, "PUT", "/v1/workloads/g", `{"subscriptions":[],"when_cutoff":"stop"}`, "mean when_cut_off"},
		{201, "POST", "/v1/webhooks", `{"url":"http://127.0.0.1:1","active":true}`, "mean enabled"},
		{201, "POST", "/v1/silences", `{"group":"g","reason":"x","duration_seconds":1,"instance":"a"}`, "mean instance_id"},
		{200, "GET", "/v1/orphans?status=open", "", `299 - "status is not known; did you mean state? It was ignored."`},
		{200, "GET", "/v1/peers?gr%0Aoup=g", "", "gr?oup is not known"},
		{201, "POST", "/v1/assignments", `{"target_instance_id":"a","subscriptions":["s"]}`, "ignores assignments"},
	} {
		assert.Contains(t, h.want(c.status, c.method, c.path, c.body).header.Get("Warning"), c.warning, c)
	}
	h.want(422, "GET", "/v1/events?since=yesterday", "")
}

func TestNearMiss_OtherUnknownNamesStayIgnored(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(http.StatusOK, http.MethodPut, "/v1/workloads/g?_=1", `{"subscriptions":["s"],"owner_team":"payments"}`)
	response := h.want(http.StatusOK, http.MethodGet, "/v1/workloads/g", nil).body
	h.want(http.StatusOK, http.MethodPut, "/v1/workloads/g", string(response))
	h.want(http.StatusOK, http.MethodPut, "/v1/workloads/g", `{"subscriptions":["s"],"names":"of another tool"}`)
	h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", `{"instance_id":"a","subscription":"s"}`)
	h.want(http.StatusAccepted, http.MethodPost, "/v1/shutdowns",
		`{"instance_id":"a","intent":"graceful","drain_timeout":5}`)
}

func TestUnmarshalWithTypos_WorkersCallsAreAcceptedWithAWarning(t *testing.T) {
	t.Parallel()
	h := start(t)
	const beat = `{"instance_id":"a","subscription":"s"}`
	for _, c := range []struct {
		status            int
		path, body, meant string
		inBody            bool
	}{
		{200, "/v1/heartbeats", beat, "subscriptions", true},
		{200, "/v1/heartbeats/held", beat, "subscriptions", true},
		{200, "/v1/heartbeats/batch", `{"heartbeats":[` + beat + `,` + beat + `]}`, "subscriptions", false},
		{422, "/v1/heartbeats", `{"instanceId":"a"}`, "instance_id", false},
		{201, "/v1/claims", `{"instance_id":"a","subscription":"s","grop":"g"}`, "group", false},
		{202, "/v1/shutdowns", `{"instance_id":"a","intent":"graceful","drain_timeout":5}`, "drain_timeout_seconds", true},
	} {
		got := h.want(c.status, http.MethodPost, c.path, c.body)
		assert.Len(t, got.header.Values("Warning"), 1, c)
		assert.Contains(t, got.header.Get("Warning"), "did you mean "+c.meant, c)
		if c.inBody {
			assert.Regexp(t, `"warnings":\["\w+ is not known; did you mean `+c.meant, string(got.body), c)
		}
	}
}
