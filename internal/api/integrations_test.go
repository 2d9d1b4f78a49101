package api

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

const nth = "/v1/integrations/aws-nth"

// on beats for a peer on a node.
func (h *harness) on(node, group, id string) {
	h.t.Helper()
	h.want(200, "POST", "/v1/heartbeats", fmt.Sprintf(
		`{"instance_id":%q,"group":%q,"subscriptions":["s-%s"],"in_flight_count":4,"incarnation":"one","labels":{"node":%q}}`,
		id, group, id, node))
}

func (h *harness) peer(group, id string) (p apigen.Peer) {
	h.t.Helper()
	h.want(200, "GET", "/v1/peers/"+id+"?group="+group, nil).decode(h.t, &p)
	return p
}

func TestPostNodeTermination_ANodesPeersAreDrainedWhateverTheirGroup(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{})
		h.on("node-1", "orders", "a")
		h.on("node-1", "default", "b")
		h.on("node-2", "orders", "c")
		h.on("node-1", "orders", "leaves")
		h.want(202, "POST", "/v1/shutdowns",
			`{"instance_id":"leaves","group":"orders","intent":"graceful","drain_timeout_seconds":7}`)

		var reply apigen.NodeTerminationReply
		const spot = `{"kind":"SPOT_ITN","node_name":"node-1","event_id":"spot-itn-1","ec2_instance_id":"i-0b66","start_time":null}`
		h.want(202, "POST", nth, spot).decode(t, &reply)
		require.Len(t, reply.Drained, 2)
		assert.Equal(t, "b", reply.Drained[0].InstanceID)
		assert.Equal(t, "a", reply.Drained[1].InstanceID)
		assert.Equal(t, "orders", reply.Drained[1].Group)
		assert.Equal(t, 2, reply.Total)
		assert.False(t, reply.More)

		p := h.peer("orders", "a")
		assert.Equal(t, apigen.PeerStatusDraining, p.Status)
		assert.Equal(t, apigen.Preemption, p.Shutdown.Intent)
		assert.InDelta(t, 120, *p.TimeRemainingSeconds, 0)
		assert.Equal(t, []string{"s-a"}, p.Shutdown.Subscriptions, "what it reported")
		assert.EqualValues(t, 4, p.Shutdown.InFlightCount)
		assert.Equal(t, reply.Drained[1].Deadline, p.Shutdown.Deadline)
		assert.JSONEq(t,
			`{"source":"aws-node-termination-handler","kind":"SPOT_ITN","node":"node-1","event_id":"spot-itn-1","ec2_instance_id":"i-0b66"}`,
			string(p.Shutdown.Metadata))
		assert.Equal(t, apigen.PeerStatusHealthy, h.peer("orders", "c").Status, "it is elsewhere")
		assert.Equal(t, apigen.Graceful, h.peer("orders", "leaves").Shutdown.Intent, "as it announced itself")

		// Several handlers tell of one event.
		h.want(202, "POST", nth, spot).decode(t, &reply)
		assert.Empty(t, reply.Drained)
		assert.Zero(t, reply.Total)
	})
}

func TestPostNodeTermination_ANodesPeersMayBeNarrowedToAGroup(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.on("node-1", "orders", "a")
	h.on("node-1", "default", "b")
	var reply apigen.NodeTerminationReply
	h.want(202, "POST", nth, `{"kind":"SPOT_ITN","node_name":"node-1","group":"orders"}`).decode(t, &reply)
	assert.Equal(t, 1, reply.Total)
	assert.Equal(t, apigen.PeerStatusHealthy, h.peer("default", "b").Status)
}

func TestPostNodeTermination_EachKindOfEventHasItsIntentAndWindow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{})
		for kind, want := range map[string]struct {
			intent apigen.Intent
			window float64
		}{
			"SPOT_ITN":        {apigen.Preemption, 120},
			"SQS_TERMINATE":   {apigen.Preemption, 120},
			"STATE_CHANGE":    {apigen.Preemption, 30},
			"SCHEDULED_EVENT": {apigen.Maintenance, 120},
			"ASG_LIFECYCLE":   {apigen.Graceful, 120},
		} {
			h.on(kind, "orders", kind)
			h.want(202, "POST", nth, fmt.Sprintf(`{"kind":%q,"node_name":%q,"start_time":"0001-01-01T00:00:00Z"}`, kind,
				kind))
			p := h.peer("orders", kind)
			require.NotNil(t, p.Shutdown, kind)
			assert.Equal(t, want.intent, p.Shutdown.Intent, kind)
			assert.InDelta(t, want.window, *p.TimeRemainingSeconds, 0, kind)
		}
		h.on("calm", "orders", "calm")
		reply := h.want(202, "POST", nth, `{"kind":"REBALANCE_RECOMMENDATION","node_name":"calm"}`)
		assert.JSONEq(t, `{"drained":[],"total":0,"more":false}`, string(reply.body))
		assert.Equal(t, apigen.PeerStatusHealthy, h.peer("orders", "calm").Status)
	})
}

func TestPostNodeTermination_TheWindowEndsWithTheEventOrCountsFromTheNotice(t *testing.T) {
	t.Parallel()
	now := time.Date(2026, 7, 27, 12, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		kind  apigen.NodeTerminationKind
		start time.Duration
		want  time.Duration
	}{
		{apigen.SPOTITN, 100 * time.Second, 100 * time.Second},
		{apigen.SPOTITN, time.Hour, 2 * time.Minute}, // no notice is given that early: a clock is wrong
		{apigen.SPOTITN, time.Millisecond, time.Second},
		{apigen.SPOTITN, -20 * time.Second, 100 * time.Second},
		{apigen.SPOTITN, 0, 2 * time.Minute},
		{apigen.SPOTITN, -time.Hour, time.Second},
		{apigen.SPOTITN, -200 * 365 * 24 * time.Hour, time.Second},
		{apigen.STATECHANGE, -10 * time.Second, 20 * time.Second},
		{apigen.ASGLIFECYCLE, -10 * time.Second, 110 * time.Second},
		{apigen.SCHEDULEDEVENT, time.Hour, time.Hour},
	} {
		event, known := nodeEventOf(c.kind)
		require.True(t, known)
		assert.Equal(t, c.want, event.drainTime(now.Add(c.start), now), "%s %s", c.kind, c.start)
	}
}

func TestPostNodeTermination_AWindowIsNoLongerThanTheLongestDrain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{service: func(o *coordinator.Options) { o.Limits.MaxDrain = time.Minute }})
		h.on("node-1", "orders", "a")
		// As a Go template prints a time, to the nanosecond.
		start := time.Now().Add(72*time.Hour + time.Nanosecond).Format(time.RFC3339Nano)
		h.want(202, "POST", nth, `{"kind":"SCHEDULED_EVENT","node_name":"node-1","start_time":"`+start+`"}`)
		assert.InDelta(t, 60, *h.peer("orders", "a").TimeRemainingSeconds, 0)
	})
}

func TestPostNodeTermination_ACallDrainsAPageAndTheNextOneTheRest(t *testing.T) {
	t.Parallel()
	h := start(t)
	for i := range 260 {
		h.on("big", "orders", fmt.Sprintf("w-%03d", i))
	}
	var reply apigen.NodeTerminationReply
	const spot = `{"kind":"SPOT_ITN","node_name":"big"}`
	h.want(202, "POST", nth, spot).decode(t, &reply)
	assert.Len(t, reply.Drained, 250)
	assert.Equal(t, 260, reply.Total)
	assert.True(t, reply.More)
	h.want(202, "POST", nth, spot).decode(t, &reply)
	assert.Len(t, reply.Drained, 10)
	assert.False(t, reply.More)
	list, err := h.service.Reader().Peers(query.PeerQuery{Status: []model.Status{model.StatusDraining}})
	require.NoError(t, err)
	assert.Equal(t, 260, list.Total)
}

func TestPostNodeTermination_WhatIsNotDurableIsNotAnswered(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{service: shortTimeout})
		h.on("node-1", "orders", "a")
		h.store.goAway(fmt.Errorf("%w: %w", model.ErrUnavailable, errors.New("the disk is gone")))
		const spot = `{"kind":"SPOT_ITN","node_name":"node-1"}`
		r := h.want(503, "POST", nth, spot)
		assert.NotEmpty(t, r.header.Get("Retry-After"))
		assert.Equal(t, apigen.PeerStatusHealthy, h.peer("orders", "a").Status)
		h.store.goAway(nil)
		h.want(202, "POST", nth, spot) // it drains no peer if the entry in doubt was stored first
		assert.Equal(t, apigen.PeerStatusDraining, h.peer("orders", "a").Status)
	})
}

func TestPostNodeTerminationFallsBackToTheInstanceID(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"a","labels":{"node":"i-0b66","ec2_instance_id":"i-0b66"}}`)
	h.want(202, "POST", nth, `{"kind":"SQS_TERMINATE","node_name":"ip-10-0-3-17.internal","ec2_instance_id":"i-0b66"}`)
	assert.Equal(t, apigen.PeerStatusDraining, h.peer("default", "a").Status)
}
