package api

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
)

type listed struct {
	Items      []json.RawMessage
	Total      int
	NextCursor string `json:"next_cursor"`
}

func (g *guarded) listAs(caller []string, path string) (list listed) {
	g.t.Helper()
	g.want(http.StatusOK, http.MethodGet, path, nil, caller...).decode(g.t, &list)
	return list
}

func TestBound_AListOfAllGroupsHasExactlyTheTeams(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	boss := bearer(g.token(auth.Admin, nil, nil))
	for _, group := range []string{"a", "b-canary", "c"} {
		g.about(group, "w", boss)
		g.want(http.StatusOK, http.MethodPost, "/v1/elections/e/acquire?group="+group,
			fields{"identity": "w", "ttl_seconds": 600}, boss...)
	}
	team := bearer(g.token(auth.Viewer, []string{"c", "a", "unused"}, nil))
	for _, list := range []string{
		"groups?", "peers?", "peers?q=w&", "orphans?", "orphans?instance_id=w&", "orphans?subscription=of-w&",
		"claims?", "claims?instance_id=w&", "assignments?", "assignments?target_instance_id=w&", "elections?",
		"events?type=peer.joined&", "audit?",
	} {
		want := 2 * g.listAs(boss, "/v1/"+list+"group=a").Total
		assert.Positive(t, want, list)
		page := g.listAs(team, "/v1/"+list+"limit=1")
		assert.Equal(t, want, page.Total, list)
		items := page.Items
		for page.NextCursor != "" {
			page = g.listAs(team, "/v1/"+list+"limit=1&cursor="+page.NextCursor)
			items = append(items, page.Items...)
		}
		assert.Len(t, items, want, list)
		for _, item := range items {
			assert.NotContains(t, string(item), "canary", list)
		}
	}
	assert.Equal(t, 2, g.listAs(team, "/v1/silences").Total)
	assert.Equal(t, 2, g.listAs(team, "/v1/plans").Total)
	var sum apigen.Summary
	response := g.want(http.StatusOK, http.MethodGet, "/v1/summary", nil, team...)
	response.decode(t, &sum)
	assert.Equal(t, 2, sum.Peers.Total)
	assert.NotRegexp(t, `canary|10\.0\.0\.7`, string(response.body))
}

func TestCreateWebhook_ATeamReachesOnlyWhatItHasRegistered(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	const list, url = "/v1/webhooks", "http://127.0.0.1:9/"
	boss := bearer(g.token(auth.Admin, nil, nil))
	team := bearer(g.token(auth.Admin, []string{"a"}, nil))
	var own, admins apigen.Webhook
	g.want(http.StatusCreated, http.MethodPost, list, fields{"url": url}, team...).decode(t, &own)
	assert.Equal(t, []string{"a"}, own.Groups)
	g.want(http.StatusCreated, http.MethodPost, list, fields{"url": url, "groups": own.Groups}, boss...).
		decode(t, &admins)
	assert.Equal(t, 1, g.listAs(team, list).Total)

	wider := fields{"url": url, "groups": []string{"a", "b"}}
	g.want(http.StatusForbidden, http.MethodPost, list, wider, team...)
	g.want(http.StatusForbidden, http.MethodPatch, list+"/"+own.ID, wider, team...)
	g.want(http.StatusOK, http.MethodPatch, list+"/"+own.ID, fields{"groups": []string{}}, team...).decode(t, &own)
	assert.Equal(t, []string{"a"}, own.Groups)
	g.want(http.StatusUnprocessableEntity, http.MethodPost, list, fields{"url": "http://0.0.0.0:9/"}, team...)

	for id, allowed := range map[string]bool{own.ID: true, admins.ID: false} {
		hook := list + "/" + id
		var sent apigen.Delivery
		g.want(http.StatusAccepted, http.MethodPost, hook+"/test", nil, boss...).decode(t, &sent)
		delivery := "/v1/deliveries/" + sent.ID
		for _, call := range [][2]string{
			{"GET", hook},
			{"GET", hook + "/deliveries"},
			{"GET", delivery},
			{"POST", delivery + "/retry"},
			{"POST", hook + "/test"},
			{"POST", hook + "/rotate-secret"},
			{"PATCH", hook},
			{"DELETE", hook},
		} {
			status := g.do(call[0], call[1], fields{}, team...).status
			assert.Equal(t, []bool{allowed, !allowed}, []bool{status < 300, status == http.StatusForbidden}, call)
		}
	}
	assert.Equal(t, 1, g.listAs(team, "/v1/audit?action=webhook.create").Total)
}

func TestUpdateWebhook_TheAdminCannotWidenATeamsWebhook(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	boss := bearer(g.token(auth.Admin, nil, nil))
	team := bearer(g.token(auth.Admin, []string{"a", "b"}, nil))
	var own apigen.Webhook
	g.want(http.StatusCreated, http.MethodPost, "/v1/webhooks", fields{"url": "http://127.0.0.1:9/"}, team...).
		decode(t, &own)
	assert.Equal(t, new(true), own.OfTeam)
	path := "/v1/webhooks/" + own.ID
	for _, groups := range [][]string{{}, {"a", "other"}, {"*"}} {
		g.want(http.StatusUnprocessableEntity, http.MethodPatch, path, fields{"groups": groups}, boss...)
	}
	g.want(http.StatusOK, http.MethodPatch, path, fields{"groups": []string{"b"}}, boss...).decode(t, &own)
	assert.Equal(t, []string{"b"}, own.Groups)
}

func TestPutWebhook_ANameIsUniqueForItsOwner(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	const chat = "/v1/webhooks/chat"
	put := func(caller []string) (change apigen.WebhookChange) {
		g.want(http.StatusOK, http.MethodPut, chat, fields{"url": "http://127.0.0.1:9/"}, caller...).decode(t, &change)
		return change
	}
	admin := func(groups ...string) []string { return bearer(g.token(auth.Admin, groups, nil)) }
	ofA, ofB := put(admin("a")), put(admin("b"))
	assert.True(t, ofA.Created && ofB.Created)
	g.want(http.StatusUnprocessableEntity, http.MethodDelete, chat, nil, admin()...) // two teams have that name
	ofBoss := put(admin())
	assert.True(t, ofBoss.Created)

	for id, caller := range map[string][]string{ofA.Webhook.ID: admin("a"), ofBoss.Webhook.ID: admin()} {
		again := put(caller) // with another token of the same owner
		assert.Equal(t, id, again.Webhook.ID)
		assert.Empty(t, again.Changes)
		assert.Nil(t, again.Webhook.Secret)
	}
	g.want(http.StatusNotFound, http.MethodDelete, chat, nil, admin("c")...)
	g.want(http.StatusNoContent, http.MethodDelete, chat, nil, admin("a")...)
	assert.False(t, put(admin("b")).Created)
}

func TestMay_TheScopeMembersEditsMembersAndNothingElse(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	var allowed []string
	for name, call := range calls(t) {
		if call.Permits(auth.Members) && !strings.HasSuffix(call.Path, "z") { // the probes are for all
			allowed = append(allowed, name)
		}
	}
	assert.ElementsMatch(t, []string{"ListMembers", "EditMembers", "PutMember", "DeleteMember"}, allowed)
	g.want(http.StatusOK, http.MethodPatch, "/v1/workloads/a/subscriptions",
		fields{"put": []fields{{"subscription": "t"}}}, bearer(g.token(auth.Members, []string{"a"}, nil))...)
	assert.Equal(t, 1, g.listAs(bearer(g.token(auth.Viewer, nil, nil)), "/v1/audit?group=a").Total)

	operator := bearer(g.token(auth.Operator, []string{"a"}, nil))
	g.want(http.StatusOK, http.MethodPut, "/v1/workloads/a", `{"subscriptions":[],"jobs":{"j":60}}`, operator...)
	g.want(http.StatusUnprocessableEntity, http.MethodPut, "/v1/workloads/a", `{"subscriptions":["j"]}`, operator...)
	retire := fields{"remove": []string{"j"}}
	g.want(http.StatusUnprocessableEntity, http.MethodPatch, "/v1/workloads/a/subscriptions", retire,
		bearer(g.token(auth.Members, []string{"a"}, nil))...)
	g.want(http.StatusOK, http.MethodPatch, "/v1/workloads/a/subscriptions", retire, operator...)
}
