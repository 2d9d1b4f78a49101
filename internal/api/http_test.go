package api

import (
	"bytes"
	"log/slog"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

func TestRoute_AnIDInAPathIsUnescapedExactlyOnce(t *testing.T) {
	t.Parallel()
	h := start(t)
	ids := []string{
		"a/b", "/", "a b", "a+b", "a,b", "a;b", "a:b", "a?b", "a#b", "a&b=c", "%", "%41", "%2F", "%252F", "%2", "a%20b",
		"..", ".", "../x", "ümläut", "名前", "💥", `"quoted"`, "<b>", "'", "\\", "*", "shutdown", ":instance_id",
	}
	for _, id := range ids {
		h.want(200, "POST", "/v1/heartbeats", map[string]any{"instance_id": id, "group": "odd/ids"})
	}
	for _, id := range ids {
		path := "/v1/peers/" + url.PathEscape(id) + "?group=" + url.QueryEscape("odd/ids")
		if id == "." || id == ".." {
			path = strings.ReplaceAll(path, ".", "%2E")
		}
		var p apigen.Peer
		h.want(200, "GET", path, nil).decode(t, &p)
		assert.Equal(t, id, p.InstanceID)
	}
	var view map[string][]string
	h.want(200, "GET", "/v1/orphaned-subscriptions?group=odd%2Fids", nil).decode(t, &view)
	for _, id := range ids {
		path := "/v1/peers/" + strings.ReplaceAll(url.PathEscape(id), ".", "%2E") + "?group=odd%2Fids"
		assert.Equal(t, "not-draining",
			slug(h.want(409, "DELETE", strings.Replace(path, "?", "/shutdown?", 1), nil).problem(t)), id)
		h.want(204, "DELETE", path, nil)
	}
}

func TestListPeers_ListsArePagedWithoutLossWhileRecordsComeAndGo(t *testing.T) {
	t.Parallel()
	h := start(t)
	for _, id := range []string{"a", "b", "c", "d", "e", "f", "g"} {
		h.want(200, "POST", "/v1/heartbeats", map[string]any{"instance_id": id})
	}
	var seen []string
	for cursor := ""; ; {
		var list apigen.PeerList
		h.want(200, "GET", "/v1/peers?limit=2&cursor="+cursor, nil).decode(t, &list)
		for _, p := range list.Items {
			seen = append(seen, p.InstanceID)
		}
		if list.NextCursor == nil {
			break
		}
		cursor = *list.NextCursor
		if len(seen) == 2 {
			h.want(204, "DELETE", "/v1/peers/b", nil)
			h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"aa"}`)
			h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"cc"}`)
		}
	}
	assert.Equal(t, []string{"a", "b", "c", "cc", "d", "e", "f", "g"}, seen)
}

func TestRoute_UnknownPathsAndMethods(t *testing.T) {
	t.Parallel()
	h := start(t)
	tests := map[string]struct {
		method, path string
		status       int
		allow        string
	}{
		"an unknown path":              {"GET", "/v1/nothing", 404, ""},
		"the root, without a web part": {"GET", "/", 404, ""},
		"below a known path":           {"GET", "/v1/leader/x", 404, ""},
		"an escaped slash in a route":  {"GET", "/v1%2Fpeers", 404, ""},
		"an unknown method":            {"PUT", "/v1/peers", 405, "OPTIONS, GET, HEAD"},
		"a method nobody knows":        {"BREW", "/v1/heartbeats", 405, "OPTIONS, POST"},
		"reading what is written":      {"GET", "/v1/heartbeats", 405, "OPTIONS, POST"},
		"writing what is read":         {"POST", "/v1/summary", 405, "OPTIONS, GET, HEAD"},
		"options":                      {"OPTIONS", "/v1/peers", 204, "OPTIONS, GET, HEAD"},
		"head":                         {"HEAD", "/v1/peers", 200, ""},
		"head of what cannot be read":  {"HEAD", "/v1/heartbeats", 405, "OPTIONS, POST"},
		"head of nothing":              {"HEAD", "/v1/nothing", 404, ""},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			r := h.want(tt.status, tt.method, tt.path, nil)
			if tt.allow != "" {
				assert.Equal(t, tt.allow, r.header.Get("Allow"))
			}
			if tt.method == "HEAD" {
				assert.Empty(t, r.body)
			}
		})
	}
	r := h.want(200, "HEAD", "/v1/events", nil, "Accept", "text/event-stream")
	assert.Equal(t, "application/json", r.header.Get("Content-Type"))
	h.want(404, "GET", "/v1/peers/", nil)
}

func TestRefuseCrossSite_CrossSiteWritesAreRefused(t *testing.T) {
	t.Parallel()
	h := start(t)
	for _, path := range []string{"/v1/heartbeats", "/v1/heartbeats/batch", "/v1/leader/handoff", "/v1/claims"} {
		for name, header := range map[string][]string{
			"sec-fetch-site":    {"Sec-Fetch-Site", "cross-site"},
			"same site":         {"Sec-Fetch-Site", "same-site"},
			"origin":            {"Origin", "https://evil.example"},
			"origin of no site": {"Origin", "null"},
		} {
			assert.Equal(t, "cross-site", slug(h.want(403, "POST", path, "{}", header...).problem(t)), "%s %s", path,
				name)
		}
	}
	h.want(200, "GET", "/v1/peers", nil, "Sec-Fetch-Site", "cross-site")
	const body = `{"instance_id":"a"}`
	h.want(200, "POST", "/v1/heartbeats", body, "Sec-Fetch-Site", "same-origin")
	h.want(200, "POST", "/v1/heartbeats", body, "Origin", h.url)
}

func TestSecure_AnswersTellABrowserToDoNothingWithThem(t *testing.T) {
	t.Parallel()
	h := start(t)
	for _, path := range []string{"/v1/peers", "/docs", "/v1/nothing", "/livez"} {
		header := h.do("GET", path, nil).header
		assert.Equal(t, "nosniff", header.Get("X-Content-Type-Options"), path)
		assert.Equal(t,
			"default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "+
				"form-action 'self'; base-uri 'none'; frame-ancestors 'none'", header.Get("Content-Security-Policy"),
			path)
		assert.Equal(t, "DENY", header.Get("X-Frame-Options"), path)
		assert.Equal(t, "no-store", header.Get("Cache-Control"), path)
		assert.Empty(t, header.Get("Server"), path)
	}
}

func TestRecoverPanic_APanicIsALogged500(t *testing.T) {
	t.Parallel()
	var log lockedBuffer
	h := startWith(t, setup{api: func(o *Options) {
		o.Logger = slog.New(slog.NewTextHandler(&log, nil))
		o.Metrics = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("boom") })
	}})
	assert.Equal(t, "internal", slug(h.want(500, "GET", "/metrics", nil).problem(t)))
	assert.Contains(t, log.String(), "boom")
	assert.Contains(t, log.String(), "stack=")
	h.want(200, "GET", "/livez", nil)
}

type lockedBuffer struct {
	mu sync.Mutex
	b  bytes.Buffer
}

func (l *lockedBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

func (l *lockedBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

func TestServeHTTP_BehindABasePath(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{api: func(o *Options) {
		o.BasePath = "/coord"
		o.Web = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusTeapot)
			_, _ = w.Write([]byte(`{"type":"page","title":"` + r.URL.Path + `","status":418}`))
		})
	}})
	h.want(200, "POST", "/coord/v1/heartbeats", `{"instance_id":"a/b"}`)
	h.want(200, "GET", "/coord/v1/peers/a%2Fb", nil)
	r := h.want(201, "POST", "/coord/v1/claims", `{"instance_id":"a/b","subscription":"s"}`)
	location := r.header.Get("Location")
	assert.True(t, strings.HasPrefix(location, "/coord/v1/claims/"), location)
	h.want(200, "GET", location, nil)
	assert.Contains(t, string(h.want(200, "GET", "/coord/openapi.yaml", nil).body), "\n  - url: /coord\n")
	assert.Equal(t, "/peers/x", h.want(418, "GET", "/coord/peers/x", nil).problem(t).Title)
	assert.Equal(t, "/", h.want(418, "GET", "/coord", nil).problem(t).Title)
	h.want(404, "GET", "/v1/peers", nil)
	h.want(404, "POST", "/v1/heartbeats", `{"instance_id":"a"}`)
	h.want(404, "GET", "/coordinates", nil)
}

func TestGetReadyz_ReadinessSaysWhatIsMissing(t *testing.T) {
	t.Parallel()
	var ready bool
	h := startWith(t, setup{
		api: func(o *Options) { o.Ready = func() (bool, []string) { return ready, []string{"starting"} } },
	})
	r := h.want(503, "GET", "/readyz", nil)
	assert.JSONEq(t, `{"ready":false,"reasons":["starting"]}`, string(r.body))
	assert.Equal(t, "1", r.header.Get("Retry-After"))
	h.want(503, "GET", "/readyz?verbose", nil)
	h.want(200, "GET", "/livez", nil)
	ready = true
	h.want(200, "GET", "/readyz", nil)
}

func TestServeHTTP_RequestsAreObservedByTheirRoute(t *testing.T) {
	t.Parallel()
	type seen struct {
		method, route string
		status        int
	}
	var mu sync.Mutex
	var all []seen
	h := startWith(t, setup{api: func(o *Options) {
		o.Observe = func(method, route string, status int, elapsed time.Duration) {
			mu.Lock()
			defer mu.Unlock()
			assert.GreaterOrEqual(t, elapsed, time.Duration(0))
			all = append(all, seen{method, route, status})
		}
		o.Metrics = http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic("boom") })
	}})
	h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"a"}`)
	h.want(422, "POST", "/v1/heartbeats", `{}`)
	h.want(404, "GET", "/v1/peers/nobody", nil)
	h.want(404, "GET", "/v1/nothing", nil)
	h.want(500, "GET", "/metrics", nil)
	mu.Lock()
	defer mu.Unlock()
	assert.Equal(t, []seen{
		{"POST", "/v1/heartbeats", 200},
		{"POST", "/v1/heartbeats", 422},
		{"GET", "/v1/peers/:instance_id", 404},
		{"GET", "", 404},
		{"GET", "/metrics", 500},
	}, all)
}

func TestGetDocs_TheIndexHasEveryAnchorAndNeedsNoScript(t *testing.T) {
	t.Parallel()
	h := start(t)
	r := h.want(200, "GET", "/docs", nil)
	page := string(r.body)
	for _, item := range h.contract.doc.Paths.Map() {
		for _, op := range item.Operations() {
			assert.Contains(t, page, `id="`+op.OperationID+`"`)
			assert.Contains(t, page, `href="#`+op.OperationID+`"`)
		}
	}
	for name := range h.contract.doc.Components.Schemas {
		assert.Contains(t, page, `id="schema-`+name+`"`)
	}
	for _, unwanted := range []string{"<script", "<style", " style=", "onclick", "javascript:", "ZgotmplZ"} {
		assert.NotContains(t, page, unwanted)
	}
	for _, link := range regexp.MustCompile(`(?:href|src)="([^"]*)"`).FindAllStringSubmatch(page, -1) {
		if target, ok := strings.CutPrefix(link[1], "#"); ok {
			assert.Contains(t, page, `id="`+target+`"`, "a link to nowhere")
			continue
		}
		h.want(200, "GET", "/"+link[1], nil)
	}
	assert.NotContains(t, string(h.want(200, "GET", "/docs/style.css", nil).body), "url(")
}

func TestHeartbeatBatch_AHeartbeatOfAWrongTypeIsRefusedAlone(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{})
	var reply apigen.HeartbeatBatchReply
	h.want(200, "POST", "/v1/heartbeats/batch",
		`{"heartbeats":[{"instance_id":"a"},{"instance_id":[3],"labels":[3]},{"instance_id":"b"},"c"]}`).decode(t, &reply)
	assert.Equal(t, 2, reply.Accepted)
	require.Len(t, reply.Rejected, 2)
	assert.Equal(t, 1, reply.Rejected[0].Index)
	require.NotNil(t, reply.Rejected[0].Problem.Errors)
	assert.Equal(t, "/heartbeats/1/instance_id", (*reply.Rejected[0].Problem.Errors)[0].Pointer)
	assert.Equal(t, "/heartbeats/1/labels", (*reply.Rejected[0].Problem.Errors)[1].Pointer)
	assert.Equal(t, 3, reply.Rejected[1].Index)
	h.want(200, "GET", "/v1/peers/b", nil)
}

func TestServeHTTP_AQueryThatCannotBeReadIsNotDropped(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{})
	h.want(200, "POST", "/v1/heartbeats", `{"instance_id":"a"}`)
	h.want(400, "GET", "/v1/peers?group=%zz", nil)
	h.want(400, "DELETE", "/v1/peers/a?group=%zz", nil)
	h.want(200, "GET", "/v1/peers/a", nil)
}

func TestCreateWebhook_NoEventTypesIsNotTheDefault(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{})
	h.want(422, "POST", "/v1/webhooks", `{"url":"http://127.0.0.1:9/","event_types":[]}`)
	h.want(201, "POST", "/v1/webhooks", `{"url":"http://127.0.0.1:9/"}`)
}
