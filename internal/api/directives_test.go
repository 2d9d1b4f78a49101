package api

import (
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestCreateDirective_APeerIsAskedToDrainInItsHeartbeats(t *testing.T) {
	t.Parallel()
	h := start(t)
	type directive struct{ Type, Reason string }
	beat := func() []directive {
		var reply struct{ Directives []directive }
		h.want(200, "POST", "/v1/heartbeats",
			`{"instance_id":"a/b","group":"g&h","subscriptions":["s"],"in_flight_count":1}`).decode(t, &reply)
		return reply.Directives
	}
	assert.Empty(t, beat())
	const path = "/v1/peers/a%2Fb/directives"
	group := "?group=" + url.QueryEscape("g&h")
	h.want(404, "POST", path, `{"type":"drain"}`) // another group
	h.want(404, "GET", path+"/drain"+group, nil)
	h.want(404, "DELETE", path+"/drain"+group, nil)

	made := h.want(201, "POST", path+group, `{"type":"drain","reason":"node pool is replaced"}`)
	at := made.header.Get("Location")
	assert.Equal(t, path+"/drain"+group, at)
	again := h.want(200, "POST", path+group, `{"type":"drain","reason":"something else"}`)
	assert.JSONEq(t, string(made.body), string(again.body), "the first one stands")
	assert.JSONEq(t, string(made.body), string(h.want(200, "GET", at, nil).body))
	assert.Equal(t, []directive{{"drain", "node pool is replaced"}}, beat())
	assert.Contains(t, string(h.want(200, "GET", "/v1/peers/a%2Fb"+group, nil).body),
		`"reason":"node pool is replaced"`)
	requested := h.awaitEvent(model.EventPeerDrainRequested)
	assert.Equal(t, "a/b", requested.Data.InstanceID)
	assert.Equal(t, "node pool is replaced", requested.Data.Reason)

	h.want(204, "DELETE", at, nil)
	assert.Empty(t, beat())
	h.want(404, "DELETE", at, nil)
	assert.Equal(t, "withdrawn", h.awaitEvent(model.EventPeerDrainRequestEnded).Data.Reason)

	h.want(201, "POST", path+group, `{"type":"drain"}`)
	h.want(202, "POST", "/v1/shutdowns", `{"instance_id":"a/b","group":"g&h","intent":"graceful","in_flight_count":1}`)
	assert.Empty(t, beat(), "it has said so")
	refused := h.want(409, "POST", path+group, `{"type":"drain"}`).problem(t)
	assert.Equal(t, "peer-leaving", slug(refused))
	assert.Contains(t, refused.Detail, "draining")
}

func TestCreateDirective_DirectivesThatCannotBe(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"a"}`)
	for body, status := range map[string]int{
		`{}`: 422, `{"type":"dance"}`: 422, `{"type":null}`: 422, `{"type":1}`: 400, `{"type":"drain","reason":2}`: 400,
		`[]`: 400, ``: 400, `{"type":"drain","reason":"` + strings.Repeat("x", 1025) + `"}`: 422,
	} {
		h.want(status, "POST", "/v1/peers/a/directives", body)
	}
	h.want(422, "POST", "/v1/peers/a/directives?group=", `{"type":"drain"}`)
	h.want(404, "GET", "/v1/peers/a/directives/dance", nil)
	h.want(404, "DELETE", "/v1/peers/a/directives/dance", nil)
	h.want(201, "POST", "/v1/peers/a/directives", `{"type":"drain","reason":null,"more":1}`)
}
