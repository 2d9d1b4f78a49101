package api

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

func TestListGroupsHasPages(t *testing.T) {
	t.Parallel()
	h := start(t)
	for _, group := range []string{"b", "a"} {
		h.on("node-1", group, "w")
	}
	var first, second apigen.GroupList
	h.want(200, "GET", "/v1/groups?limit=1", nil).decode(t, &first)
	h.want(200, "GET", "/v1/groups?limit=1&cursor="+*first.NextCursor, nil).decode(t, &second)
	assert.Equal(t, []any{"a", "b", 1, 2},
		[]any{first.Items[0].Group, second.Items[0].Group, second.Items[0].Peers.Healthy, second.Total})
	assert.Nil(t, second.NextCursor)
	h.want(422, "GET", "/v1/groups?cursor=x", nil)
}
