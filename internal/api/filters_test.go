package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFilters_AreTrimmedAndNeitherEmptyNorLists(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", fields{"group": "a, real one", "instance_id": "w"})
	for _, c := range []struct {
		key, value string
		status     int
		want       string
	}{
		{"group", " shop\n", 201, `"shop"`},
		{"group", "a, real one", 201, `"a, real one"`},
		{"group", "", 422, "is empty"},
		{"group", " ", 422, "is empty"},
		{"group", "bill, mail", 422, "looks like a list"},
		{"group", "bill mail", 422, "looks like a list"},
		{"group", "bill*", 422, "or a pattern"},
		{"instance_id", "w-* ", 201, `"w-*"`},
		{"instance_id", " ", 422, "is empty"},
		{"subscription", "s-a, s-b", 422, "no list or range"},
		{"subscription", "s-{0..3}", 422, "no list or range"},
	} {
		silence := fields{c.key: c.value, "reason": "r", "duration_seconds": 60}
		assert.Contains(t, string(h.want(c.status, http.MethodPost, "/v1/silences", silence).body), c.want, c)
		if c.key == "group" {
			hook := fields{"url": "http://127.0.0.1:1/", "groups": []string{c.value}}
			assert.Contains(t, string(h.want(c.status, http.MethodPost, "/v1/webhooks", hook).body), c.want, c)
		}
	}
}
