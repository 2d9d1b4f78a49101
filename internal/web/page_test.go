package web

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

// walk visits every element of a page.
func walk(t *testing.T, page string, visit func(*html.Node)) {
	t.Helper()
	root, err := html.Parse(strings.NewReader(page))
	require.NoError(t, err)
	var down func(*html.Node)
	down = func(n *html.Node) {
		if n.Type == html.ElementNode {
			visit(n)
		}
		for c := n.FirstChild; c != nil; c = c.NextSibling {
			down(c)
		}
	}
	down(root)
}

func attr(n *html.Node, name string) string {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

func TestShow_NoPageHasInlineScriptStyleOrHandler(t *testing.T) {
	for _, st := range stories {
		t.Run(st.name, func(t *testing.T) {
			w := get(t, site1(t, st.stage()), st.path)
			assert.Equal(t, contentSecurityPolicy, w.Header().Get("Content-Security-Policy"))
			assert.Equal(t, "nosniff", w.Header().Get("X-Content-Type-Options"))
			ids := map[string]bool{}
			walk(t, w.Body.String(), func(n *html.Node) {
				assert.NotEqual(t, "style", n.Data)
				if n.Data == "script" {
					assert.NotEmpty(t, attr(n, "src"), "inline script")
					assert.Nil(t, n.FirstChild, "inline script")
				}
				for _, a := range n.Attr {
					assert.False(t, strings.HasPrefix(a.Key, "on"), "handler %s on <%s>", a.Key, n.Data)
					assert.NotEqual(t, "style", a.Key, "inline style on <%s>", n.Data)
					assert.False(t, strings.HasPrefix(a.Key, "hx-on"), "handler %s", a.Key)
				}
				for _, name := range []string{"href", "src", "action", "formaction"} {
					if v := attr(n, name); v != "" {
						if attr(n, "class") == "away" {
							assert.Regexp(t, `^https?://`, v, "a replica, or the logs of a run")
							continue
						}
						assert.Regexp(t, `^(/[^/]|/$|#)`, v, "%s of <%s> leaves this server", name, n.Data)
					}
				}
				if id := attr(n, "id"); id != "" {
					assert.False(t, ids[id], "id %s twice", id)
					ids[id] = true
				}
			})
		})
	}
}

// Nothing that a peer is named may become an element: only the elements that pages are made of are there.
func TestShow_HostileNamesStayText(t *testing.T) {
	for _, path := range []string{
		"/", "/peers/%3Cscript%3Ealert(1)%3C%2Fscript%3E?group=%3Cb%3Eg%3C%2Fb%3E", `/?q="><script>alert(1)</script>`,
		`/?group="><img/src=x>`, `/?status=<script>`, `/<script>`,
	} {
		page := get(t, site1(t, hostile()),
			strings.NewReplacer("<", "%3C", ">", "%3E", `"`, "%22").Replace(path)).Body.String()
		walk(t, page, func(n *html.Node) {
			assert.NotContains(t, []string{"img", "i", "u", "s", "iframe", "object"}, n.Data, path)
			if n.Data == "b" {
				assert.NotContains(t, text(n), "g</b>", path)
			}
			if n.Data == "script" {
				assert.Regexp(t, `^/static/[a-z.-]+\.js\?v=[0-9a-f]+$`, attr(n, "src"), path)
			}
		})
	}
}

// subject is what a row is about: the first thing in it, behind its box.
func subject(row *html.Node) *html.Node {
	for c := range row.FirstChild.ChildNodes() {
		if c.Type == html.ElementNode && c.Data != "input" {
			return c
		}
	}
	return nil
}

func text(n *html.Node) string {
	var b strings.Builder
	var down func(*html.Node)
	down = func(n *html.Node) {
		if n.Type == html.TextNode {
			b.WriteString(n.Data)
		}
		for c := n.FirstChild; c != nil; c = c.NextSibling {
			down(c)
		}
	}
	down(n)
	return b.String()
}

// Every peer is reachable by its link, whatever its id; ids that no path can carry are found by search.
func TestPeerURL_EveryPeerIsReachableByItsLink(t *testing.T) {
	s := hostile()
	h := site1(t, s)
	links := map[string]string{}
	walk(t, get(t, h, "/").Body.String(), func(n *html.Node) {
		if isRowOf(n, "peers") {
			a := subject(n)
			links[text(a)] = attr(a, "href")
		}
	})
	require.Len(t, links, len(s.peers))
	for _, p := range s.peers {
		w := get(t, h, links[p.InstanceID])
		assert.Equal(t, http.StatusOK, w.Code, "%s at %s", p.InstanceID, links[p.InstanceID])
		assert.Contains(t, w.Body.String(), html.EscapeString(p.InstanceID), links[p.InstanceID])
	}
	assert.Equal(t, "/peers?group=%3Cb%3Eg%3C%2Fb%3E&q=..", links[".."])
}

func TestServe_EqualPicturesAreNotSentTwice(t *testing.T) {
	clock := now
	s := hooked()
	h, err := New(Options{
		Service: s, Reader: s, Webhooks: s.hooks,
		Now: func() time.Time { clock = clock.Add(time.Second); return clock },
	})
	require.NoError(t, err)
	for _, path := range []string{
		"/", "/peers", "/peers?by=version", "/subscriptions", "/drains", "/orphans", "/assignments", "/elections",
		"/events", "/webhooks", "/webhooks/wh_1", "/webhooks/deliveries/msg_2", "/system",
		"/peers/billing-consumer-0?group=billing", "/subscriptions/orders.audit?group=orders",
	} {
		first := get(t, h, path)
		require.Equal(t, http.StatusOK, first.Code, path)
		tag := first.Header().Get("ETag")
		require.NotEmpty(t, tag, path)
		assert.Equal(t, "private, no-cache", first.Header().Get("Cache-Control"), path)
		for _, known := range []string{tag, strings.TrimPrefix(tag, "W/"), `"other", ` + tag, "*"} {
			again := get(t, h, path, "If-None-Match", known)
			assert.Equal(t, http.StatusNotModified, again.Code, "%s with %s", path, known)
			assert.Empty(t, again.Body.String(), path)
			assert.Equal(t, tag, again.Header().Get("ETag"), path)
			assert.NotEqual(t, first.Header().Get(headerNow), again.Header().Get(headerNow), "the clock goes on: %s",
				path)
		}
		assert.Equal(t, http.StatusOK, get(t, h, path, "If-None-Match", `"other"`).Code, path)
	}
}

func TestServe_APageChangesItsTagWithItsContent(t *testing.T) {
	s := rollout()
	h := site1(t, s)
	peers, events := get(t, h, "/").Header().Get("ETag"), get(t, h, "/events").Header().Get("ETag")
	s.peers[0].LastSeen = now
	assert.NotEqual(t, peers, get(t, h, "/").Header().Get("ETag"))
	assert.Equal(t, events, get(t, h, "/events").Header().Get("ETag"))
}

// isRowOf reports whether an element is a row of the panel with that id.
func isRowOf(n *html.Node, panel string) bool {
	return n.Data == "tr" && attr(n, "id") != "" && attr(n.Parent.Parent.Parent, "id") == "part-"+panel
}

func names(t *testing.T, h http.Handler, path string) []string {
	t.Helper()
	w := get(t, h, path)
	require.Equal(t, http.StatusOK, w.Code, path)
	var list []string
	walk(t, w.Body.String(), func(n *html.Node) {
		if isRowOf(n, "peers") || isRowOf(n, "orphans") {
			list = append(list, text(subject(n)))
		}
	})
	return list
}

func TestHandler_OnlyReading(t *testing.T) {
	for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodPatch} {
		r := request(t, method, "/")
		w := serve(site1(t, rollout()), r)
		assert.Equal(t, http.StatusMethodNotAllowed, w.Code, method)
		assert.Equal(t, "GET, HEAD", w.Header().Get("Allow"), method)
	}
	w := serve(site1(t, rollout()), request(t, http.MethodHead, "/"))
	assert.Equal(t, http.StatusOK, w.Code)
	assert.Empty(t, w.Body.String())
	assert.NotEmpty(t, w.Header().Get("ETag"))
}

func TestSafeHost_TheCommandForTheFirstPeerCannotCarryAShellIntoIt(t *testing.T) {
	tests := []struct{ host, want string }{
		{"coord.internal:8080", "http://coord.internal:8080/v1/heartbeats"},
		{"[::1]:8080", "http://[::1]:8080/v1/heartbeats"},
		{"x$(reboot)", "http://127.0.0.1:8080/v1/heartbeats"},
		{"x';reboot;'", "http://127.0.0.1:8080/v1/heartbeats"},
		{"", "http://127.0.0.1:8080/v1/heartbeats"},
	}
	for _, test := range tests {
		r := request(t, http.MethodGet, "/")
		r.Host = test.host
		page := serve(site1(t, newStage().settle()), r).Body.String()
		curl := ""
		walk(t, page, func(n *html.Node) {
			if attr(n, "id") == "curl" {
				curl = text(n)
			}
		})
		assert.Contains(t, curl, "curl -X POST "+test.want+" ", test.host)
		assert.NotContains(t, curl, "reboot")
	}
}

func TestDrain_ADrainReadsAsWhatItIs(t *testing.T) {
	draining := shutdown(peer("g", "p", model.StatusDraining, time.Second), model.IntentHealthFailure,
		30*time.Second, 4)
	over := shutdown(peer("g", "p", model.StatusTerminated, time.Second), model.IntentGraceful,
		-time.Minute, 0)
	early := shutdown(peer("g", "p", model.StatusTerminated, time.Second), model.IntentGraceful,
		time.Minute, 0)
	overdue := over
	overdue.Overdue, overdue.OverdueSince = true, ago(time.Minute)
	old := draining
	old.LastHeartbeat = &query.HeartbeatView{ReceivedAt: ago(time.Hour), InFlightCount: 99}

	early.Shutdown.FinishedAt = ago(time.Second)
	p := &screen{renderTime: renderTime{now}}
	for x, want := range map[*query.Peer]string{
		{}: "", &draining: "until 12:03:41 4 in flight", &old: "until 12:03:41 4 in flight", &over: "ended 12:03:10",
		&early: "ended 12:03:10", &overdue: "since 12:02:11 0 in flight",
	} {
		assert.Equal(t, want, textOf(t, all(p.drainTime(x), inFlightText(x))))
	}
}

func TestFailWith_AStoreThatIsAwayIsToldAsThat(t *testing.T) {
	s := rollout()
	s.hooks.away = true
	w := get(t, site1(t, s), "/webhooks")
	assert.Equal(t, http.StatusServiceUnavailable, w.Code)
	assert.NotEmpty(t, w.Header().Get("Retry-After"))
	assert.Contains(t, w.Body.String(), "reloads by itself")
}

func TestDeliveryLog_AnEndpointsLogIsNarrowedByState(t *testing.T) {
	h := site1(t, hooked())
	page := get(t, h, "/webhooks/wh_1?state=dead&time=local").Body.String()
	assert.Contains(t, page, "orphan.escalated")
	assert.NotContains(t, page, "webhook.test")
	assert.Contains(t, page, `data-src="/webhooks/wh_1?state=dead&amp;time=local"`)
	assert.Equal(t, http.StatusBadRequest, get(t, h, "/webhooks/wh_1?state=lost").Code)
	assert.Contains(t, get(t, h, "/webhooks/wh_1").Body.String(),
		`<a href="/webhooks" aria-current="page">Webhooks</a>`)
}

func TestIsWeb_OnlyTheWebBecomesALink(t *testing.T) {
	for text, want := range map[string]bool{
		"https://coordsvc-1.internal/": true, "http://10.0.0.1:8080/x": true, "javascript:alert(1)": false,
		"//evil.example": false, "/peers": false, "https:evil": false, "ftp://x/": false, "": false, "http://[": false,
	} {
		assert.Equal(t, want, isHTTPURL(text), text)
	}
}

func TestIcon_TheIconShowsTheNumberThatNeedsAPerson(t *testing.T) {
	h := site1(t, rollout())
	assert.Contains(t, get(t, h, "/").Body.String(), `href="/icon.svg?n=2"`)
	for query, text := range map[string]string{"1": ">1<", "42": ">42<", "100": ">99+<", "9999999": ">99+<"} {
		w := get(t, h, "/icon.svg?n="+query)
		assert.Equal(t, "image/svg+xml", w.Header().Get("Content-Type"))
		assert.Contains(t, w.Body.String(), text)
	}
	assert.Contains(t, get(t, site1(t, newStage().settle()), "/").Body.String(), `href="/static/icon.svg?v=`)
}
