package api

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
)

func TestCheckParameters_BadParametersAreNamed(t *testing.T) {
	t.Parallel()
	h := start(t)
	tests := map[string]struct {
		path    string
		status  int
		pointer string
	}{
		"a limit that is no number":    {"/v1/peers?limit=many", 400, "/limit"},
		"a limit of 0":                 {"/v1/peers?limit=0", 422, "/limit"},
		"a limit of 1,001":             {"/v1/peers?limit=1001", 422, "/limit"},
		"an endless limit":             {"/v1/peers?limit=99999999999999999999", 400, "/limit"},
		"a limit that stands twice":    {"/v1/peers?limit=1&limit=2", 400, "/limit"},
		"a cursor from nowhere":        {"/v1/peers?cursor=nowhere", 422, "/cursor"},
		"another list's cursor":        {"/v1/orphans?cursor=WyJwIiwiYSJd", 422, "/cursor"},
		"an unknown status":            {"/v1/peers?status=healthy&status=alive", 422, "/status"},
		"a label without a value":      {"/v1/peers?label=zone", 422, "/label"},
		"two values of one label":      {"/v1/peers?label=zone%3Da&label=zone%3Db", 422, "/label"},
		"an unknown orphan state":      {"/v1/orphans?state=lost", 422, "/state"},
		"an unknown cause":             {"/v1/orphans?cause=healthy", 422, "/cause"},
		"claimable that is no boolean": {"/v1/orphans?claimable=perhaps", 400, "/claimable"},
		"an unknown claim state":       {"/v1/claims?state=open", 422, "/state"},
		"an unknown assignment state":  {"/v1/assignments?state=open", 422, "/state"},
		"an empty group of a peer":     {"/v1/peers/a?group=", 422, "/group"},
		"an empty group of the map":    {"/v1/orphaned-subscriptions?group=", 422, "/group"},
		"an unknown order":             {"/v1/events?order=random", 422, "/order"},
		"a limit of no events":         {"/v1/events?limit=-1", 422, "/limit"},
		"an event cursor from nowhere": {"/v1/events?cursor=%25", 422, "/cursor"},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			p := h.want(tt.status, "GET", tt.path, nil).problem(t)
			require.NotEmpty(t, p.Errors, "%+v", p)
			assert.Equal(t, tt.pointer, p.Errors[0].Pointer)
		})
	}
}

func TestCheckParameters_AFilterThatFindsNothingByItsSpellingIsToldWhatThereIs(t *testing.T) {
	t.Parallel()
	h := start(t)
	response := func(path, name, value string) reply {
		return h.do(http.MethodGet, path+"?"+url.Values{name: {value}}.Encode(), nil)
	}
	checked := 0
	for template, item := range h.contract.doc.Paths.Map() {
		if item.Get == nil {
			continue
		}
		path := regexp.MustCompile(`{\w+}`).ReplaceAllString(template, "x")
		for _, p := range item.Get.Parameters {
			schema := p.Value.Schema.Value
			if schema.Items != nil {
				schema = schema.Items.Value
			}
			if p.Value.In != "query" || len(schema.Enum) == 0 {
				continue
			}
			checked++
			refused := response(path, p.Value.Name, "nonsense")
			assert.Equal(t, http.StatusUnprocessableEntity, refused.status, "%s %s", template, p.Value.Name)
			for _, value := range schema.Enum {
				assert.Contains(t, string(refused.body), value, "%s %s", template, p.Value.Name)
				assert.NotEqual(t, http.StatusUnprocessableEntity,
					response(path, p.Value.Name, fmt.Sprint(value)).status,
					"%s %s=%s", template, p.Value.Name, value)
			}
		}
	}
	assert.Positive(t, checked)
}

func TestDeclaredJSON_OnlyJSONIsTaken(t *testing.T) {
	t.Parallel()
	h := start(t)
	const body = `{"instance_id":"a"}`
	for kind, status := range map[string]int{
		"application/json":                  200,
		"application/json; charset=utf-8":   200,
		"application/vnd.coordsvc+json":     200,
		"application/x-www-form-urlencoded": 415,
		"text/plain":                        415,
		"text/json":                         415,
		"application/json; charset=latin1":  200,
		"garbage;;":                         415,
		"":                                  415,
	} {
		r := h.do("POST", "/v1/heartbeats", body, "Content-Type", kind)
		assert.Equal(t, status, r.status, "%q: %s", kind, r.body)
	}
	assert.Equal(t, 415, h.do("POST", "/v1/heartbeats", body, "Content-Encoding", "gzip").status)
	for path, latin1 := range map[string]string{
		"/v1/heartbeats": "{\"instance_id\":\"m\xfcller\"}",
		"/v1/silences":   "{\"group\":\"m\xfcller\",\"reason\":\"r\",\"duration_seconds\":1}",
	} {
		r := h.do("POST", path, latin1, "Content-Type", "application/json; charset=latin1")
		assert.Equal(t, 400, r.status, "a name must not be stored garbled")
		assert.Contains(t, string(r.body), "UTF-8")
	}
	assert.Equal(t, 415, h.do("POST", "/v1/claims", `{"subscription":"s","instance_id":"a"}`, "Content-Type",
		"text/plain").status)
}

func TestBind_ABodyOfUnknownLengthIsBoundedToo(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{api: func(o *Options) { o.MaxBody, o.MaxBatchBody = 1000, 2000 }})
	send := func(path, body string) reply {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, h.url+path,
			io.NopCloser(strings.NewReader(body)))
		require.NoError(t, err)
		r.Header.Set("Content-Type", "application/json")
		r.ContentLength = -1
		response, err := h.client.Do(r)
		require.NoError(t, err)
		defer response.Body.Close()
		raw, err := io.ReadAll(response.Body)
		require.NoError(t, err)
		return reply{response.StatusCode, response.Header, raw}
	}
	padding := func(n int) string { return strings.Repeat(" ", n) }
	for _, tt := range []struct {
		path, body string
		status     int
	}{
		{"/v1/heartbeats", `{"instance_id":"a"}` + padding(1000-19), 200},
		{"/v1/heartbeats", `{"instance_id":"a"}` + padding(1001-19), 413},
		{"/v1/heartbeats/batch", `{"heartbeats":[]}` + padding(2000-17), 200},
		{"/v1/heartbeats/batch", `{"heartbeats":[]}` + padding(2001-17), 413},
		{"/v1/claims", `{}` + padding(1000-2), 422},
		{"/v1/claims", `{}` + padding(1001-2), 413},
	} {
		r := send(tt.path, tt.body)
		assert.Equal(t, tt.status, r.status, "%s with %d bytes: %s", tt.path, len(tt.body), r.body)
		assert.Equal(t, tt.status, h.do("POST", tt.path, tt.body).status)
	}
}

func TestAnswerTo_WhileTheStoreIsAwayDurableWritesSayWhenToComeBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{service: shortTimeout})
		h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"a"}`)
		h.store.goAway(fmt.Errorf("disk: secret/path: %w", model.ErrUnavailable))
		for _, path := range []string{"/v1/shutdowns", "/v1/webhooks"} {
			body := `{"instance_id":"a","intent":"graceful","url":"http://127.0.0.1/"}`
			r := h.want(503, "POST", path, body)
			assert.Equal(t, "5", r.header.Get("Retry-After"), path)
			assert.Equal(t, "unavailable", slug(r.problem(t)))
			assert.NotContains(t, string(r.body), "secret")
		}
		h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"a"}`)
		for _, path := range []string{"/v1/peers", "/v1/webhooks", "/v1/events"} {
			warning := h.want(200, "GET", path, nil).header.Get("Warning")
			assert.Regexp(t, "may be out of date, because coordsvc cannot store changes: .*disk", warning, path)
		}
		h.store.goAway(nil)
		h.want(202, "POST", "/v1/shutdowns", `{"instance_id":"a","intent":"graceful"}`)
		assert.Empty(t, h.want(200, "GET", "/v1/peers", nil).header.Get("Warning"))
	})
}

func TestHeartbeat_AFailingStoreRefusesNewsAndStillRenewsLeases(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const holder = `{"identity":"a","ttl_seconds":600}`
		h := startInBubble(t, setup{service: shortTimeout})
		h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"a"}`)
		var held struct{ Epoch int64 }
		require.NoError(t, json.Unmarshal(h.want(200, "POST", "/v1/elections/held/acquire", holder).body, &held))
		term := fields{"identity": "a", "epoch": held.Epoch}
		h.store.goAway(model.ErrUnavailable)
		h.want(503, "POST", "/v1/elections/new/acquire", holder)
		h.want(503, "POST", "/v1/heartbeats", `{"instance_id":"new"}`)
		h.want(503, "POST", "/v1/heartbeats", `{"instance_id":"a","subscriptions":["new"]}`)
		h.want(200, "POST", "/v1/elections/held/acquire", holder)
		h.want(200, "POST", "/v1/elections/held/renew", term)
		h.want(503, "POST", "/v1/elections/held/acquire", `{"identity":"b","ttl_seconds":600}`)
		h.want(503, "POST", "/v1/elections/held/release", term)
	})
}

// Whoever passed a request on to a leader whose term ends under it may ask the next one, whatever the request was.
func TestSend_WhatALeaderDidNotBeginIsMarked(t *testing.T) {
	t.Parallel()
	const mark = "Coordsvc-Not-Begun"
	h := start(t)
	h.store.goAway(ledger.ErrDeposed)
	for _, request := range []struct{ path, body string }{
		{"/v1/heartbeats", `{"instance_id":"a"}`},
		{"/v1/heartbeats/batch", `{"heartbeats":[{"instance_id":"a"},{"instance_id":"b"}]}`},
		{"/v1/shutdowns", `{"instance_id":"a","intent":"graceful"}`},
		{"/v1/claims", `{"instance_id":"a","subscription":"s"}`},
		{"/v1/elections/e/acquire", `{"identity":"a","ttl_seconds":10}`},
		{"/v1/webhooks", `{"url":"http://127.0.0.1/"}`},
	} {
		r := h.want(503, "POST", request.path, request.body)
		assert.Equal(t, "1", r.header.Get(mark), request.path)
	}
}

func TestAnswerTo_LimitOfPeersIsToldAsSuch(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{service: func(o *coordinator.Options) { o.Rules.MaxPeers = 1 }})
	h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"a"}`)
	r := h.want(429, "POST", "/v1/heartbeats", `{"instance_id":"b"}`)
	assert.Equal(t, "limit-reached", slug(r.problem(t)))
	assert.Equal(t, "30", r.header.Get("Retry-After"))
}

func TestAnswerTo_ProblemsReadAsRecorded(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{api: func(o *Options) {
		o.Metrics = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("boom") })
	}})
	h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"worker-1","subscriptions":["served"]}`)
	h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"worker-2"}`)
	h.want(202, "POST", "/v1/shutdowns",
		`{"instance_id":"gone","intent":"graceful","drain_timeout_seconds":0,"subscriptions":["left"]}`)
	h.want(201, "POST", "/v1/claims", `{"instance_id":"worker-1","subscription":"new"}`)
	tests := map[string]struct{ method, path, body string }{
		"malformed-json":      {"POST", "/v1/heartbeats", `{"instance_id":"a","subscriptions":["s`},
		"wrong-type":          {"POST", "/v1/heartbeats", `{"crash_cause":1,"subscriptions":["s",{}]}`},
		"bad-parameter":       {"GET", "/v1/peers?limit=many", ""},
		"no-such-path":        {"GET", "/v1/unknown", ""},
		"not-found":           {"GET", "/v1/peers/nobody", ""},
		"method-not-allowed":  {"PUT", "/v1/peers/nobody", "{}"},
		"invalid":             {"POST", "/v1/heartbeats", `{"instance_id":"","load_factor":-1}`},
		"invalid-timestamp":   {"POST", "/v1/heartbeats", `{"instance_id":"a","timestamp":"2026-07-27T12:00:00"}`},
		"too-large":           {"POST", "/v1/claims", `{"x":"` + strings.Repeat("x", 1<<20) + `"}`},
		"claim-held":          {"POST", "/v1/claims", `{"instance_id":"worker-2","subscription":"new"}`},
		"subscription-served": {"POST", "/v1/claims", `{"instance_id":"worker-2","subscription":"served"}`},
		"claimant-unfit":      {"POST", "/v1/claims", `{"instance_id":"gone","subscription":"other"}`},
		"not-draining":        {"DELETE", "/v1/peers/worker-1/shutdown", ""},
		"peer-terminated":     {"DELETE", "/v1/peers/gone/shutdown", ""},
		"peer-leaving":        {"POST", "/v1/peers/gone/directives", `{"type":"drain"}`},
		"internal":            {"GET", "/metrics", ""},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			var body any
			if tt.body != "" {
				body = tt.body
			}
			r := h.do(tt.method, tt.path, body)
			assert.Equal(t, "application/problem+json", r.header.Get("Content-Type"))
			golden(t, filepath.Join("testdata", "problems", name+".json"), r.body)
		})
	}
	t.Run("unsupported-media-type", func(t *testing.T) {
		golden(t, "testdata/problems/unsupported-media-type.json",
			h.do("POST", "/v1/claims", "a=b", "Content-Type", "application/x-www-form-urlencoded").body)
	})
	t.Run("cross-site", func(t *testing.T) {
		golden(t, "testdata/problems/cross-site.json",
			h.do("POST", "/v1/claims", "{}", "Sec-Fetch-Site", "cross-site").body)
	})
}

// golden compares JSON with a recorded file, indented for people; -update records it.
func golden(t *testing.T, path string, body []byte) {
	t.Helper()
	var indented bytes.Buffer
	require.NoError(t, json.Indent(&indented, body, "", "  "), "%s", body)
	indented.WriteByte('\n')
	if *update {
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, indented.Bytes(), 0o644))
	}
	recorded, err := os.ReadFile(path)
	require.NoError(t, err, "record it with -update")
	assert.Equal(t, string(recorded), indented.String())
}

func TestLogFailure_AClientThatLeftIsNotTheServicesFault(t *testing.T) {
	t.Parallel()
	h := start(t)
	assert.Equal(t, http.StatusServiceUnavailable,
		h.api.responseFor(fmt.Errorf("commit: %w", context.Canceled)).problem.Status)
}
