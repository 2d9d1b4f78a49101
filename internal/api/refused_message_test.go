package api

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/model"
)

func TestNoteRefusal_PeersExplainAndTheAlarmGiveTheReason(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{})
		read := func(path string) string {
			time.Sleep(time.Second)
			return string(h.want(200, "GET", path, nil).body)
		}
		const valid, reason = `{"group":"g","instance_id":"w","subscriptions":["s"]}`, "/load_factor JSON has no NaN"
		h.want(200, "POST", "/v1/heartbeats", valid)
		for range 15 {
			time.Sleep(5 * time.Second)
			h.want(400, "POST", "/v1/heartbeats", `{"group":"g","instance_id":"w","load_factor":NaN}`)
		}
		peer := read("/v1/peers/w?group=g")
		assert.Contains(t, peer, `"status":"stale"`, "a refused message is no heartbeat")
		assert.Contains(t, peer, reason)
		assert.Contains(t, read("/v1/workloads/g/explanation?subscription=s"), "of w were refused: "+reason)
		assert.Contains(t, read("/v1/groups/g"), "no worker has taken over; the heartbeats of w were refused: "+reason)

		h.want(200, "POST", "/v1/heartbeats", valid)
		assert.NotContains(t, read("/v1/peers?group=g"), "refusals")

		h.want(422, "POST", "/v1/heartbeats", `{"group":"g","instance_id":"w","in_flight_count":-1}`)
		assert.Contains(t, read("/v1/peers?group=g"), "/in_flight_count")
		h.want(200, "POST", "/v1/heartbeats", valid)
		assert.NotContains(t, read("/v1/peers?group=g"), "refusals", "even a heartbeat that changes nothing ends it")

		h.want(400, "POST", "/v1/shutdowns", `{"group":"g","instance_id":"w","intent":"graceful","finished":"yes"}`)
		h.want(200, "POST", "/v1/heartbeats", valid)
		assert.Contains(t, read("/v1/peers?group=g"), `"message":"shutdown"`)
		time.Sleep(6 * time.Minute)
		assert.NotContains(t, read("/v1/peers?group=g"), "refusals")
	})
}

func TestNoteRefusal_KeepsAFewWorkersWithoutARecordAndCreatesNoGroup(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(200, "POST", "/v1/heartbeats", `{"group":"g","instance_id":"w"}`)
	for id := range strings.SplitSeq("abcdefghijkl", "") {
		h.want(200, "POST", "/v1/heartbeats/batch", `{"heartbeats":[{"group":"g","instance_id":"`+id+`","labels":[1]},`+
			`{"group":"new","instance_id":"w","labels":[1]}]}`)
	}
	h.want(200, "POST", "/v1/heartbeats", `{"group":"g","instance_id":"last"}`) // it is stored after the refusals
	list := string(h.want(200, "GET", "/v1/peers", nil).body)
	assert.Equal(t, 8, strings.Count(list, "/labels must be an object"))
	assert.NotContains(t, list, `"new"`)
}

func TestNoteRefusal_NeedsATokenThatCoversTheWorker(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	own := bearer(g.token(auth.Worker, []string{"g"}, []string{"w*"}))
	g.want(200, "POST", "/v1/heartbeats", `{"group":"g","instance_id":"w"}`, own...)
	isListed := func(id string, token []string) bool {
		g.want(400, "POST", "/v1/heartbeats", `{"group":"g","instance_id":"`+id+`","labels":[1]}`, token...)
		g.want(200, "POST", "/v1/heartbeats", `{"group":"g","instance_id":"w-after-`+id+`"}`, own...)
		return strings.Contains(string(g.want(200, "GET", "/v1/peers", nil, own...).body), `"instance_id":"`+id+`"`)
	}
	assert.False(t, isListed("w-1", bearer(g.token(auth.Viewer, nil, nil))))
	assert.False(t, isListed("w-2", bearer(g.token(auth.Worker, []string{"other"}, nil))))
	assert.False(t, isListed("x", own))
	assert.True(t, isListed("w-3", own))
	stranger := bearer(g.token(auth.Viewer, []string{"other"}, nil))
	assert.NotContains(t, string(g.want(200, "GET", "/v1/peers", nil, stranger...).body), "w-3")
}

func TestGetGroup_IsNotFineWhileItsBusIsUnavailable(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{})
		health := func(group string) string {
			time.Sleep(time.Second)
			return string(h.want(200, "GET", "/v1/groups/"+group, nil).body)
		}
		h.service.BusUp()
		require.NoError(t, h.service.ReceiveHeartbeat(t.Context(), model.Heartbeat{
			Group: "bus", InstanceID: "w", Timestamp: time.Now(), Subscriptions: []string{"s"},
		}))
		h.want(200, "POST", "/v1/heartbeats", `{"group":"http","instance_id":"w","subscriptions":["s"]}`)
		h.service.BusDown(errors.New("it blocks its publishers"))
		assert.Contains(t, health("bus"), `"reason":"1 worker is not heard, because the bus is unavailable"`)
		assert.Contains(t, health("http"), `"state":"fine"`)
		h.service.BusUp()
		assert.Contains(t, health("bus"), `"state":"fine"`)
	})
}
