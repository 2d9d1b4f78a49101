package api

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/contract"
	"github.com/coordsvc/coordsvc/internal/auth"
)

// target is what a call may be about: an instance of a group, with a record of each kind that has an id.
type target struct {
	group, instance string
	ids             map[string]string // by the path that lists them
}

// about makes a target, with all that belongs to it.
func (g *guarded) about(group, instance string, boss []string) target {
	g.t.Helper()
	on := target{group, instance, map[string]string{}}
	made := func(status int, method, path string, body any) string {
		var response struct {
			ID    string
			Items []struct{ ID string }
		}
		g.want(status, method, path, body, boss...).decode(g.t, &response)
		if len(response.Items) > 0 {
			return response.Items[0].ID
		}
		return response.ID
	}
	beat := func(incarnation string, subscriptions ...string) {
		g.want(http.StatusOK, http.MethodPost, "/v1/heartbeats", fields{
			"group": group, "instance_id": instance, "incarnation": incarnation, "subscriptions": subscriptions,
		}, boss...)
	}
	beat("1", "of-"+instance)
	g.want(http.StatusAccepted, http.MethodPost, "/v1/shutdowns", fields{
		"group": group, "instance_id": instance, "intent": "graceful", "drain_timeout_seconds": 0,
	}, boss...)
	require.Eventually(g.t, func() bool {
		on.ids["/v1/orphans"] = made(http.StatusOK, http.MethodGet, "/v1/orphans?group="+group+"&instance_id="+instance,
			nil)
		return on.ids["/v1/orphans"] != ""
	}, testTimeout, time.Millisecond)
	beat("2")
	on.ids["/v1/claims"] = made(http.StatusCreated, http.MethodPost, "/v1/claims", fields{
		"group": group, "instance_id": instance, "subscription": "free-" + instance,
	})
	on.ids["/v1/assignments"] = made(http.StatusCreated, http.MethodPost, "/v1/assignments", fields{
		"group": group, "target_instance_id": instance, "subscriptions": []string{"more-" + instance},
	})
	on.ids["/v1/plans"] = made(http.StatusCreated, http.MethodPost, "/v1/plans", fields{"group": group})
	on.ids["/v1/silences"] = made(http.StatusCreated, http.MethodPost, "/v1/silences", fields{
		"group": group, "reason": "a test", "duration_seconds": 600,
	})
	on.ids["/v1/incidents"] = g.openIncident(group, boss...)
	return on
}

// call is a request for an operation that is about a target, as far as the operation takes one.
func (on *target) call(template string) (path string, body fields) {
	segments := strings.Split(template, "/")
	for i, segment := range segments {
		switch {
		case segment == "{instance_id}":
			segments[i] = on.instance
		case segment == "{group}":
			segments[i] = cmp.Or(on.group, "default")
		case segment == "{type}":
			segments[i] = "drain"
		case segment == "{id}" && on.ids[strings.Join(segments[:i], "/")] != "":
			segments[i] = on.ids[strings.Join(segments[:i], "/")]
		case strings.HasPrefix(segment, "{"):
			segments[i] = "x"
		}
	}
	path = strings.Join(segments, "/")
	body = fields{
		"instance_id": on.instance, "target_instance_id": on.instance, "identity": on.instance + "/2f6c",
		"ttl_seconds": 5, "epoch": 1, "intent": "graceful", "type": "drain", "kind": "SPOT_ITN", "node_name": "n",
		"reason": "a test", "duration_seconds": 1,
	}
	if on.group != "" {
		path += "?group=" + on.group
		body["group"] = on.group
	}
	return path, body
}

// reaches says what the table of access promises of a token that is bound to the group orders, to the instances a-*, to
// both or neither.
func reaches(b contract.Binding, groups, instances []string, on *target) bool {
	inGroup := len(groups) == 0 || on.group == "orders" || b.Narrows && (b.Group == "" || on.group == "")
	forInstance := len(instances) == 0 || strings.HasPrefix(on.instance, "a-")
	switch b.Covers {
	case contract.Nothing:
		return true
	case contract.Peers:
		return inGroup
	case contract.Instance, contract.Candidate:
		return inGroup && forInstance
	case contract.Group:
		return inGroup && len(instances) == 0
	case contract.All:
		return len(groups)+len(instances) == 0
	}
	return false
}

func TestMay_EveryTokenReachesWhatItsScopeAndBindingAllowAndNoMore(t *testing.T) {
	t.Parallel()
	g := startGuarded(t)
	boss := bearer(g.token(auth.Admin, nil, nil))
	targets := []target{g.about("orders", "a-1", boss), g.about("orders", "b-1", boss), g.about("billing", "a-2", boss)}
	targets = append(targets, target{instance: "a-2", ids: targets[2].ids}) // no group is named
	rules := calls(t)
	calls, refused := 0, 0
	for _, scope := range []auth.Scope{auth.Worker, auth.Members, auth.Viewer, auth.Operator, auth.Admin} {
		for _, groups := range [][]string{nil, {"orders"}} {
			for _, instances := range [][]string{nil, {"a-*"}} {
				header := bearer(g.token(scope, groups, instances))
				for template, item := range g.contract.doc.Paths.Map() {
					for method, op := range item.Operations() {
						name := strings.ToUpper(op.OperationID[:1]) + op.OperationID[1:]
						for i := range targets {
							on := &targets[i]
							may := slices.ContainsFunc(rules[name].Scopes, scope.Allows) &&
								reaches(rules[name].Binding, groups, instances, on)
							if may && name == "HandOffLeadership" {
								continue // it would change what the others find
							}
							path, body := on.call(template)
							r := g.do(method, path, body, header...)
							assert.Equal(t, !may, r.status == http.StatusForbidden, "%s as %s of %v %v: %s %s: %d %s",
								name, scope, groups, instances, method, path, r.status, r.body)
							assert.NotEqual(t, http.StatusUnauthorized, r.status, name)
							calls++
							if !may {
								refused++
							}
						}
					}
				}
			}
		}
	}
	assert.Greater(t, refused, calls/3, "of %d calls", calls)
	assert.NotZero(t, g.refusals(auth.RefusedScope))
	assert.NotZero(t, g.refusals(auth.RefusedBinding))
}
