package api

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

const pollers = "/v1/workloads/pollers"

func (h *harness) counts(method, path string, body any) (counts apigen.MemberCounts) {
	h.want(200, method, pollers+path, body).decode(h.t, &counts)
	return counts
}

func tourMembers(h *harness) {
	t := h.t
	const acme = "/subscriptions/t%2Facme"
	assert.Equal(t, apigen.MemberCounts{Added: 1}, h.counts("PUT", acme, nil))
	assert.Equal(t, apigen.MemberCounts{}, h.counts("PUT", acme, `{"config":null}`))
	assert.Equal(
		t,
		apigen.MemberCounts{Changed: 1},
		h.counts("PUT", acme, `{"config":{"z":"<é>","id":12345678901234567890}}`),
	)
	assert.Equal(t, apigen.MemberCounts{Added: 2}, h.counts("PATCH", "/subscriptions", `{"remove":["none"],"put":[
		{"subscription":"t/acme","config":{"id": 12345678901234567890, "z": "\u003c\u00e9>"}},
		{"subscription":"t/zeta","config":false}, {"subscription":"u"}]}`))
	var p apigen.Placement
	h.want(200, "GET", pollers+acme, nil).decode(t, &p)
	assert.Contains(t, string(*p.Config), `{"id":12345678901234567890,"z":`)

	var list apigen.MemberList
	h.want(200, "GET", pollers+"/members?prefix=t/&limit=1", nil).decode(t, &list)
	assert.Equal(t, 2, list.Total)
	h.want(200, "GET", pollers+"/members?prefix=t/&cursor="+*list.NextCursor, nil).decode(t, &list)
	require.Len(t, list.Items, 1)
	assert.Equal(t, "false", string(*list.Items[0].Config))

	h.want(204, "DELETE", pollers+acme, nil)
	h.want(404, "DELETE", pollers+acme, nil)
	h.want(404, "GET", pollers+acme, nil)
}

func TestEditMembers_NamesTheMistakeAndChangesNothing(t *testing.T) {
	t.Parallel()
	h := start(t)
	large := `"` + strings.Repeat("x", 1023) + `"`
	for body, want := range map[string]string{
		`{}`: "/remove is required",
		`{"put":[{"subscription":"a"},{"subscription":""}]}`:    "/put/1/subscription",
		`{"put":[{"subscription":"a"}],"remove":["a"]}`:         `repeats "a"`,
		`{"put":[{"subscription":"a","config":` + large + `}]}`: "1025 bytes",
		`{"put":[{"subscription":"a","config":{"k":1,"k":2}}]}`: "repeats a key",
		`{"put":[{"subscription":"a","configs":1}]}`:            "did you mean config",
		`{"put":[{}` + strings.Repeat(`,{}`, 1000) + `]}`:       "1001 names",
	} {
		assert.Contains(t, h.want(422, "PATCH", pollers+"/subscriptions", body).problem(t).Detail, want)
	}
	h.want(422, "PUT", pollers+"/subscriptions/a", `{"url":"without the wrapper"}`)
	h.want(422, "PUT", pollers+"/subscriptions/a-{0..3}", nil)
	h.want(404, "GET", pollers, nil)
	assert.Contains(t, h.want(422, "PUT", pollers, `{"subscriptions":["t-{..}"]}`).problem(t).Detail, "only a worker")
	for _, pattern := range []string{"t-{..}-x", "t-{0..1}-{..}"} {
		h.want(
			422,
			"POST",
			"/v1/heartbeats",
			fields{"instance_id": "a", "incarnation": "1", "can_serve": []string{pattern}},
		)
	}
}

func TestEditMembers_AnswersAfterItsLastEntry(t *testing.T) {
	t.Parallel()
	h := start(t)
	var put []fields
	for i := range 1000 {
		put = append(put, fields{"subscription": fmt.Sprint("t-", i), "config": strings.Repeat("x", 900)})
	}
	assert.Equal(t, 1000, h.counts("PATCH", "/subscriptions", fields{"put": put}).Added)
	assert.Equal(t, 1000, h.service.View().Members.Len())
}
