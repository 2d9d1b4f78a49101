//go:build e2e

package e2e

import (
	"bufio"
	"context"
	"html"
	"maps"
	"net/http"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// furnish gives a group a record of each kind. Some names are alike in all groups, and the others have the mark. It
// returns the ids by the path that lists them.
func (s *service) furnish(group, mark string) (ids map[string]string) {
	s.t.Helper()
	in := func(body object) object { return with(object{"group": group}, body) }
	beat := func(id string, more object) {
		s.post(http.StatusOK, "/v1/heartbeats", in(with(object{
			"instance_id": id, "incarnation": "1", "labels": object{"version": mark + id, "zone": mark},
		}, more)))
	}
	beat("alike", object{"subscriptions": []string{"alike", mark + "-served"}})
	beat(mark+"-placed", object{"can_serve": []string{mark + "-declared"}})
	for id, seconds := range map[string]int{"draining": 3600, "gone": 0} {
		beat(mark+"-"+id, object{"subscriptions": []string{mark + "-" + id, "left-" + id}})
		s.post(http.StatusAccepted, "/v1/shutdowns",
			in(object{"instance_id": mark + "-" + id, "intent": "graceful", "drain_timeout_seconds": seconds}))
	}
	eventually(s.t, "the drain has ended", func() bool {
		return s.get("/v1/peers/" + mark + "-gone?group=" + group)["status"] == "terminated"
	})
	s.call(http.StatusOK, http.MethodPut, "/v1/workloads/"+group, object{
		"subscriptions": []string{mark + "-declared", mark + "-paused"}, "alert_after_seconds": 3600,
		"start_within_seconds": 3600,
	})
	eventually(s.t, "it is placed", func() bool {
		return s.get("/v1/workloads/" + group + "/subscriptions/" + mark + "-declared")["owner"] != nil
	})
	s.post(http.StatusOK, "/v1/workloads/"+group+"/subscriptions/"+mark+"-paused/pause", object{"reason": mark})
	s.post(http.StatusOK, "/v1/elections/"+mark+"/acquire?group="+group, object{"identity": mark, "ttl_seconds": 3600})
	ids = map[string]string{"/v1/orphans": items(s.t, s.get("/v1/orphans?group="+group))[0]["id"].(string)}
	for _, made := range []struct {
		path string
		body object
	}{
		{"/v1/claims", object{"instance_id": "alike", "subscription": mark + "-draining"}},
		{"/v1/assignments", object{"target_instance_id": "alike", "subscriptions": []string{mark + "-more"}}},
		{"/v1/plans", nil},
		{"/v1/silences", object{"reason": mark, "duration_seconds": 3600}},
	} {
		ids[made.path] = s.post(http.StatusCreated, made.path, in(made.body))["id"].(string)
	}
	return ids
}

var (
	changing = regexp.MustCompile(`(?s)<time.*?</time>|<svg.*?</svg>|\b\d+(\.\d+)? (ms|s|min)\b`)
	tag      = regexp.MustCompile(`<[^>]*>`)
	hidden   = regexp.MustCompile(`<input type="hidden" name="([^"]*)" value="([^"]*)"`)
)

// words are what a page says, apart from times.
func words(page fetched) string {
	return strings.Join(strings.Fields(tag.ReplaceAllString(changing.ReplaceAllString(page.text, ""), " ")), " ")
}

func TestATeamSeesNothingOfAnotherGroup(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens.yaml")
	bound := newToken(t, file, "admin", "--group", "orders", "--group-pattern", "bill*")
	flags := []string{"--auth-file", file, "--webhook-allow-networks", "127.0.0.1"}
	s := serve(t, t.TempDir(), append(flags, timeless...)...)
	all := s.with(newToken(t, file, "admin", "--name", "all"))
	eventually(t, "the token is in force", func() bool { return all.fetch("/", nil).status == http.StatusOK })
	team := s.with(bound)
	all.furnish("orders", "ours")
	all.furnish("billing", "also")

	team.post(http.StatusCreated, "/v1/webhooks",
		object{"url": "http://127.0.0.1:9/ours", "groups": []string{"orders"}, "enabled": false})

	searches := []string{
		"/", "/groups", "/peers?by=zone", "/peers?by=version", "/orphans?state=all", "/actions/drain?all=1",
	}
	for _, list := range []string{"/", "/peers", "/subscriptions", "/drains", "/orphans", "/events", "/audit"} {
		searches = append(searches, list+"?q=alike", list+"?q=nary", list+"?q=left-gone", list+"?instance=alike")
	}
	before := team.crawl(searches...)
	require.Greater(t, len(before), 100)
	assert.Regexp(t, "(?s)billing.*orders|orders.*billing", words(before["/"]))
	assert.Contains(t, before["/groups/orders"].text, "ours-placed")
	for _, list := range []string{"/", "/peers", "/orphans", "/audit"} {
		own := team.fetch(list, nil).text
		assert.True(t, strings.Contains(own, "ours-") && strings.Contains(own, "also-"), "%s has both groups", list)
	}

	all.furnish("canary", "canary")
	all.furnish("default", "canary")
	all.post(http.StatusCreated, "/v1/webhooks", object{"url": "http://127.0.0.1:9/canary", "enabled": false})
	all.post(http.StatusCreated, "/v1/silences",
		object{"instance_id": "canary-*", "reason": "canary", "duration_seconds": 3600})
	after := team.crawl(searches...)
	assert.ElementsMatch(t, slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after)))
	for path, page := range after {
		assert.Equal(t, http.StatusOK, page.status, path)
		assert.NotContains(t, page.text, "canary", path)
		assert.Equal(t, words(before[path]), words(page), "%s: a count has changed", path)
	}

	changes := all.get("/v1/audit")["total"]
	everything := all.crawl("/", "/system", "/webhooks")
	for path, page := range everything {
		if _, own := after[path]; own || strings.Contains(path, "orders") || strings.Contains(path, "billing") {
			continue
		}
		got := team.fetch(path, nil)
		if strings.Contains(path, "canary") { // a page may repeat its own address
			unknown := team.fetch(strings.ReplaceAll(path, "canary", "nobody"), nil)
			assert.Equal(t, words(unknown), strings.ReplaceAll(words(got), "canary", "nobody"), path)
		} else {
			assert.NotContains(t, got.text, "canary", path)
		}
		if action, _, _ := strings.Cut(path, "?"); strings.HasPrefix(path, "/actions/") && aboutOthers(path, page) {
			assert.Less(t, team.fetch(action, formOf(page)).status, http.StatusInternalServerError, path)
		}
	}
	assert.Equal(t, changes, all.get("/v1/audit")["total"], "the team has changed something of the others")
	metrics := team.fetch("/metrics", nil).text
	assert.Contains(t, metrics, `coordsvc_peers{group="billing",status="healthy"} 2`)
	assert.NotRegexp(t, `canary|"default"|go_goroutines|coordsvc_held`, metrics)
	team.assertStreamsShowOnly(all)
}

// aboutOthers is false for the form of a record of the team, which its id does not show.
func aboutOthers(path string, page fetched) bool {
	return strings.Contains(words(page), "canary") && !strings.Contains(path, "also") && !strings.Contains(path, "ours")
}

// formOf fills in a question as its reader would.
func formOf(page fetched) url.Values {
	form := url.Values{"reason": {"a test"}, "for": {"1h"}, "in": {"canary"}, "target": {"alike"}, "overlap": {"0s"}}
	for _, field := range hidden.FindAllStringSubmatch(page.text, -1) {
		form.Add(field[1], html.UnescapeString(field[2]))
	}
	return form
}

// assertStreamsShowOnly reads both streams while the other group changes, until the team's own change arrives.
func (s *service) assertStreamsShowOnly(all *service) {
	s.t.Helper()
	for path, end := range map[string]string{
		"/live": `"page"`, "/v1/events?group=orders": "ours-late", "/v1/events": "ours-late",
	} {
		ctx, cancel := context.WithCancel(s.t.Context())
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+path, http.NoBody)
		require.NoError(s.t, err)
		r.Header.Set("Accept", "text/event-stream")
		stream, err := s.client.Do(r)
		require.NoError(s.t, err)
		for _, peer := range [][2]string{{"canary", "canary-late"}, {"orders", "ours-late"}} {
			id := peer[1] + strconv.Itoa(len(path))
			all.post(http.StatusOK, "/v1/heartbeats", object{"group": peer[0], "instance_id": id})
			all.call(http.StatusNoContent, http.MethodDelete, "/v1/peers/"+id+"?group="+peer[0], nil)
		}
		lines := bufio.NewScanner(stream.Body)
		for !strings.Contains(lines.Text(), end) {
			require.True(s.t, lines.Scan(), path)
			assert.NotContains(s.t, lines.Text(), "canary", path)
		}
		cancel()
		require.NoError(s.t, stream.Body.Close())
	}
}
