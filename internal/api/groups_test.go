package api

import (
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

func tourWatchedGroup(h *harness) {
	const path = "/v1/groups/watched"
	t := h.t
	h.want(404, "GET", path, nil)
	h.want(200, "POST", "/v1/heartbeats", `{"group":"watched","instance_id":"a","subscriptions":["x/1"]}`)
	h.want(200, "POST", "/v1/heartbeats", `{"group":"watched","instance_id":"b","subscriptions":["y"]}`)
	h.want(202, "POST", "/v1/shutdowns", `{"group":"watched","instance_id":"a","intent":"graceful","finished":true}`)
	h.want(404, "GET", "/v1/workloads/watched", nil) // programs take that for "not declared yet"

	var w apigen.Workload
	h.want(200, "GET", path, nil).decode(t, &w)
	assert.Equal(t, apigen.WorkloadCounts{Declared: 2, Served: 1, Missing: 1}, w.Counts)

	var p apigen.Placement
	h.want(200, "GET", path+"/subscriptions/x%2F1", nil).decode(t, &p)
	assert.Equal(t, "a", *p.LeftBy)
	assert.EqualValues(t, "missing", p.Condition)
	require.Len(t, *p.Runs, 1)
	h.want(404, "GET", path+"/subscriptions/typo", nil)

	h.want(200, "PUT", "/v1/workloads/watched", `{"subscriptions":["y"]}`)
	var first, second apigen.PlacementList
	h.want(200, "GET", path+"/subscriptions?limit=1", nil).decode(t, &first)
	h.want(200, "GET", path+"/subscriptions?cursor="+*first.NextCursor, nil).decode(t, &second)
	assert.Equal(t, []string{"b"}, first.Items[0].ServedBy)
	require.Len(t, second.Items, 1)
	assert.True(t, *second.Items[0].Undeclared)
}
