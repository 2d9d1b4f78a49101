package api

import (
	"fmt"
	"strings"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/model/wire"
)

func tourReplacements(h *harness) {
	t := h.t
	const (
		ask  = `{"group":"reports","instance_id":"r1","subscriptions":["daily","weekly"]}`
		beat = `{"group":"reports","instance_id":"%s","subscriptions":["daily"],"replacement":%t}`
	)
	var reply apigen.ReplacementReply
	h.want(200, "POST", "/v1/replacements", ask).decode(t, &reply)
	assert.Equal(t, "daily is not an open orphan of the group reports", wire.Value(reply.Detail))
	h.want(422, "POST", "/v1/replacements", `{"instance_id":"r1","subscriptions":[]}`)
	h.want(202, "POST", "/v1/shutdowns",
		`{"group":"reports","instance_id":"w1","intent":"health_failure","subscriptions":["daily"],"finished":true}`)
	h.want(409, "POST", "/v1/replacements", strings.Replace(ask, "r1", "w1", 1))
	h.want(200, "POST", "/v1/replacements", ask).decode(t, &reply)
	assert.Equal(t, []string{"daily"}, reply.Subscriptions)

	var p apigen.Peer
	h.want(200, "GET", "/v1/peers/r1?group=reports", nil).decode(t, &p)
	assert.True(t, wire.Value(p.Replacement))
	for filter, want := range map[string]int{"": 1, "&subscription=daily": 1, "&subscription=weekly": 0} {
		var orphans apigen.OrphanList
		h.want(200, "GET", "/v1/orphans?group=reports&claimable=true"+filter, nil).decode(t, &orphans)
		assert.Len(t, orphans.Items, want, filter)
	}

	var ordinary, replacement apigen.HeartbeatReply
	h.want(200, "POST", "/v1/heartbeats", fmt.Sprintf(beat, "w2", false)).decode(t, &ordinary)
	assert.True(t, wire.Value(ordinary.AwaitsReplacement))
	h.want(200, "POST", "/v1/heartbeats", fmt.Sprintf(beat, "r1", true)).decode(t, &replacement)
	assert.Equal(t, []apigen.Loss{{Subscription: "daily", Holder: "w2"}}, replacement.Lost)
	assert.InDelta(t, 0.5, replacement.NextHeartbeatSeconds, 0)
	for _, id := range []string{"r1", "w1", "w2"} {
		h.want(204, "DELETE", "/v1/peers/"+id+"?group=reports", nil)
	}
}
