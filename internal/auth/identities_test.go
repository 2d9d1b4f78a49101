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
