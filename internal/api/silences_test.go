package api

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

func TestCreateSilence_ASilenceIsBegunReadListedAndEnded(t *testing.T) {
	t.Parallel()
	h := start(t)
	made := h.want(201, "POST", "/v1/silences",
		`{"group":"orders","instance_id":"worker-eu-*","duration_seconds":3600,"reason":"new kernel"}`)
	var s apigen.Silence
	made.decode(t, &s)
	assert.Equal(t, "/v1/silences/"+s.ID, made.header.Get("Location"))
	assert.True(t, s.Active)
	assert.Nil(t, s.Subscription)
	assert.Equal(t, "orders", *s.Group)
	assert.Equal(t, "worker-eu-*", *s.InstanceID)
	assert.InDelta(t, 3600, s.Until.Sub(s.CreatedAt).Seconds(), 0.001)
	h.want(200, "GET", "/v1/silences/"+s.ID, nil).decode(t, &s)
	assert.Equal(t, "new kernel", s.Reason)

	h.want(204, "DELETE", "/v1/silences/"+s.ID, nil)
	h.want(204, "DELETE", "/v1/silences/"+s.ID, nil)
	var list apigen.SilenceList
	h.want(200, "GET", "/v1/silences", nil).decode(t, &list)
	assert.Equal(t, 1, list.Total)
	assert.False(t, list.Items[0].Active)
	assert.NotNil(t, list.Items[0].EndedAt)
	h.want(404, "GET", "/v1/silences/sil_none", nil)
	h.want(404, "DELETE", "/v1/silences/sil_none", nil)
}

func TestCreateSilence_ASilenceThatCannotBeIsRefusedWithTheFieldNamed(t *testing.T) {
	t.Parallel()
	h := start(t)
	for _, c := range []struct{ body, pointer string }{
		{`{"duration_seconds":60,"reason":"r"}`, "/group"},
		{`{"group":"","duration_seconds":60,"reason":"r"}`, "/group"},
		{`{"instance_id":"","duration_seconds":60,"reason":"r"}`, "/instance_id"},
		{`{"subscription":"","duration_seconds":60,"reason":"r"}`, "/subscription"},
		{`{"instance_id":"a\u0000","duration_seconds":60,"reason":"r"}`, "/instance_id"},
		{`{"group":"orders","reason":"r"}`, "/until"},
		{`{"group":"orders","until":"tomorrow","reason":"r"}`, "/until"},
		{`{"group":"orders","until":"2001-01-01T00:00:00Z","reason":"r"}`, "/until"},
		{`{"group":"orders","until":"2999-01-01T00:00:00Z","reason":"r"}`, "/until"},
		{`{"group":"orders","duration_seconds":0,"reason":"r"}`, "/duration_seconds"},
		{`{"group":"orders","duration_seconds":2592001,"reason":"r"}`, "/duration_seconds"},
		{`{"group":"orders","until":"2999-01-01T00:00:00Z","duration_seconds":60,"reason":"r"}`, "/duration_seconds"},
		{`{"group":"orders","duration_seconds":60,"reason":" "}`, "/reason"},
	} {
		p := h.want(422, "POST", "/v1/silences", c.body).problem(t)
		if assert.NotEmpty(t, p.Errors, c.body) {
			assert.Equal(t, c.pointer, p.Errors[0].Pointer, c.body)
		}
	}
	var list apigen.SilenceList
	h.want(200, "GET", "/v1/silences", nil).decode(t, &list)
	assert.Zero(t, list.Total)
}
