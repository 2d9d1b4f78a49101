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

func TestNearMiss_FailsEveryCallOfAnOperator(t *testing.T) {
	t.Parallel()
	h := start(t)
	for _, c := range []struct {
		status                    int
		method, path, body, cause string
	}{
		{422, "PUT", "/v1/workloads/g", `{"subscriptions":[],"alert_after":"5m"}`, "mean alert_after_seconds"},
		{422, "POST", "/v1/webhooks", `{"url":"http://127.0.0.1:1","grops":["g"]}`, "mean groups"},
		{422, "POST", "/v1/silences", `{"grop":"g","instance_id":"*","reason":"x","duration_seconds":1}`, "mean group"},
		{400, "GET", "/v1/orphans?status=open", "", "mean state"},
		{422, "GET", "/v1/events?since=yesterday", "", "RFC 3339"},
		{422, "GET", "/v1/events?group=", "", "is empty"},
		{422, "GET", "/v1/orphans?subscription=%20", "", "is empty"},
	} {
		assert.Contains(t, string(h.want(c.status, c.method, c.path, c.body).body), c.cause, c)
	}
}

func TestCreateAssignment_WarnsOfAPlacedWorker(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", `{"instance_id":"a","incarnation":"1","can_serve":["s"]}`)
	got := h.want(http.StatusCreated, "POST", "/v1/assignments", `{"target_instance_id":"a","subscriptions":["s"]}`)
	assert.Contains(t, got.header.Get("Warning"), "ignores assignments")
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
