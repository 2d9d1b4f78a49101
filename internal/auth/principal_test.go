package auth

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAllows_AScopeAllowsWhatItIncludesAndNothingElse(t *testing.T) {
	t.Parallel()
	all := []Scope{Worker, Viewer, Operator, Admin}
	for scope, allowed := range map[Scope][]Scope{
		Admin:    {Worker, Viewer, Operator, Admin},
		Operator: {Worker, Viewer, Operator},
		Viewer:   {Viewer},
		Worker:   {Worker},
		"":       {},
		"root":   {},
		"Admin":  {},
	} {
		for _, need := range append(all, "", "root") {
			want := false
			for _, a := range allowed {
				want = want || a == need
			}
			assert.Equal(t, want, scope.Allows(need), "%q allows %q", scope, need)
		}
	}
	for _, scope := range all {
		assert.True(t, scope.Valid(), scope)
	}
	for _, scope := range []Scope{"", "root", "ADMIN", " admin"} {
		assert.False(t, scope.Valid(), scope)
	}
}

func TestCoversGroup_APrincipalCoversItsGroupsAndInstancesOnly(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		principal       Principal
		group, instance string
		coversGroup     bool
		covers          bool
	}{
		"no binding covers all":     {Principal{}, "orders", "w1", true, true},
		"its group":                 {Principal{Groups: []string{"billing", "orders"}}, "orders", "w1", true, true},
		"another group":             {Principal{Groups: []string{"billing"}}, "orders", "w1", false, false},
		"a group is no pattern":     {Principal{Groups: []string{"*"}}, "orders", "w1", false, false},
		"one of its patterns":       {Principal{Instances: []string{"a-*", "w?"}}, "orders", "w1", true, true},
		"none of its patterns":      {Principal{Instances: []string{"a-*", "x?"}}, "orders", "w1", true, false},
		"a slash is like any other": {Principal{Instances: []string{"node/*"}}, "orders", "node/1/a", true, true},
		"group and pattern both": {
			Principal{Groups: []string{"orders"}, Instances: []string{"w*"}}, "billing", "w1", false, false,
		},
		"a malformed pattern is nobody": {Principal{Instances: []string{"[w"}}, "orders", "w", true, false},
	} {
		c.principal.Scope = Viewer
		assert.Equal(t, c.coversGroup, c.principal.Team().Has(c.group), name)
		assert.Equal(t, c.covers, c.principal.Team().Has(c.group) && c.principal.CoversInstance(c.instance), name)
	}
}

func TestTeamOf_AContextWithoutAPrincipalHasNoGroup(t *testing.T) {
	t.Parallel()
	for _, group := range []string{"", "default", "orders"} {
		assert.False(t, TeamOf(t.Context()).Has(group), group)
		assert.True(t, TeamOf(With(t.Context(), Unrestricted())).Has(group), group)
	}
	assert.False(t, From(t.Context()).Scope.Allows(Viewer))
}

func TestWith_AContextCarriesItsPrincipal(t *testing.T) {
	t.Parallel()
	p := Principal{Name: "alice", Scope: Viewer, Groups: []string{"orders"}}
	got := From(With(t.Context(), p))
	assert.Equal(t, p, got)
}
