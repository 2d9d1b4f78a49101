package api

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

func tourWorkloads(h *harness) {
	const path = "/v1/workloads/eu%2Forders"
	t := h.t
	var w apigen.Workload
	h.want(404, "GET", path, nil)
	h.want(200, "PUT", path, `{"subscriptions":["p-{0..1}","a/b"],"alert_after_seconds":60}`).decode(t, &w)
	assert.Equal(t, []string{"p-0", "p-1", "a/b"}, w.Changes.Added)
	assert.Equal(t, apigen.WorkloadCounts{Declared: 3, Missing: 3}, w.Counts)

	var reply apigen.HeartbeatReply
	beat := fields{
		"group": "eu/orders", "instance_id": "w", "incarnation": "1", "can_serve": []string{"a/b"},
		"subscriptions": []string{"a/b"}, "work": fields{"a/b": fields{"position": 7, "behind_seconds": 1.5}},
	}
	h.want(200, "POST", "/v1/heartbeats/held", beat).decode(t, &reply)
	require.Len(t, *reply.Serve, 1)
	assert.NotEmpty(t, *reply.Etag)
	beat["follows"] = *reply.Revision
	h.want(200, "POST", "/v1/heartbeats", beat).decode(t, &reply)
	assert.Equal(t, apigen.CutOffContinue, *reply.WhenCutOff)

	var list apigen.PlacementList
	h.want(200, "GET", path+"/subscriptions?condition=served", nil).decode(t, &list)
	require.Len(t, list.Items, 1)
	assert.Equal(t, (*reply.Serve)[0].FencingToken, list.Items[0].FencingToken)
	assert.Equal(t, int64(7), *list.Items[0].Work.Position)

	var rollout apigen.Rollout
	h.want(200, "GET", path+"/rollout", nil).decode(t, &rollout)
	assert.Equal(t, "progressing", rollout.Verdict, "two subscriptions are missing")
	h.want(404, "GET", "/v1/workloads/typo/rollout", nil)

	var explanation apigen.Explanation
	h.want(200, "GET", path+"/explanation?subscription="+list.Items[0].Subscription, nil).decode(t, &explanation)
	assert.Contains(t, explanation.Summary, "It is running on ")
	assert.Equal(t, "is its owner", *explanation.Workers[0].Objection)
	h.want(200, "GET", path+"/explanation", nil).decode(t, &explanation)
	assert.Equal(t, "The loads are even enough.", explanation.Summary)
	h.want(404, "GET", path+"/explanation?subscription=typo", nil)

	var p apigen.Placement
	h.want(200, "GET", path+"/subscriptions/a%2Fb", nil).decode(t, &p)
	require.Len(t, *p.Runs, 1)
	assert.Nil(t, (*p.Runs)[0].End)
	assert.NotNil(t, (*p.Runs)[0].ReadyAt)
	tourMoves(h, path)
	assert.Equal(t, "not-stopping",
		slug(h.want(409, "POST", path+"/subscriptions/a%2Fb/force-handover", nil).problem(t)))
	h.want(200, "POST", path+"/subscriptions/a%2Fb/pause", `{"reason":"migration","duration_seconds":60}`).decode(t, &p)
	assert.Equal(t, "stopping", p.Phase)
	assert.Equal(t, time.Minute, p.Pause.Until.Sub(p.Pause.Since))
	h.want(200, "POST", path+"/subscriptions/a%2Fb/force-handover", nil).decode(t, &p)
	assert.Nil(t, p.Owner)
	h.want(200, "POST", path+"/subscriptions/a%2Fb/resume", nil)
	h.want(200, "GET", path+"/subscriptions/a%2Fb", nil).decode(t, &p)
	require.Len(t, *p.Runs, 1)
	assert.Equal(t, "forced", *(*p.Runs)[0].End)
	tourRemedies(h, path)
	h.want(404, "GET", path+"/subscriptions/typo", nil)
	h.want(404, "POST", path+"/subscriptions/typo/resume", nil)
	h.want(204, "DELETE", path, nil)
	h.want(200, "GET", path, nil).decode(t, &w)
	assert.Nil(t, w.UpdatedAt, "the worker still offers a/b")
	h.want(404, "DELETE", path, nil)
}

func TestPutWorkload_ADryRunListsTheMovesAndStoresNothing(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(200, "PUT", "/v1/workloads/g", `{"subscriptions":["old"],"place":false}`)
	h.want(200, "POST", "/v1/heartbeats",
		`{"group":"g","instance_id":"w","incarnation":"1","can_serve":["s"],"subscriptions":["s"]}`)
	var w apigen.Workload
	h.want(200, "PUT", "/v1/workloads/g?dry_run=true", `{"subscriptions":["new"]}`).decode(t, &w)
	assert.Equal(t, &apigen.WorkloadChanges{
		Added: []string{"new"}, Removed: []string{"old"}, Moves: []apigen.Move{{Subscription: "s", To: new("w")}},
	}, w.Changes)
	h.want(200, "GET", "/v1/workloads/g", nil).decode(t, &w)
	assert.Equal(t, []string{"old"}, w.Subscriptions)
	assert.False(t, w.Place)
}

func TestPutWorkload_AConditionalWriteDoesNotUndoAnother(t *testing.T) {
	t.Parallel()
	const path = "/v1/workloads/g"
	h := start(t)
	declaring := func(name string, ifUpdatedAt any) fields {
		return fields{"subscriptions": []string{name}, "if_updated_at": ifUpdatedAt}
	}
	var w apigen.Workload
	h.want(200, "PUT", path, declaring("a", "")).decode(t, &w)
	h.want(200, "PUT", path, declaring("a", "")) // a retry
	assert.Equal(t, "workload-changed", slug(h.want(409, "PUT", path, declaring("b", "")).problem(t)))
	h.want(409, "PUT", path, declaring("b", w.UpdatedAt.Add(-time.Microsecond)))
	h.want(422, "PUT", path, declaring("b", "yesterday"))
	h.want(200, "PUT", path, declaring("b", w.UpdatedAt)).decode(t, &w)
	assert.Equal(t, []string{"a"}, w.Changes.Removed)
	h.want(204, "DELETE", path, nil)
	h.want(409, "PUT", path, declaring("c", w.UpdatedAt))
}

func TestPutWorkload_AndHeartbeatsNameWhatIsWrong(t *testing.T) {
	t.Parallel()
	h := start(t)
	for _, c := range []struct{ method, path, body, detail string }{
		{"PUT", "/v1/workloads/g", `{}`, "/subscriptions is required"},
		{"PUT", "/v1/workloads/g", `{"subscriptions":["a{0-3}"]}`, "/subscriptions/0 has the range {0-3}; write it like"},
		{"PUT", "/v1/workloads/g", `{"subscriptions":["a{0..999999999}"]}`, "the limit is 10000"},
		{"PUT", "/v1/workloads/g", `{"subscriptions":[],"alert_after_seconds":0}`, "/alert_after_seconds must be"},
		{"PUT", "/v1/workloads/g", `{"subscriptions":[],"when_cut_off":"halt"}`, "must be continue or stop"},
		{"POST", "/v1/workloads/g/subscriptions/s/pause", `{}`, "/reason"},
		{"POST", "/v1/heartbeats", `{"instance_id":"w","can_serve":["s"]}`, "/incarnation is required with can_serve"},
		{"POST", "/v1/heartbeats", `{"instance_id":"w","work":{"s":{"in_flight":-1}}}`, "/work/s/in_flight"},
		{"POST", "/v1/heartbeats", `{"instance_id":"w","work":{"s":{"load":-1}}}`, "/work/s/load must be from 0"},
		{"POST", "/v1/workloads/g/subscriptions/s/move", `{"to":""}`, "/to is empty"},
		{"POST", "/v1/workloads/g/subscriptions/s/move", `{"target":"w"}`, "target"},
	} {
		assert.Contains(t, h.want(422, c.method, c.path, c.body).problem(t).Detail, c.detail)
	}
}

func TestListEvents_FiltersBySubscriptionAndTime(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(200, "PUT", "/v1/workloads/g", `{"subscriptions":["g","s"]}`)
	for _, name := range []string{"s", "g", "s"} {
		h.want(200, "POST", "/v1/workloads/g/subscriptions/"+name+"/pause", `{"reason":"s"}`)
	}
	var all struct {
		Items []struct{ Timestamp time.Time }
	}
	h.want(200, "GET", "/v1/events?order=oldest&type=subscription.paused", nil).decode(t, &all)
	second := all.Items[1].Timestamp
	for filter, want := range map[string]int{
		"subscription=s": 2,
		"subscription=g": 1,
		"since=" + second.Format(time.RFC3339Nano):                                       2,
		"order=oldest&since=" + second.Format(time.RFC3339Nano):                          2,
		"subscription=s&since=" + second.Format(time.RFC3339Nano):                        1,
		"since=" + second.In(time.FixedZone("unescaped", 3600)).Format(time.RFC3339Nano): 2,
		"since=2999-01-01T00:00:00Z":                                                     0,
	} {
		var list apigen.EventList
		h.want(200, "GET", "/v1/events?"+filter, nil).decode(t, &list)
		assert.Len(t, list.Items, want, filter)
		assert.Equal(t, want, list.Total, filter)
	}
}

func tourRollouts(h *harness) {
	for _, version := range []string{"v1", "v2"} {
		h.want(200, "POST", "/v1/heartbeats", map[string]any{
			"group": "rolling", "instance_id": version, "incarnation": "1", "can_serve": []string{"s"},
			"labels": map[string]string{"version": version},
		})
	}
	var history apigen.RolloutHistory
	h.want(200, "GET", "/v1/workloads/rolling/rollouts", nil).decode(h.t, &history)
	require.Len(h.t, history.Rollouts, 1)
	assert.Equal(h.t, "v2", *history.Rollouts[0].Version)
	assert.Equal(h.t, []string{"v1"}, history.Rollouts[0].From)
	assert.Equal(h.t, "progressing", history.Rollouts[0].Verdict)
	h.want(404, "GET", "/v1/workloads/typo/rollouts", nil)
}

func tourRemedies(h *harness, path string) {
	t := h.t
	changes := func(remedy, body string) (out apigen.Remedied) {
		h.want(200, "POST", path+"/"+remedy, body).decode(t, &out)
		return out
	}
	assert.Equal(t, []string{"p-0", "p-1"}, changes("pause", `{"subscriptions":["p-{0..1}"],"reason":"x"}`).Changed)
	var p apigen.Placement
	h.want(200, "GET", path+"/subscriptions/p-1", nil).decode(t, &p)
	assert.Equal(t, "paused", *p.State)
	assert.Equal(t, apigen.Remedied{Changed: []string{}, Skipped: 1}, changes("run", `{"subscriptions":["p-0"]}`))
	assert.Equal(t, apigen.Remedied{Changed: []string{}, Skipped: 2}, changes("retry", `{"subscriptions":["p-0","p-1"]}`))
	assert.Equal(t, apigen.Remedied{Changed: []string{}, Skipped: 1}, changes("restart", `{"subscriptions":["p-0"]}`))
	h.want(404, "POST", path+"/resume", `{"subscriptions":["p-{0..2}"]}`)
	h.want(404, "POST", "/v1/workloads/typo/resume", `{"all":true}`)
	for _, body := range []string{
		`{}`, `{"subscriptions":[]}`, `{"all":true,"subscriptions":["p-0"]}`, `{"subscriptions":["p-{1..0}"]}`,
	} {
		h.want(422, "POST", path+"/resume", body)
	}
	var w apigen.Workload
	h.want(200, "GET", path, nil).decode(t, &w)
	assert.Equal(t, 2, w.Counts.Paused, "a refused call changes nothing")
	assert.Equal(t, 1, w.Capacity.Workers)
	assert.Equal(t, []string{"p-0", "p-1"}, changes("resume", `{"all":true}`).Changed)
}

func tourMoves(h *harness, path string) {
	const move, peer = "/subscriptions/a%2Fb/move", "/v1/peers/w?group=eu%2Forders"
	const cordon = "/v1/peers/w/cordon?group=eu%2Forders"
	t := h.t
	var x apigen.Placement
	h.want(200, "POST", path+move, `{"to":"w"}`).decode(t, &x)
	assert.Equal(t, new("w"), x.PinnedTo)
	assert.Equal(t, "unmovable", slug(h.want(409, "POST", path+move, nil).problem(t)))
	h.want(404, "POST", path+"/subscriptions/typo/move", nil)

	h.want(200, "PUT", cordon, `{"reason":"heap dump"}`)
	h.want(200, "PUT", cordon, nil)
	var p apigen.Peer
	h.want(200, "GET", peer, nil).decode(t, &p)
	assert.Equal(t, apigen.Cordon{Reason: new("heap dump"), Since: p.Cordon.Since, Remaining: 1}, *p.Cordon)
	h.want(204, "DELETE", cordon, nil)
	h.want(204, "DELETE", cordon, nil)
	h.want(404, "PUT", "/v1/peers/typo/cordon", nil)
}

func TestHeartbeat_ALoadAloneIsNoReportOfProgress(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(200, "PUT", "/v1/workloads/g", `{"subscriptions":["s"]}`)
	h.want(200, "POST", "/v1/heartbeats", `{"group":"g","instance_id":"w","subscriptions":["s"],"work":{"s":{"load":2}}}`)
	var x apigen.Placement
	h.want(200, "GET", "/v1/workloads/g/subscriptions/s", nil).decode(t, &x)
	assert.Nil(t, x.Work)
	assert.Equal(t, "not-placed", slug(h.want(409, "PUT", "/v1/peers/w/cordon?group=g", nil).problem(t)))
}
