package web

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestDecide_AFormThatIsSentTwiceDoesItOnce(t *testing.T) {
	s := draining()
	h := site1(t, s)
	for range 2 {
		w := do(t, h, "/actions/assign?orphan=w2", "target", "orders-worker-85c6d-4mmzz")
		assert.Equal(t, http.StatusSeeOther, w.Code)
	}
	assert.Len(t, s.deeds.all(), 1)
	// What was asked for is so: that is no error.
	for path, change := range map[string]func(*stage){
		"/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww": func(s *stage) {
			s.peers[6].Directives = []state.Directive{{Type: "drain", RequestedAt: now, ExpiresAt: now}}
		},
		"/actions/forget?peer=shipping%2Fshipping-poller-d": func(s *stage) { s.peers = s.peers[:12] },
		"/actions/dismiss?orphan=o3": func(s *stage) {
			s.orphans[2].State, s.orphans[2].Resolution = model.OrphanResolved, model.ResolvedDismissed
		},
		"/actions/cancel-drain?peer=orders%2Forders-worker-7d9f4-9bbrt": func(s *stage) { s.peers[1].Shutdown = nil },
	} {
		s := rollout()
		h := site1(t, s)
		action, form := asked(t, get(t, h, path).Body.String())
		change(s)
		w := post(t, h, action, form)
		assert.Equal(t, http.StatusSeeOther, w.Code, path)
		assert.NotEmpty(t, resultOf(t, h, w), path)
		assert.Empty(t, s.deeds.all(), path)
	}
}

func TestDecide_ALargeNumberMustBeTyped(t *testing.T) {
	s := crowded()
	h := site1(t, s)
	for _, typed := range []string{"", "25", "24x", "all"} {
		w := do(t, h, "/actions/forget?all=1", "typed", typed)
		assert.Equal(t, http.StatusUnprocessableEntity, w.Code, typed)
		assert.Contains(t, w.Body.String(), "The count does not match")
	}
	assert.Empty(t, s.deeds.all())
	w := do(t, h, "/actions/forget?all=1", "typed", " 24 ")
	assert.Equal(t, "24 workers forgotten", resultOf(t, h, w))
	assert.Len(t, s.deeds.all(), 24, "the one that runs is left")
	assert.NotContains(t, get(t, h, "/actions/forget?all=1&q=alive").Body.String(), `name="typed"`)
}

func TestChoosePeers_ABulkActionThatIsTooLargeIsRefused(t *testing.T) {
	s := newStage()
	for i := range listLimit + 1 {
		s.peers = append(s.peers, peer("g", decimal(uint64(i)), model.StatusHealthy, 0))
	}
	w := get(t, site1(t, s.settle()), "/actions/drain?all=1")
	assert.Equal(t, http.StatusUnprocessableEntity, w.Code)
	assert.Contains(t, w.Body.String(), "1,001 workers match; one step takes at most 1,000")
}

func TestLocalPath_FormsLeadNowhereElse(t *testing.T) {
	h := site1(t, rollout())
	for _, back := range []string{
		"//evil.example", "https://evil.example/", `/\evil.example`, "javascript:alert(1)", "/\tx", "evil", "http:/x",
		"/%0d%0aSet-Cookie:x",
	} {
		w := do(t, h, "/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww&back="+url.QueryEscape(back))
		at := w.Header().Get("Location")
		assert.Regexp(t, `^/([^/\\]|$)`, at, back)
		assert.NotContains(t, at, "evil.example", back)
	}
}

func TestReadForm_FormsAreBounded(t *testing.T) {
	s := rollout()
	h := site1(t, s)
	action, form := asked(t, get(t, h, "/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww").Body.String())
	assert.Equal(t, http.StatusBadRequest, post(t, h, action, form, "Content-Type", "application/json").Code)
	assert.Equal(t, http.StatusBadRequest, post(t, h, action, form, "Content-Type", "text/plain").Code)
	form.Set("reason", strings.Repeat("x", maxFormBytes))
	assert.Equal(t, http.StatusBadRequest, post(t, h, action, form).Code)
	assert.Equal(t, http.StatusBadRequest, get(t, h, "/actions/drain?peer=nonsense").Code)
	assert.Equal(t, http.StatusBadRequest, get(t, h, "/actions/drain?peer=%25zz%2Fx").Code)
	assert.Empty(t, s.deeds.all())
	for path, allow := range map[string]string{
		"/": "GET, HEAD", "/peers": "GET, HEAD", "/actions/drain": "GET, HEAD, POST",
	} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPut, path, http.NoBody)
		w := httptest.NewRecorder()
		h.ServeHTTP(w, r)
		assert.Equal(t, http.StatusMethodNotAllowed, w.Code, path)
		assert.Equal(t, allow, w.Header().Get("Allow"), path)
	}
	assert.Equal(t, http.StatusMethodNotAllowed, post(t, h, "/peers", nil).Code)
	assert.Equal(t, http.StatusNotFound, post(t, h, "/actions/", nil).Code)
}

func TestActionsWorkBelowABasePath(t *testing.T) {
	s := rollout()
	h, err := New(Options{
		Service: s, Reader: s, Webhooks: s.hooks, BasePath: "/coord", Now: func() time.Time { return now },
	})
	require.NoError(t, err)
	links := 0
	for _, path := range []string{
		"/coord/peers", "/coord/orphans", "/coord/drains", "/coord/system",
		"/coord/peers/orders-worker-85c6d-kf8ww?group=orders",
	} {
		walk(t, get(t, h, path).Body.String(), func(n *html.Node) {
			for _, name := range []string{"href", "action", "formaction"} {
				if v := attr(n, name); strings.Contains(v, "/actions/") {
					links++
					assert.True(t, strings.HasPrefix(v, "/coord/actions/"), v)
				}
			}
		})
	}
	assert.Greater(t, links, 8)
	w := do(t, h, "/coord/actions/drain?peer=orders%2Forders-worker-85c6d-kf8ww&back=%2Fpeers")
	assert.Equal(t, "/coord/peers", w.Header().Get("Location"))
	assert.Contains(t, w.Header().Get("Set-Cookie"), "Path=/coord")
	assert.Contains(t, resultOf(t, h, w), "is asked to drain")
}

// A bulk action means what its list shows: the filter goes along.
func TestChoosePeers_AllThatMatchAreThoseThatTheListShows(t *testing.T) {
	h := site1(t, rollout())
	for _, path := range []string{
		"/peers?status=stale", "/peers?group=orders", "/peers?q=POLLER", "/peers?label=version%3D2.15.0",
		"/peers?group=billing&status=healthy&by=zone", "/orphans?group=orders", "/orphans?claim=yes",
		"/orphans?cause=stale",
	} {
		page := get(t, h, path).Body.String()
		values, action := url.Values{}, ""
		walk(t, page, func(n *html.Node) {
			switch {
			case n.Data == "input" && attr(n, "type") == "hidden" && attr(n.Parent, "class") == "bulk":
				values.Add(attr(n, "name"), attr(n, "value"))
			case n.Data == "button" && attr(n, "formaction") != "" && action == "":
				action = attr(n, "formaction")
			}
		})
		values.Set("all", "1")
		confirm := get(t, h, action+"?"+values.Encode()).Body.String()
		var listed []string
		walk(t, confirm, func(n *html.Node) {
			if n.Data == "ul" && attr(n, "class") == "named" {
				for li := range n.ChildNodes() {
					if li.Type == html.ElementNode {
						for c := range li.Descendants() {
							if c.Type == html.ElementNode && (c.Data == "a" || c.Data == "bdi") {
								listed = append(listed, text(c))
								break
							}
						}
					}
				}
			}
		})
		shown := names(t, h, path)
		assert.NotEmpty(t, shown, path)
		assert.ElementsMatch(t, shown, listed, path)
	}
}

func TestAskEditWebhook_ChangesOnlyWhatWasTyped(t *testing.T) {
	for want, fill := range map[string][]string{
		"edit wh_1 -<nil> <nil> <nil>": nil,
		"edit wh_1 https://new.example/&[peer.* orphan.*] &[a b] &map[authorization:Bearer x]": {
			"url", " https://new.example/ ", "types", "peer.*,orphan.*, ", "groups", "a , b",
			"header_name", "authorization", "header_value", "Bearer x",
		},
		"edit wh_1 -<nil> <nil> &map[]": {"header:Authorization", ""},
	} {
		s := hooked()
		s.hooks.endpoints[0].Headers = map[string]string{"Authorization": "[redacted]"}
		h := site1(t, s)
		do(t, h, "/actions/edit-webhook?webhook=wh_1", fill...)
		w := do(t, h, "/actions/remove-webhook?webhook=wh_1&back=%2Fwebhooks%2Fwh_1")
		assert.Equal(t, "/webhooks", w.Header().Get("Location"))
		assert.Equal(t, []string{want, "remove wh_1"}, s.deeds.list)
	}
}

func TestWarnOfApply_IsInEachDialogThatChangesAManagedWebhook(t *testing.T) {
	for _, origin := range []model.Origin{{}, {AppliedBy: model.AppliedByAdmin}, {Source: "shop"}} {
		s := hooked()
		s.hooks.endpoints[0].Origin = origin
		h := site1(t, s)
		for _, action := range []string{"edit-webhook", "remove-webhook", "disable", "rotate-secret"} {
			page := get(t, h, "/actions/"+action+"?webhook=wh_1").Body.String()
			assert.Equal(t, origin.IsManaged(), strings.Contains(page, "next apply undoes"), "%s: %v", action, origin)
		}
		_, form := asked(t, get(t, h, "/actions/edit-webhook?webhook=wh_1").Body.String())
		assert.Equal(t, !origin.IsManaged(), form.Has(paramName), origin)
		list := get(t, h, "/webhooks").Body.String()
		assert.Equal(t, origin.IsManaged(), strings.Contains(list, "from a file"), origin)
	}
}
