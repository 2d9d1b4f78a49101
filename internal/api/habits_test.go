package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/auth"
)

func TestBind_AWorkerWithANumberAsItsIDLivesAWholeLife(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(200, "POST", "/v1/heartbeats", "\ufeff"+`{"instance_id":7,"labels":[],"subscriptions":"a"}`,
		"Content-Type", "application/json; charset=UTF8")
	batch := h.want(200, "POST", "/v1/heartbeats/batch", `{"heartbeats":[{"instance_id":8,"labels":{"version":1.10}}]}`)
	assert.JSONEq(t, `{"accepted":1,"rejected":[]}`, string(batch.body))
	assert.Contains(t, string(h.want(200, "GET", "/v1/peers/8", nil).body), `"labels":{"version":"1.10"}`)
	h.want(201, "POST", "/v1/claims", `{"instance_id":8,"subscription":3}`)
	h.want(202, "POST", "/v1/shutdowns", `{"instance_id":7,"intent":"graceful","metadata":[]}`)
	assert.Contains(t, string(h.want(200, "GET", "/v1/orphans", nil).body), `"subscription":"a"`)
}

func TestNoSuchPath_NamesThePathOfAWorkersMessage(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{api: func(o *Options) { o.Web = http.NotFoundHandler() }})
	for sent, meant := range map[string]string{
		"/v1/heartbeats/": "/v1/heartbeats", "/v1/heartbeat": "/v1/heartbeats", "/heartbeats": "/v1/heartbeats",
		"/v1//shutdowns": "/v1/shutdowns", "/v1/v1/shutdowns": "/v1/shutdowns",
		"/api/V1/Shutdown.json": "/v1/shutdowns",
	} {
		assert.Contains(t, string(h.want(404, "POST", sent, "{}").body), "exactly "+meant+".", sent)
	}
}

func TestPostShutdown_NamesTheWorkersGroupIfTheCallerMaySeeIt(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	both := bearer(g.token(auth.Worker, []string{"billing", "default"}, nil))
	stranger := bearer(g.token(auth.Worker, []string{"mail"}, nil))
	g.want(200, "POST", "/v1/heartbeats", `{"group":"billing","instance_id":"w"}`, both...)

	const warning = "w sends its heartbeats to the group billing, but this notification is for the group default."
	got := g.want(422, "POST", "/v1/shutdowns", `{"instance_id":"w","intent":"graceful"}`, both...)
	assert.Contains(t, string(got.body), `is a worker of the group \"billing\"`)
	g.want(404, "GET", "/v1/peers/w", nil, bearer(g.token(auth.Viewer, nil, nil))...)

	got = g.want(202, "POST", "/v1/shutdowns", `{"group":"default","instance_id":"w","intent":"graceful"}`, both...)
	assert.Contains(t, string(got.body), `"warnings":["`+warning)
	assert.Contains(t, got.header.Get("Warning"), warning)

	got = g.want(202, "POST", "/v1/shutdowns", `{"group":"mail","instance_id":"w","intent":"graceful"}`, stranger...)
	assert.NotContains(t, string(got.body), "billing")
	g.want(202, "POST", "/v1/shutdowns", `{"instance_id":"w","intent":"graceful"}`,
		bearer(g.token(auth.Worker, []string{"default"}, nil))...)
	got = g.want(202, "POST", "/v1/shutdowns", `{"group":"billing","instance_id":"w","intent":"graceful"}`, both...)
	assert.NotContains(t, string(got.body), "warnings")
}
