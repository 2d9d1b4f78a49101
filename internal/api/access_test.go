package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc"
	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

// door is Access on a real token file.
type door struct{ *auth.File }

func (d door) Authenticate(r *http.Request) (auth.Principal, error) {
	token, ok := auth.FromHeader(r.Header.Get("Authorization"))
	if !ok {
		return auth.Principal{}, auth.ErrRefused
	}
	if picked, is := strings.CutPrefix(token, "identities-"); is { // each letter is a place in the file's list
		var matched []auth.Identity
		for _, letter := range picked {
			matched = append(matched, d.Tokens().Identities()[letter-'a'])
		}
		return auth.PrincipalOf("oidc:"+picked, matched), nil
	}
	return d.Identify(token)
}

// guarded is a service that asks for tokens; refused are the reasons of its refusals.
type guarded struct {
	*harness

	path string
	mu   sync.Mutex
	why  map[string]int
}

// fields are a JSON object.
type fields = map[string]any

func startGuarded(t *testing.T) *guarded {
	t.Helper()
	g := &guarded{path: filepath.Join(t.TempDir(), "tokens.yaml"), why: map[string]int{}}
	_, err := auth.Append(g.path, auth.Entry{Principal: auth.Principal{Name: "first", Scope: auth.Admin}})
	require.NoError(t, err)
	file, err := auth.Open(auth.Options{Path: g.path, Every: 20 * time.Millisecond})
	require.NoError(t, err)
	run(t, file.Run)
	away := []model.PartHealth{{Name: "tokens", Kind: "file", Reason: "10.0.0.7 is away", Since: time.Now()}}
	g.harness = startWith(t, setup{service: func(o *coordinator.Options) {
		o.Parts = func() []model.PartHealth { return away }
	}, api: func(o *Options) {
		o.Access = door{file}
		o.Metrics = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/plain; version=0.0.4")
		})
		o.OnRejected = func(reason string) {
			g.mu.Lock()
			defer g.mu.Unlock()
			g.why[reason]++
		}
	}})
	return g
}

func (g *guarded) refusals(reason string) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.why[reason]
}

// token adds one to the file and waits until it is in force.
func (g *guarded) token(scope auth.Scope, groups, instances []string) string {
	g.t.Helper()
	token, err := auth.Append(g.path, auth.Entry{Principal: auth.Principal{
		Name: fmt.Sprint(scope, " ", time.Now().UnixNano()), Scope: scope, Groups: groups, Instances: instances,
	}})
	require.NoError(g.t, err)
	require.Eventually(g.t, func() bool {
		return g.do(http.MethodGet, "/v1/leader", nil, bearer(token)...).status != http.StatusUnauthorized
	}, testTimeout, time.Millisecond)
	return token
}

func bearer(token string) []string { return []string{"Authorization", "Bearer " + token} }

// operations are all of the contract that are served, with a path that can be asked.
func operations(doc *openapi3.T) map[string][2]string {
	all := map[string][2]string{}
	for path, item := range doc.Paths.Map() {
		for method, op := range item.Operations() {
			segments := strings.Split(path, "/")
			for i := range segments {
				if strings.HasPrefix(segments[i], "{") {
					segments[i] = "x"
				}
			}
			name := strings.ToUpper(op.OperationID[:1]) + op.OperationID[1:]
			all[name] = [2]string{method, strings.Join(segments, "/")}
		}
	}
	return all
}

var readCalls = sync.OnceValues(func() (*contract.Contract, error) { return contract.Read(coordsvc.OpenAPI) })

func calls(tb testing.TB) map[string]*contract.Call {
	tb.Helper()
	c, err := readCalls()
	require.NoError(tb, err)
	return maps.Clone(c.Calls)
}

func TestAdmit_OnlyProbesNeedNoToken(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	for name, at := range operations(g.contract.doc) {
		want := http.StatusUnauthorized
		if name == "GetLivez" || name == "GetHealthz" || name == "GetReadyz" {
			want = http.StatusOK
		}
		for _, header := range [][]string{
			nil, bearer("coordsvc_00000000_0000000000000000000000000000000000000000000000000000"),
			{"Authorization", "Basic YTpi"},
		} {
			r := g.want(want, at[0], at[1], fields{}, header...)
			if want == http.StatusUnauthorized {
				assert.Regexp(t, `^Bearer realm="coordsvc"(, error="invalid_token")?$`, r.header.Get("WWW-Authenticate"))
				assert.NotContains(t, string(r.body), "00000000")
			}
		}
	}
	g.want(http.StatusUnauthorized, http.MethodGet, "/readyz?verbose", nil)
	g.want(http.StatusUnauthorized, http.MethodPost, "/v1%2Fheartbeats", fields{}) // spelled otherwise
	g.want(http.StatusUnauthorized, http.MethodGet, "/v1/nowhere", nil)
	assert.NotZero(t, g.refusals(auth.RefusedUnknown))
}

func TestGetReadyz_ReadinessTellsStrangersNoAddresses(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	said := string(g.want(http.StatusOK, http.MethodGet, "/readyz", nil).body)
	assert.Contains(t, said, "tokens: not ready")
	assert.NotContains(t, said, "10.0.0.7")
	said = string(g.want(http.StatusOK, http.MethodGet, "/readyz?verbose", nil,
		bearer(g.token(auth.Viewer, nil, nil))...).body)
	assert.Contains(t, said, "tokens: 10.0.0.7 is away")
}

// The table is written by hand, not from the rules: who reads it sees what a scope is worth.
func TestGetReadyz_TellsATeamNoCause(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	team := bearer(g.token(auth.Viewer, []string{"orders"}, nil))
	response := string(g.want(http.StatusOK, http.MethodGet, "/readyz?verbose", nil, team...).body)
	assert.Contains(t, response, "tokens: ")
	assert.NotContains(t, response, "10.0.0.7")
}

func TestMay_WhatScopesAreWorth(t *testing.T) {
	t.Parallel()
	a := &API{rules: calls(t)}
	for name, want := range map[string]string{
		"PostHeartbeat": "worker operator admin", "PostShutdown": "worker operator admin",
		"CreateClaim": "worker operator admin", "AcquireElection": "worker operator admin",
		"ListPeers": "worker viewer operator admin", "GetSummary": "viewer operator admin",
		"ListGroups": "viewer operator admin",
		"ListEvents": "viewer operator admin", "GetMetrics": "viewer operator admin",
		"ListWebhooks": "viewer operator admin", "DeletePeer": "operator admin", "DismissOrphan": "operator admin",
		"CreateAssignment": "operator admin", "HandOffLeadership": "operator admin", "CreateWebhook": "admin",
		"RotateWebhookSecret": "admin", "CreateSilence": "operator admin", "PostNodeTermination": "operator admin",
	} {
		var got []string
		for _, scope := range []auth.Scope{auth.Worker, auth.Viewer, auth.Operator, auth.Admin} {
			if a.rules[name].Permits(scope) {
				got = append(got, string(scope))
			}
		}
		assert.Equal(t, want, strings.Join(got, " "), name)
	}
}

func TestBound_AWorkerSpeaksForItselfOnly(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	mine := bearer(g.token(auth.Worker, []string{"orders"}, []string{"orders-*"}))
	boss := bearer(g.token(auth.Operator, nil, nil))
	beat := func(group, id string) fields {
		return fields{"group": group, "instance_id": id, "subscriptions": []string{}}
	}
	g.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", beat("orders", "orders-1"), mine...)
	g.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", beat("orders", "other"), boss...)
	g.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", beat("billing", "orders-1"), boss...)
	claim := func(id, sub string) fields { return fields{"group": "orders", "instance_id": id, "subscription": sub} }
	var own, others struct{ ID string }
	require.NoError(t, json.Unmarshal(g.want(http.StatusCreated, http.MethodPost, "/v1/claims", claim("orders-1", "a"),
		mine...).body, &own))
	require.NoError(t, json.Unmarshal(g.want(http.StatusCreated, http.MethodPost, "/v1/claims", claim("other", "b"),
		boss...).body, &others))

	for what, refused := range map[string]struct {
		method, path string
		body         fields
	}{
		"beat for another":          {"POST", "/v1/heartbeats", beat("orders", "other")},
		"beat in another group":     {"POST", "/v1/heartbeats", beat("billing", "orders-1")},
		"beat in the default group": {"POST", "/v1/heartbeats", fields{"instance_id": "orders-1"}},
		"drain another": {
			"POST", "/v1/shutdowns", fields{"group": "orders", "instance_id": "other", "intent": "graceful"},
		},
		"drain in another group": {
			"POST", "/v1/shutdowns", fields{"group": "billing", "instance_id": "orders-1", "intent": "graceful"},
		},
		"cancel another's drain":  {"DELETE", "/v1/peers/other/shutdown?group=orders", nil},
		"claim for another":       {"POST", "/v1/claims", claim("other", "c")},
		"release another's claim": {"DELETE", "/v1/claims/" + others.ID, nil},
		"be elected as another": {
			"POST", "/v1/elections/e/acquire?group=orders", fields{"identity": "other", "ttl_seconds": 5},
		},
		"be elected in another group": {
			"POST", "/v1/elections/e/acquire?group=billing", fields{"identity": "orders-1", "ttl_seconds": 5},
		},
		"renew as another": {
			"POST", "/v1/elections/e/renew?group=orders", fields{"identity": "other", "epoch": 1},
		},
		"release as another": {
			"POST", "/v1/elections/e/release?group=orders", fields{"identity": "other/2f6c", "epoch": 1},
		},
		"read another group's":         {"GET", "/v1/elections/e?group=billing", nil},
		"list another group's peers":   {"GET", "/v1/peers?group=billing", nil},
		"read another group's peer":    {"GET", "/v1/peers/orders-1?group=billing", nil},
		"list another group's orphans": {"GET", "/v1/orphans?group=billing", nil},
		"list another group's claims":  {"GET", "/v1/claims?group=billing", nil},
		"the map of another group":     {"GET", "/v1/orphaned-subscriptions?group=billing", nil},
	} {
		var body any
		if refused.body != nil {
			body = refused.body
		}
		r := g.want(http.StatusForbidden, refused.method, refused.path, body, mine...)
		assert.Contains(t, string(r.body), "bound to", what)
	}
	for _, allowed := range []struct {
		what, method, path string
		body               fields
		status             int
	}{
		{"release its own claim", "DELETE", "/v1/claims/" + own.ID, nil, http.StatusOK},
		{"read another's claim", "GET", "/v1/claims/" + others.ID, nil, http.StatusOK},
		{
			"be elected", "POST", "/v1/elections/e/acquire?group=orders",
			fields{"identity": "orders-1/2f6c", "ttl_seconds": 5},
			http.StatusOK,
		},
		{"list its group", "GET", "/v1/peers?group=orders", nil, http.StatusOK},
		{"read a peer of its", "GET", "/v1/peers/other?group=orders", nil, http.StatusOK},
		{"wait for work", "GET", "/v1/orphans?claimable=true&group=orders", nil, http.StatusOK},
		{"ask for who leads", "GET", "/v1/leader", nil, http.StatusOK},
		{
			"drain", "POST", "/v1/shutdowns",
			fields{"group": "orders", "instance_id": "orders-1", "intent": "graceful"},
			http.StatusAccepted,
		},
	} {
		var body any
		if allowed.body != nil {
			body = allowed.body
		}
		assert.Equal(t, allowed.status, g.do(allowed.method, allowed.path, body, mine...).status, allowed.what)
	}
	assert.NotZero(t, g.refusals(auth.RefusedBinding))
	var peers struct{ Total int }
	require.NoError(t, json.Unmarshal(g.want(http.StatusOK, http.MethodGet, "/v1/peers", nil, boss...).body, &peers))
	assert.Equal(t, 3, peers.Total, "what was refused left nothing behind")
}

func TestApplyBatch_InABatchEachHeartbeatIsJudgedByItself(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	mine := bearer(g.token(auth.Worker, nil, []string{"orders-*"}))
	r := g.want(http.StatusOK, http.MethodPost, "/v1/heartbeats/batch", fields{"heartbeats": []fields{
		{"instance_id": "orders-1"}, {"instance_id": "other"}, {"instance_id": "orders-2"},
	}}, mine...)
	var reply struct {
		Accepted int
		Rejected []struct {
			Index   int
			Problem struct{ Status int }
		}
	}
	require.NoError(t, json.Unmarshal(r.body, &reply))
	assert.Equal(t, 2, reply.Accepted)
	require.Len(t, reply.Rejected, 1)
	assert.Equal(t, 1, reply.Rejected[0].Index)
	assert.Equal(t, http.StatusForbidden, reply.Rejected[0].Problem.Status)
}

func TestStream_AStreamEndsWithItsToken(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "tokens.yaml")
	token, err := auth.Append(path, auth.Entry{Principal: auth.Principal{Name: "viewer", Scope: auth.Viewer}})
	require.NoError(t, err)
	open := &atomic.Bool{}
	open.Store(true)
	file, err := auth.Open(auth.Options{Path: path})
	require.NoError(t, err)
	h := startWith(t, setup{api: func(o *Options) {
		o.StreamKeepAlive = 50 * time.Millisecond
		o.Access = revocable{door{file}, open}
	}})
	l := h.listen("", bearer(token)...)
	defer l.close()
	streams, _ := h.api.Streams()
	require.Equal(t, 1, streams)
	open.Store(false)
	h.awaitNoStreams()
}

func TestStream_NothingIsToldToATokenThatWasRevoked(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "tokens.yaml")
	token, err := auth.Append(path, auth.Entry{Principal: auth.Principal{Name: "viewer", Scope: auth.Viewer}})
	require.NoError(t, err)
	file, err := auth.Open(auth.Options{Path: path})
	require.NoError(t, err)
	open := &atomic.Bool{}
	open.Store(true)
	h := startWith(t, setup{api: func(o *Options) { o.Access = revocable{door{file}, open} }})
	l := h.listen("", bearer(token)...)
	open.Store(false)
	_, err = h.service.Heartbeat(t.Context(), model.Heartbeat{InstanceID: "secret"})
	require.NoError(t, err)
	for b := l.next(); b != nil; b = l.next() {
		assert.Empty(t, b["data"])
	}
}

// revocable is a door that can be shut to all.
type revocable struct {
	door
	open *atomic.Bool
}

func (r revocable) Authenticate(req *http.Request) (auth.Principal, error) {
	if !r.open.Load() {
		return auth.Principal{}, auth.ErrRefused
	}
	return r.door.Authenticate(req)
}
