package web

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/html"
)

func TestParseView_FiltersStandInTheAddress(t *testing.T) {
	s := rollout()
	s.pageSize = 20
	h := site1(t, s)
	tests := []struct {
		path string
		want []string
	}{
		{"/?status=draining", []string{"billing-consumer-0", "orders-worker-7d9f4-9bbrt"}},
		{"/?status=stale&group=billing", []string{"billing-consumer-1"}},
		{"/?q=POLLER-b", []string{"shipping-poller-b"}},
		{"/?q=poller&status=terminated", []string{"shipping-poller-d"}},
		{"/?status=unknown", nil},
		{"/?q=nobody", nil},
		{"/?group=elsewhere", nil},
		{
			"/peers?label=version%3D2.15.0",
			[]string{"orders-worker-85c6d-4mmzz", "orders-worker-85c6d-kf8ww", "orders-worker-85c6d-q7t2c"},
		},
		{
			"/peers?sort=load&group=orders&status=healthy",
			[]string{"orders-worker-85c6d-q7t2c", "orders-worker-85c6d-kf8ww", "orders-worker-85c6d-4mmzz"},
		},
		{
			"/peers?sort=heartbeat&group=billing",
			[]string{"billing-consumer-1", "billing-consumer-0", "billing-consumer-3", "billing-consumer-2"},
		},
		{
			"/peers?by=version&group=orders&q=worker-7",
			[]string{"orders-worker-7d9f4-2xkqp", "orders-worker-7d9f4-9bbrt"},
		},
	}
	for _, test := range tests {
		assert.Equal(t, test.want, names(t, h, test.path), test.path)
	}
}

func TestTable_PagingFollowsLinksAndKeepsFilters(t *testing.T) {
	s := rollout()
	s.pageSize = 3
	h := site1(t, s)
	link := func(path, label string) string {
		href := ""
		walk(t, get(t, h, path).Body.String(), func(n *html.Node) {
			if n.Data == "a" && text(n) == label {
				href = attr(n, "href")
			}
		})
		return href
	}
	first := "/?group=shipping&time=local"
	next := link(first, "Next")
	assert.Equal(t, "/?cursor=page2&group=shipping&time=local", next)
	assert.Equal(t, []string{"shipping-poller-e"}, names(t, h, next))
	assert.Equal(t, first, link(next, "Previous"))
	assert.Empty(t, link(first, "Previous"))
	assert.Empty(t, link(next, "Next"))
	// A filter begins at the first page.
	tile := ""
	walk(t, get(t, h, next).Body.String(), func(n *html.Node) {
		if attr(n, "id") == "tile-stale" {
			tile = attr(n, "href")
		}
	})
	assert.Equal(t, "/?group=shipping&status=stale&time=local", tile)
}

func TestValues_AddressesWriteBackWhatTheySaid(t *testing.T) {
	for _, q := range []string{
		"", "group=a+b&q=%2F%26&status=stale", "cursor=x%3D&orphans=all&time=local",
		"by=zone&cause=stale&claim=no&instance=a&label=a%3Db&sort=load&type=peer.%2A",
	} {
		values, err := url.ParseQuery(q)
		require.NoError(t, err)
		v, err := parseView("/", values)
		require.NoError(t, err)
		assert.Equal(t, q, v.params.Encode())
	}
}

func TestParseView_WrongAddressesNameTheParameter(t *testing.T) {
	h := site1(t, rollout())
	tests := []struct {
		path string
		code int
		says string
	}{
		{"/?status=asleep", http.StatusBadRequest, "/status"},
		{"/?time=mars", http.StatusBadRequest, "/time: must be utc or local"},
		{"/?refresh=never", http.StatusBadRequest, "/refresh"},
		{"/?orphans=some", http.StatusBadRequest, "/orphans"},
		{"/peers?sort=size", http.StatusBadRequest, "/sort: must be name, heartbeat, load or version"},
		{"/peers?label=x", http.StatusBadRequest, "/label: must be name=value"},
		{"/orphans?state=dead", http.StatusBadRequest, "/state: must be open, held, resolved, dismissed or all"},
		{"/orphans?cause=healthy", http.StatusBadRequest, "/cause: must be draining, terminated, stale or dropped"},
		{"/orphans?work=fast", http.StatusBadRequest, "/work: must be still or moving"},
		{"/orphans?claim=maybe", http.StatusBadRequest, "/claim: must be no or yes"},
		{"/events?type=peer.born", http.StatusBadRequest, "/type: must be peer.*, peer.joined,"},
		{"/events?cursor=nonsense", http.StatusBadRequest, "/cursor"},
		{"/icon.svg?n=0", http.StatusNotFound, "no such picture"},
		{"/icon.svg?n=%3Cb%3E", http.StatusNotFound, "no such picture"},
		{"/?cursor=nonsense", http.StatusBadRequest, "/cursor"},
		{"/peers/x", http.StatusNotFound, "No such worker"},
		{"/peers/", http.StatusNotFound, "no such page"},
		{"/static/nothing.js", http.StatusNotFound, "no such page"},
		{"/static/../options.go", http.StatusNotFound, "no such page"},
	}
	for _, test := range tests {
		w := get(t, h, test.path)
		assert.Equal(t, test.code, w.Code, test.path)
		assert.Contains(t, w.Body.String(), test.says, test.path)
		assert.Empty(t, w.Header().Get("Set-Cookie"))

		problem := get(t, h, test.path, "Accept", "*/*")
		assert.Equal(t, test.code, problem.Code, test.path)
		assert.Equal(t, "application/problem+json", problem.Header().Get("Content-Type"), test.path)
		assert.Contains(t, problem.Body.String(), test.says, test.path)
	}
}

func TestSwitchTheme_TheThemeIsKeptInACookieAndLeavesTheAddress(t *testing.T) {
	h := site1(t, rollout())
	w := get(t, h, "/?theme=dark&group=orders&time=local")
	require.Equal(t, http.StatusSeeOther, w.Code)
	assert.Equal(t, "/?group=orders&time=local", w.Header().Get("Location"))
	cookie := w.Result().Cookies()[0]
	assert.Equal(t, "dark", cookie.Value)

	page := get(t, h, "/", "Cookie", cookie.Name+"="+cookie.Value)
	assert.Contains(t, page.Body.String(), `data-theme="dark"`)
	assert.NotEqual(t, get(t, h, "/").Header().Get("ETag"), page.Header().Get("ETag"))
	assert.Equal(t, []string{"Cookie", "Accept-Encoding"}, page.Header().Values("Vary"))

	back := get(t, h, "/?theme=system").Result().Cookies()[0]
	assert.Negative(t, back.MaxAge)
	assert.Contains(t, get(t, h, "/", "Cookie", cookie.Name+`=<script>`).Body.String(), `data-theme=""`)
}

func TestURL_LinksStandBehindTheBasePath(t *testing.T) {
	s := hooked()
	h, err := New(Options{
		Service: s, Reader: s, Webhooks: s.hooks, BasePath: "/coord/", Now: func() time.Time { return now },
	})
	require.NoError(t, err)
	for _, path := range []string{
		"/coord", "/coord/", "/", "/coord/drains", "/coord/system", "/coord/peers?by=version",
		"/coord/orphans?instance=a", "/coord/events?cursor=page2", "/coord/webhooks", "/coord/webhooks/wh_1",
		"/coord/webhooks/deliveries/msg_2", "/coord/assignments", "/coord/elections?show=all", "/coord/subscriptions",
		"/coord/peers/billing-consumer-0?group=billing",
	} {
		w := get(t, h, path)
		require.Equal(t, http.StatusOK, w.Code, path)
		walk(t, w.Body.String(), func(n *html.Node) {
			for _, name := range []string{"href", "src", "action", "data-src", "data-stream", "hx-get"} {
				if v := attr(n, name); v != "" && v[0] != '#' {
					assert.True(t, strings.HasPrefix(v, "/coord/"), "%s of <%s> on %s: %s", name, n.Data, path, v)
				}
			}
		})
	}
	assert.Equal(t, http.StatusNotFound, get(t, h, "/coordination").Code)
}

func TestDrainsKeepTheirFiltersInTheAddress(t *testing.T) {
	s := draining()
	s.pageSize = 1
	h := site1(t, s)
	page := get(t, h, "/drains?q=o&time=local").Body.String()
	assert.Contains(t, page, `href="/drains?cursor=page2&amp;q=o&amp;time=local"`)
	assert.Contains(t, page, `action="/drains"`)
	assert.Contains(t, page, `data-src="/drains?q=o&amp;time=local"`)
	second := get(t, h, "/drains?cursor=page2").Body.String()
	assert.NotContains(t, second, "data-overdue", "the overdue stand above the first page")
	assert.Equal(t, http.StatusBadRequest, get(t, h, "/drains?cursor=nonsense").Code)
}

func TestGroupSwitch_KeepsAListAndOtherwiseOpensTheGroupsPage(t *testing.T) {
	s := rollout()
	s.pageSize = 5
	h := site1(t, s)
	kept := func(path string) (action string, list []string) {
		walk(t, get(t, h, path).Body.String(), func(n *html.Node) {
			if attr(n, "class") == "groups" {
				action = attr(n, "action")
			}
			if n.Parent != nil && attr(n.Parent, "class") == "groups" && attr(n, "type") == "hidden" {
				list = append(list, attr(n, "name")+"="+attr(n, "value"))
			}
		})
		return action, list
	}
	action, list := kept("/peers?cursor=page2&status=stale&group=billing")
	assert.Equal(t, "/peers", action)
	assert.Equal(t, []string{"status=stale"}, list)
	for _, path := range []string{"/?", "/peers/billing-consumer-0?group=billing&refresh=off&", "/system?"} {
		action, list := kept(path + "time=local")
		assert.Equal(t, "/groups", action, path)
		assert.Equal(t, []string{"time=local"}, list, path)
	}
}
