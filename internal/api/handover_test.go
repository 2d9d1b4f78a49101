package api

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

func TestListClaimsWaitsUntilAClaimIsReadyOrEnds(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		path, body string
		ready      bool
	}{
		"finished":    {"/v1/shutdowns", `{"instance_id":"a","intent":"graceful","finished":true}`, true},
		"handed over": {"/v1/heartbeats", `{"instance_id":"a","subscriptions":[],"pending":["u"]}`, true},
		"revoked":     {"/v1/heartbeats", `{"instance_id":"c","subscriptions":["s"]}`, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := start(t)
			h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"a","subscriptions":["s","u"],"in_flight_count":3.0}`)
			h.want(202, "POST", "/v1/shutdowns", `{"instance_id":"a","intent":"graceful"}`)
			h.want(201, "POST", "/v1/claims", `{"instance_id":"b","subscription":"s"}`)
			h.want(422, "GET", "/v1/claims?wait=1&state=done", nil)
			began := time.Now()
			h.want(200, "GET", "/v1/claims?wait=200ms", nil)
			assert.GreaterOrEqual(t, time.Since(began), 200*time.Millisecond)

			answered := make(chan reply, 1)
			go func() { answered <- h.do("GET", "/v1/claims?wait=60&group=default&instance_id=b&subscription=s", nil) }()
			h.do("POST", c.path, c.body)
			var list apigen.ClaimList
			(<-answered).decode(t, &list)
			require.Len(t, list.Items, 1)
			assert.Equal(t, c.ready, list.Items[0].Ready)
			assert.Less(t, time.Since(began), time.Minute)
		})
	}
}

func TestListOrphansWaitsWhileItsVersionStays(t *testing.T) {
	t.Parallel()
	h := start(t)
	list := apigen.OrphanList{Version: new("0")}
	for i, id := range []string{"a", "b"} {
		h.want(202, "POST", "/v1/shutdowns",
			fields{"instance_id": id, "intent": "graceful", "subscriptions": []string{id}})
		began := time.Now()
		h.want(200, "GET", "/v1/orphans?claimable=true&wait=60&version="+*list.Version, nil).decode(t, &list)
		assert.Equal(t, i+1, list.Total)
		h.want(200, "GET", "/v1/orphans?claimable=true&wait=200ms&version="+*list.Version, nil)
		assert.WithinRange(t, time.Now(), began.Add(200*time.Millisecond), began.Add(time.Minute))
	}
}

func TestHeartbeatAnswersLostAndListOrphansFindsDropped(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(202, "POST", "/v1/shutdowns",
		`{"instance_id":"a","intent":"graceful","subscriptions":["s","u"],"finished":true}`)
	var claim apigen.Claim
	h.want(201, "POST", "/v1/claims", `{"instance_id":"b","subscription":"s"}`).decode(t, &claim)
	h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"b","subscriptions":["s"]}`)
	for range 2 { // the second one is answered from memory
		var response apigen.HeartbeatReply
		h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"a","incarnation":"2","subscriptions":["s"]}`).
			decode(t, &response)
		assert.Equal(t, []apigen.Loss{{Subscription: "s", Holder: "b", FencingToken: claim.FencingToken}},
			response.Lost)
	}
	var list apigen.OrphanList
	h.want(200, "GET", "/v1/orphans?cause=dropped", nil).decode(t, &list)
	require.Len(t, list.Items, 1)
	assert.Equal(t, "u", list.Items[0].Subscription)
	h.want(422, "POST", "/v1/heartbeats", `{"instance_id":"a","pending":[""]}`)
}
