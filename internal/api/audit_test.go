package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/auth"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ledger"
)

func (h *harness) audit(query string, header ...string) (list apigen.AuditList) {
	h.t.Helper()
	h.want(http.StatusOK, http.MethodGet, "/v1/audit?"+query, nil, header...).decode(h.t, &list)
	return list
}

func (h *harness) newestChanges() string {
	h.t.Helper()
	text, err := json.Marshal(h.audit("limit=1").Items[0].Changes)
	require.NoError(h.t, err)
	return string(text)
}

// tourInterventions makes the calls that have changed nothing elsewhere in the tour.
func tourInterventions(h *harness) {
	beat := fields{
		"group": "audited", "instance_id": "w", "incarnation": "1", "labels": fields{"node": "n"},
		"can_serve": []string{"runs", "fails"},
	}
	var reply apigen.HeartbeatReply
	for _, running := range [][]string{{}, {"runs", "fails"}, {"runs"}} {
		beat["subscriptions"] = running
		h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", beat).decode(h.t, &reply)
		beat["follows"] = *reply.Revision
	}
	beat["cannot"] = fields{"fails": "broken"}
	runs := slices.IndexFunc(*reply.Serve, func(g apigen.Grant) bool { return g.Subscription == "runs" })
	beat["checkpoints"] = []fields{
		{"subscription": "runs", "fencing_token": (*reply.Serve)[runs].FencingToken, "sequence": 1, "step": fields{}},
	}
	h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", beat)
	h.want(http.StatusOK, http.MethodPost, "/v1/workloads/audited/retry", fields{"all": true})
	h.want(http.StatusOK, http.MethodPost, "/v1/workloads/audited/run", fields{"all": true})
	h.want(http.StatusOK, http.MethodPost, "/v1/workloads/audited/restart", fields{"all": true})
	h.want(http.StatusAccepted, http.MethodPost, "/v1/integrations/aws-nth",
		fields{"kind": "SPOT_ITN", "node_name": "n"})
}

// tourAudit ends the tour: each call that only operators may make has left its action.
func tourAudit(h *harness) {
	for name, call := range calls(h.t) {
		if call.Audited() && !slices.Contains(call.Scopes, auth.Worker) {
			assert.NotZero(h.t, h.audit("action="+call.Audit).Total, name)
		}
	}
	assert.Zero(h.t, h.audit("action=claim.*").Total, "without tokens, a worker's call counts as a worker's")
}

func TestListAudit_NamesWhoChangedWhatFromWhere(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	ann := append(bearer(g.token(auth.Operator, nil, nil)), "User-Agent", "deploy/1.2")
	worker := bearer(g.token(auth.Worker, nil, nil))
	for id, sender := range map[string][]string{"w1": worker, "w2": ann} {
		g.want(http.StatusOK, http.MethodPost, "/v1/heartbeats",
			fields{"group": "orders", "instance_id": id}, sender...)
	}
	leave := func(id string) fields { return fields{"group": "orders", "instance_id": id, "intent": "graceful"} }
	g.want(http.StatusAccepted, http.MethodPost, "/v1/shutdowns", leave("w1"), worker...)
	g.want(http.StatusNotFound, http.MethodDelete, "/v1/peers/w3?group=orders", nil, ann...)
	assert.Zero(t, g.audit("", ann...).Total, "heartbeats, workers and refusals are not audited")

	g.want(http.StatusAccepted, http.MethodPost, "/v1/shutdowns", leave("w2"), ann...)
	list := g.audit("", ann...)
	require.Len(t, list.Items, 1)
	r := list.Items[0]
	assert.True(t, strings.HasPrefix(*r.By, "operator "), *r.By)
	assert.Equal(t, []string{"operator", "127.0.0.1", "api", "deploy/1.2", "peer.shut_down", "orders", "w2"},
		[]string{*r.Scope, r.Address, r.Via, *r.UserAgent, r.Action, *r.Group, r.Changes[0].Name})
	assert.JSONEq(t, `{"status": "healthy", "intent": null, "deadline": null}`, string(*r.Changes[0].Before))

	at := url.QueryEscape(r.At.Format(time.RFC3339Nano))
	for query, want := range map[string]int{
		"by=" + url.QueryEscape(*r.By): 1, "by=bob": 0, "address=127.0.0.1": 1, "address=::1": 0, "group=orders": 1,
		"group=billing": 0, "action=peer.*": 1, "action=peer.drain": 0, "name=w2": 1, "name=w": 0, "since=" + at: 1,
		"until=" + at: 0, "since=2999-01-01T00:00:00Z": 0, "until=2999-01-01T00:00:00Z": 1,
	} {
		assert.Equal(t, want, g.audit(query, ann...).Total, query)
	}
	g.want(http.StatusUnprocessableEntity, http.MethodGet, "/v1/audit?until=yesterday", nil, ann...)
}

func TestListAudit_ShowsOnlyWhatDiffers(t *testing.T) {
	t.Parallel()
	h := start(t)
	declare := func(names ...string) {
		h.want(http.StatusOK, http.MethodPut, "/v1/workloads/orders", fields{"subscriptions": names})
	}
	declare("a")
	declare("a")
	assert.Equal(t, 1, h.audit("").Total, "a repeated request changes nothing")
	declare("a", "b")
	assert.JSONEq(t, `[{"kind": "workload", "name": "orders", "partial": false,
		"before": {"subscriptions": ["a"]}, "after": {"subscriptions": ["a", "b"]}}]`, h.newestChanges())

	var many []string
	for i := range 100 {
		many = append(many, fmt.Sprint("n", i, "x"))
	}
	declare(append(many, "old")...)
	declare(append(many, "new")...)
	assert.JSONEq(t, `[{"kind": "workload", "name": "orders", "partial": true,
		"before": {"subscriptions": ["old"]}, "after": {"subscriptions": ["new"]}}]`, h.newestChanges())
	declare(append(many[:99:99], "new", "n99x")...)
	assert.JSONEq(t, `[{"kind": "workload", "name": "orders", "partial": true,
		"before": {"subscriptions": ["n99x", "new"]}, "after": {"subscriptions": ["new", "n99x"]}}]`, h.newestChanges())
}

func TestListAudit_ShowsThatAnOperatorChangedALease(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	ann := bearer(g.token(auth.Operator, nil, nil))
	for _, ttl := range []int{15, 15, 60} {
		g.want(http.StatusOK, http.MethodPost, "/v1/elections/chief/acquire",
			fields{"identity": "w", "ttl_seconds": ttl}, ann...)
	}
	records := g.audit("action=election.acquire", ann...).Items
	require.Len(t, records, 2, "a renewal changes nothing")
	changes, err := json.Marshal(records[0].Changes)
	require.NoError(t, err)
	assert.JSONEq(t, `[{"kind": "election", "name": "chief", "partial": false,
		"before": {"ttl_seconds": 15}, "after": {"ttl_seconds": 60}}]`, string(changes))
}

func TestListAudit_ShowsThatASecretChangedButNotTheSecret(t *testing.T) {
	t.Parallel()
	h := start(t)
	var made apigen.Webhook
	h.want(http.StatusCreated, http.MethodPost, "/v1/webhooks", fields{
		"url": "http://127.0.0.1:9/in?key=one", "headers": fields{"X-Key": "one", "X-Same": "same"},
	}).decode(t, &made)
	h.want(http.StatusOK, http.MethodPatch, "/v1/webhooks/"+made.ID, fields{
		"url": "http://127.0.0.1:9/in?key=two", "headers": fields{"X-Key": "two", "X-Same": "same"},
	})
	const both = `{"url": "http://127.0.0.1:9/[redacted]", "headers.X-Key": "[redacted]"}`
	assert.JSONEq(t, `[{"kind": "webhook", "name": "`+made.ID+`", "partial": false,
		"label": "http://127.0.0.1:9/[redacted]", "before": `+both+`, "after": `+both+`}]`, h.newestChanges())
	h.want(http.StatusNoContent, http.MethodDelete, "/v1/webhooks/"+made.ID, nil)
	assert.Nil(t, h.audit("").Items[0].Changes[0].After)
}

func TestListAudit_NamesEveryObjectOfALargeRequest(t *testing.T) {
	t.Parallel()
	h := start(t)
	var members []fields
	for i := range 500 {
		members = append(members, fields{"subscription": fmt.Sprint("tenant-", i), "config": strings.Repeat("x", 1000)})
	}
	h.want(http.StatusOK, http.MethodPatch, "/v1/workloads/pollers/subscriptions", fields{"put": members})
	named := map[string]bool{}
	for _, r := range h.audit("").Items {
		assert.NotNil(t, r.Changes[0].After)
		for _, c := range r.Changes {
			named[c.Name] = true
			assert.Equal(t, c.After == nil, c.Partial)
		}
	}
	assert.Len(t, named, len(members))
}

func TestListAudit_HasItsOwnBound(t *testing.T) {
	t.Parallel()
	h := startWith(t, setup{service: func(o *coordinator.Options) {
		o.AuditSize = 2
		o.JournalSize = 5
	}})
	for _, group := range []string{"a", "b", "c"} {
		h.want(http.StatusOK, http.MethodPut, "/v1/workloads/"+group, fields{"subscriptions": []string{"s"}})
	}
	for i := range 20 {
		h.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", fields{"instance_id": fmt.Sprint("w", i)})
	}
	first := h.audit("limit=1")
	second := h.audit("limit=1&cursor=" + *first.NextCursor)
	assert.Equal(t, []any{2, "c", "b"}, []any{first.Total, *first.Items[0].Group, *second.Items[0].Group})
	assert.Nil(t, second.NextCursor)
}

func TestListAudit_AChangeThatIsNotStoredHasNoRecord(t *testing.T) {
	t.Parallel()
	h := start(t)
	h.store.goAway(ledger.ErrDeposed)
	h.want(http.StatusServiceUnavailable, http.MethodPut, "/v1/workloads/a", fields{"subscriptions": []string{"s"}})
	h.store.goAway(nil)
	require.Eventually(t, func() bool {
		return h.do(http.MethodPut, "/v1/workloads/b", fields{"subscriptions": []string{"s"}}).status == http.StatusOK
	}, testTimeout, time.Millisecond)
	assert.Zero(t, h.audit("group=a").Total)
	assert.Equal(t, 1, h.audit("group=b").Total)
}
