package api

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/auth"
)

// entry is an identity of the token file. Without a group, it has all.
type entry struct {
	scope auth.Scope
	group string
}

// holding returns the header of a caller that matches all of some entries.
func (g *guarded) holding(entries ...entry) []string {
	g.t.Helper()
	file := []byte("rights_add_up: true\nidentities:\n")
	for _, e := range entries {
		file = fmt.Appendf(file, "- claims: {groups: team}\n  scope: %s\n", e.scope)
		if e.group != "" {
			file = fmt.Appendf(file, "  groups: [%s]\n", e.group)
		}
	}
	require.NoError(g.t, os.WriteFile(g.path, file, 0o600))
	g.token(auth.Viewer, nil, nil) // it waits until the file is in force
	return bearer("identities-" + "abc"[:len(entries)])
}

func (e entry) allows(call *contract.Call, on *target) bool {
	b := call.Binding
	inGroup := e.group == "" || b.Covers == contract.Nothing ||
		b.Covers != contract.All && (on.group == e.group || b.Narrows && b.Group == "")
	return inGroup && slices.ContainsFunc(call.Scopes, e.scope.Allows)
}

func TestEnter_AllowsEveryCallThatOneEntryAllowsAndNoOther(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	boss := bearer(g.token(auth.Admin, nil, nil))
	targets := []target{g.about("orders", "a-1", boss), g.about("billing", "a-2", boss), g.about("mail", "a-3", boss)}
	rules := calls(t)
	delete(rules, "HandOffLeadership") // it would change what the others find
	scopes := []auth.Scope{auth.Worker, auth.Members, auth.Viewer, auth.Operator, auth.Admin}
	check := func(higher, lower entry) {
		header := g.holding(lower, higher)
		for name, call := range rules {
			for i := range targets {
				on := &targets[i]
				path, body := on.call(call.Path)
				r := g.do(call.Method, path, body, header...)
				what := fmt.Sprint(name, " in ", on.group, " as ", higher, lower)
				may := higher.allows(call, on) || lower.allows(call, on)
				assert.Equal(t, !may, r.status == http.StatusForbidden, what)
			}
		}
	}
	for i, higher := range scopes {
		for _, lower := range scopes[:i] {
			for _, group := range []string{"", "billing"} {
				check(entry{higher, "orders"}, entry{lower, group})
			}
		}
	}
}

func TestEnter_AViewerOfAllGroupsAdministersOnlyItsTeamsWebhooks(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	var others struct{ ID string }
	g.want(http.StatusCreated, http.MethodPost, "/v1/webhooks", fields{"url": "http://127.0.0.1:1/?key=theirs"},
		bearer(g.token(auth.Admin, nil, nil))...).decode(t, &others)
	caller := g.holding(entry{auth.Viewer, ""}, entry{auth.Admin, "orders"})
	g.want(http.StatusCreated, http.MethodPost, "/v1/webhooks", fields{"url": "http://127.0.0.1:1/?key=own"}, caller...)

	list := string(g.want(http.StatusOK, http.MethodGet, "/v1/webhooks", nil, caller...).body)
	assert.Contains(t, list, others.ID)
	assert.Contains(t, list, "key=own")
	assert.NotContains(t, list, "key=theirs")
	g.want(http.StatusForbidden, http.MethodDelete, "/v1/webhooks/"+others.ID, nil, caller...)
	g.want(http.StatusForbidden, http.MethodPost, "/v1/webhooks/"+others.ID+"/test", nil, caller...)
}
