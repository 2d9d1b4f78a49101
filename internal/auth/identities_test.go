package auth

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

const goodIdentity = "identities:\n  - issuer: https://ci\n    audience: coordsvc\n    claims: {repository: shop}\n" +
	"    scope: operator\n    group_patterns: [shop-*]\n"

func TestLoad_ReportsInvalidIdentities(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ old, replacement, want string }{
		{"claims", "claim", `:4: identity 1: "claim" is not a key`},
		{"    claims: {repository: shop}\n", "", "claims is missing"},
		{"{repository: shop}", "{}", "claims must name a claim"},
		{"{repository: shop}", "{repository: }", "repository has no value"},
		{"{repository: shop}", "{repository: []}", "at least one item"},
		{"    audience: coordsvc\n", "", "audience is missing"},
		{"https://ci", "http://ci", "must begin with https://"},
		{"https://ci", "ci", "is not a URL"},
		{"shop-*", "'shop-['", `group_patterns: "shop-["`},
		{"identities:\n", goodIdentity, "is in line 2 too"},
	} {
		path := newFile(t)
		write(t, path, strings.Replace(goodIdentity, c.old, c.replacement, 1))
		_, err := Load(path)
		assert.ErrorContains(t, err, c.want)
	}
}

func TestDecode_NeedsRightsAddUpOnlyIfIdentitiesOverlap(t *testing.T) {
	t.Parallel()
	const ofCI, ofOther = "issuer: https://ci, audience: a, ", "issuer: https://other, audience: a, "
	for _, c := range []struct {
		higher, lower string
		overlap       bool
	}{
		{"scope: admin", "scope: viewer", false},
		{"scope: operator, groups: [a]", "scope: operator, groups: [b]", false},
		{"scope: operator, groups: [a, b]", "scope: viewer, groups: [b]", false},
		{"scope: operator, group_patterns: [a-*]", "scope: viewer, groups: [a-1], group_patterns: [a-*]", false},
		{ofCI + "scope: operator, groups: [a]", ofOther + "scope: viewer", false},
		{"scope: operator, groups: [a]", "scope: viewer", true},
		{"scope: operator, groups: [a]", "scope: viewer, groups: [b]", true},
		{"scope: operator, groups: [a-1]", "scope: viewer, group_patterns: [a-*]", true},
		{"scope: viewer", "scope: worker", true},
		{ofCI + "scope: operator, groups: [a]", "scope: viewer", true},
	} {
		file := "identities:\n- {claims: {team: x}, " + c.lower + "}\n- {claims: {team: y}, " + c.higher + "}\n"
		_, faults := decode([]byte(file))
		if !c.overlap {
			assert.Empty(t, faults, file)
		} else if assert.Len(t, faults, 1, file) {
			assert.Contains(t, faults[0].detail, "add the line `rights_add_up: true`")
		}
		_, faults = decode([]byte("rights_add_up: true\n" + file))
		assert.Empty(t, faults, file)
	}
	_, faults := decode([]byte("rights_add_up: false\n" + goodIdentity))
	assert.Contains(t, newInvalidError("f", faults).Error(), "f:1: rights_add_up can only be true")
}

func TestDecode_AnIdentityOfAPublicIssuerMustNameItsOwner(t *testing.T) {
	t.Parallel()
	const github, gitlab = "https://token.actions.githubusercontent.com", "https://gitlab.com/"
	for _, c := range []struct {
		issuer, claims string
		refused        bool
	}{
		{github, "ref: refs/heads/main", true},
		{github, `repository: "*/*"`, true},
		{github, `sub: "repo:*"`, true},
		{github, `repository: "example/*"`, false},
		{gitlab, "ref_protected: true", true},
		{gitlab, "project_path: example/shop", false},
		{"https://gitlab.example", "ref_protected: true", false},
	} {
		_, faults := decode([]byte(`identities: [{issuer: "` + c.issuer + `", audience: a, scope: viewer, claims: {` +
			c.claims + "}}]"))
		assert.Equal(t, c.refused, len(faults) > 0, "%v: %v", c, faults)
	}
}
