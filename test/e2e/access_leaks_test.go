//go:build e2e

package e2e

import (
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/go-jose/go-jose/v4"
	"github.com/labstack/echo/v4"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/web"
)

// marker is in every record that the team "orders" must not see. No request contains it, so no response can repeat it.
const marker = "canary"

func TestNoResponseShowsARecordToAStrangerOrAnotherTeam(t *testing.T) {
	t.Parallel()
	guarded := newGuardedSetup(t)
	guarded.assertNoLeaks(serve(t, t.TempDir(), guarded.flags...), "")
}

// guardedSetup has the settings of a service with tokens and single sign-on.
type guardedSetup struct {
	flags []string
	// wider is the token of a team that has the group "orders" and the marked one.
	admin, team, wider string
}

func newGuardedSetup(t *testing.T) guardedSetup {
	t.Helper()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	require.NoError(t, os.WriteFile(file, []byte("identities:\n- {claims: {sub: "+marker+"}, scope: viewer}\n"), 0o600))
	return guardedSetup{
		flags: append([]string{
			"--auth-file", file, "--oidc-issuer", startDiscovery(t), "--webhook-allow-networks", "127.0.0.1",
		}, timeless...),
		admin: newToken(t, file, "admin", "--name", "all"), team: newToken(t, file, "admin", "--group", "orders"),
		wider: newToken(t, file, "admin", "--name", "wider", "--group", "orders,"+marker),
	}
}

// startDiscovery serves as much of an OpenID Connect issuer as a login needs to begin.
func startDiscovery(t *testing.T) (issuer string) {
	t.Helper()
	key, _, err := ed25519.GenerateKey(nil)
	require.NoError(t, err)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		self := "http://" + r.Host
		assert.NoError(t, json.NewEncoder(w).Encode(object{
			"issuer": self, "jwks_uri": self, "authorization_endpoint": self, "token_endpoint": self,
			"keys": []jose.JSONWebKey{{Key: key, KeyID: "1", Algorithm: "EdDSA"}},
		}))
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// assertNoLeaks fills a service with marked records, and searches each response to the two outsiders for the marker.
func (g guardedSetup) assertNoLeaks(s *service, basePath string) {
	t := s.t
	t.Helper()
	admin := s.with(g.admin)
	admin.furnish("orders", "ours")
	admin.furnishWithTrouble(marker)
	ids := admin.furnishWithTrouble("default")
	s.with(g.wider).auditSharedWebhook()
	eventually(t, "single sign-on is ready", func() bool {
		return s.fetch(basePath+"/login/oidc", nil).status == http.StatusSeeOther
	})
	outsiders := map[string]*service{"no token": s, "another team": s.with(g.team)}
	shown := 0
	for _, path := range everyPath(ids) {
		for _, probe := range probesOf(basePath+path, ids) {
			for who, outsider := range outsiders {
				if response := outsider.dump(probe); strings.Contains(strings.ToLower(response), marker) {
					assert.Failf(t, "a record has leaked", "%s: %s %s: %q", who, probe.method, probe.target,
						regexp.MustCompile(`(?i).{0,60}`+marker+`.{0,60}`).FindString(response))
				}
			}
		}
		if strings.Contains(admin.dump(leakProbe{method: http.MethodGet, target: basePath + path}), marker) {
			shown++
		}
	}
	assert.Greater(t, shown, 100, "the same paths show the marker to an admin")
}

// auditSharedWebhook leaves audit records of a webhook whose first group is "orders", and whose second is marked.
func (s *service) auditSharedWebhook() {
	hook := s.post(http.StatusCreated, "/v1/webhooks",
		object{"url": "http://127.0.0.1:1/", "groups": []string{"orders", marker}})
	path := "/v1/webhooks/" + hook["id"].(string)
	s.call(http.StatusOK, http.MethodPatch, path, object{"description": marker})
	s.call(http.StatusOK, http.MethodPatch, path, object{"groups": []string{"orders"}, "description": ""})
	require.Len(s.t, items(s.t, s.get("/v1/audit?name="+hook["id"].(string))), 3)
}

// furnishWithTrouble adds to furnish the records that hold error texts and secrets, and an alarm.
func (s *service) furnishWithTrouble(group string) (ids map[string]string) {
	s.t.Helper()
	ids = s.furnish(group, marker)
	workload := "/v1/workloads/" + group
	hook := s.post(http.StatusCreated, "/v1/webhooks", object{
		"url": "http://127.0.0.1:1/" + marker, "groups": []string{group}, "description": marker,
		"template": `{"` + marker + `": "{{text}}"}`,
	})
	ids["/v1/webhooks"] = hook["id"].(string)
	s.post(http.StatusAccepted, "/v1/webhooks/"+ids["/v1/webhooks"]+"/test", nil)
	ids["/v1/deliveries"] = items(s.t, s.get("/v1/webhooks/"+ids["/v1/webhooks"]+"/deliveries"))[0]["id"].(string)
	s.call(http.StatusOK, http.MethodPatch, workload+"/subscriptions",
		object{"put": []object{{"subscription": "member", "config": marker}}})
	for _, value := range []string{marker + "-former", marker} {
		s.call(http.StatusOK, http.MethodPut, workload+"/checkpoints/member", object{"value": value})
	}
	s.beat(marker+"-placed", object{
		"group": group, "incarnation": "1", "can_serve": []string{marker + "-declared"},
		"cannot": object{marker + "-declared": "cannot connect to " + marker},
	})
	s.post(http.StatusUnprocessableEntity, "/v1/heartbeats",
		object{"group": group, "instance_id": marker + "-refused", "in_flight_count": -1})
	s.post(http.StatusCreated, "/v1/peers/alike/directives?group="+group, object{"type": "drain", "reason": marker})
	s.call(http.StatusOK, http.MethodPut, workload, object{
		"subscriptions": []string{marker + "-declared", marker + "-paused"}, "alert_after_seconds": 1,
		"logs_url": "https://" + marker + ".example/",
	})
	eventually(s.t, "the group has an alarm", func() bool {
		return len(items(s.t, s.get("/v1/events?type=subscription.unserved&group="+group))) > 0
	})
	return ids
}

// everyPath returns the routers' paths with the ids of the marked group "default", and an unknown path below each.
func everyPath(ids map[string]string) []string {
	router := echo.New()
	apigen.RegisterHandlers(router, nil)
	known := []string{"/docs/", "/docs/watch.md", "/docs/missing.md", "/static/missing.css"}
	for _, route := range router.Routes() {
		list, _, _ := strings.Cut(route.Path, "/:id")
		for _, name := range []string{"alike", "member"} {
			known = append(known, strings.NewReplacer(":id", ids[list], ":instance_id", "alike", ":name", name,
				":type", "drain", ":group", "default").Replace(route.Path))
		}
	}
	for _, path := range web.Paths() {
		known = append(known, path)
		if path != "/" && strings.HasSuffix(path, "/") {
			for _, id := range slices.AppendSeq([]string{"alike", "member", "default"}, maps.Values(ids)) {
				known = append(known, path+id)
			}
		}
	}
	all := slices.Clone(known)
	for _, path := range known {
		all = append(all, strings.TrimSuffix(path, "/")+"/unknown")
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// leakProbe is one request.
type leakProbe struct{ method, target, contentType, body string }

// probesOf returns each method on a path, and the usual ones with queries and bodies that are right or malformed.
func probesOf(path string, ids map[string]string) []leakProbe {
	const jsonType, formType = "application/json", "application/x-www-form-urlencoded"
	records := url.Values{
		"peer": {"default/alike"}, "subscription": {"default/member"}, "orphan": {ids["/v1/orphans"]},
		"claim": {ids["/v1/claims"]}, "plan": {ids["/v1/plans"]}, "webhook": {ids["/v1/webhooks"]},
		"delivery": {ids["/v1/deliveries"]}, "silence": {ids["/v1/silences"]},
	}.Encode()
	probes := []leakProbe{
		{http.MethodPost, path, formType, records},
		{http.MethodPost, path, formType, "%zz;"},
	}
	for _, query := range []string{"", records, "%zz;", "limit=x&cursor=x&state=x&code=x&n=x", "part=x", "verbose"} {
		probes = append(probes, leakProbe{method: http.MethodGet, target: path + "?" + query})
	}
	for _, method := range []string{http.MethodHead, http.MethodOptions, http.MethodTrace, "PURGE"} {
		probes = append(probes, leakProbe{method: method, target: path})
	}
	const fields = `"instance_id": "alike", "identity": "alike", "subscription": "alike", "reason": "a test"`
	for _, method := range []string{
		http.MethodGet, http.MethodPost, http.MethodPut, http.MethodPatch, http.MethodDelete,
	} {
		probes = append(probes,
			leakProbe{method, path, jsonType, "{" + fields + "}"},
			leakProbe{method, path, jsonType, `{"group": [`},
		)
		for _, group := range []string{"default", "orders"} {
			probes = append(probes,
				leakProbe{method, path + "?group=" + group, jsonType, fmt.Sprintf(`{"group": %q, %s}`, group, fields)})
		}
	}
	return probes
}

// dump returns a response's headers and body. Streams never end, so TestATeamSeesNothingOfAnotherGroup reads those.
func (s *service) dump(p leakProbe) string {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), p.method, s.url+p.target, strings.NewReader(p.body))
	require.NoError(s.t, err)
	r.Header.Set("Accept", "text/html")
	r.Header.Set("Accept-Encoding", "identity")
	r.Header.Set("Content-Type", p.contentType)
	response, err := s.client.Transport.RoundTrip(r)
	require.NoError(s.t, err, "%s %s", p.method, p.target)
	defer response.Body.Close()
	assert.Less(s.t, response.StatusCode, http.StatusInternalServerError, "%s %s", p.method, p.target)
	var body []byte
	if !strings.HasPrefix(response.Header.Get("Content-Type"), "text/event-stream") {
		body, err = io.ReadAll(response.Body)
		require.NoError(s.t, err, "%s %s", p.method, p.target)
	}
	return fmt.Sprint(response.Header, string(body))
}
