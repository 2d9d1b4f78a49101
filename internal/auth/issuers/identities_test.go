package issuers

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
)

const identities = `rights_add_up: true
identities:
  - {claims: {email: "*@example.com"}, scope: viewer}
  - {claims: {groups: shop}, scope: operator, groups: [shop]}
  - {claims: {groups: [pay, bank]}, scope: operator, group_patterns: [pay-*]}
  - {claims: {realm_access.roles: root}, scope: admin}
  - {issuer: "https://ci/", audience: deploy, claims: {repository_id: 12345678901234567, ref: main}, scope: members}
`

func (r *rig) person(changes object) string {
	c := object{"iss": "https://login/", "aud": "dashboard", "sub": "u1"}
	maps.Copy(c, changes)
	return r.sign(r.public, c)
}

func TestIdentifyMapsClaimsToTheHighestScope(t *testing.T) {
	bubble(t, identities, func(t *testing.T, r *rig) {
		const ann = "a@example.com"
		job := func(audience, ref string) object {
			return object{"iss": "https://ci", "aud": audience, "repository_id": 12345678901234567, "ref": ref}
		}
		for want, c := range map[string]object{
			"oidc:a@example.com viewer []":       {"email": ann, "email_verified": true},
			"oidc:a@example.com operator [shop]": {"email": ann, "groups": "shop"},
			"oidc:u1 operator [shop, pay-*]":     {"groups": []string{"bank", "other", "shop"}},
			"oidc:u1 admin []":                   {"groups": "shop", "realm_access": object{"roles": []string{"root"}}},
			"ci:u1 members []":                   job("deploy", "main"),

			`its claim ref is ["fork"]`:                   job("deploy", "fork"),
			`its audience is ["dashboard"], not "deploy"`: job("dashboard", "main"),
			`its audience is ["wiki"], not "dashboard"`:   {"email": ann, "aud": "wiki"},
			"oidc:u1 is not among":                        {"email": ann, "email_verified": false},
			"ci:a@example.com is not among":               {"email": ann, "iss": "https://ci", "aud": "deploy"},
			`its issuer is "https://unlisted"`:            {"email": ann, "iss": "https://unlisted"},
		} {
			if p, err := r.Identify(r.person(c)); err != nil {
				assert.ErrorContains(t, err, want)
			} else {
				assert.Equal(t, want, p.Name+" "+string(p.Scope)+" ["+p.Team().String()+"]")
			}
		}
	})
}

func TestIdentifyTakesNoServiceAccountFromAnotherIssuer(t *testing.T) {
	bubble(t, accounts+identities, func(t *testing.T, r *rig) {
		assert.False(t, r.accepts(r.sign(r.public, object{"iss": "https://ci"})))
		assert.False(t, r.accepts(r.sign(r.key, object{"iss": "https://login/", "aud": "dashboard", "groups": "shop"})))
	})
}

// login changes the ID token, and returns the session's id.
func (r *rig) login(changes, userInfo object) (string, error) {
	return r.loginAt(shape{token: changes, userInfo: userInfo})
}

func TestFinishLoginRefusesAWrongIDTokenWithTheCause(t *testing.T) {
	bubble(t, identities, func(t *testing.T, r *rig) {
		for want, changes := range map[string]object{
			"its nonce":                  {"nonce": nil},
			"not that of this login":     {"nonce": "of another login"},
			`its audience is ["wiki"]`:   {"aud": "wiki"},
			`its issuer is "https://ci"`: {"iss": "https://ci"},
			"has expired":                {"exp": time.Now().Unix()},
			"oidc:u2 is not among":       {"sub": "u2"}, // the user info is another's
		} {
			_, err := r.login(changes, object{"sub": "u1", "groups": "shop"})
			assert.ErrorContains(t, err, want)
		}
	})
}

func TestFinishLoginPrefersTheSignedClaimsToTheUserInfo(t *testing.T) {
	bubble(t, identities, func(t *testing.T, r *rig) {
		id, err := r.login(object{"groups": "shop"}, object{"sub": "u1", "groups": "bank", "email": "a@example.org"})
		require.NoError(t, err)
		p, _ := r.Lookup(id)
		assert.Equal(t, auth.Principal{Name: "oidc:a@example.org", Scope: auth.Operator, Groups: []string{"shop"}}, p)
	})
}

func TestLookupEndsSessionsWhenTheirProviderIsReplacedOrTurnedOff(t *testing.T) {
	bubble(t, identities, func(t *testing.T, r *rig) {
		id, err := r.login(object{"groups": "shop"}, nil)
		require.NoError(t, err)
		options := r.opts
		for _, provider := range []Provider{
			r.opts.Provider, {}, {Issuer: "https://other", ClientID: "dashboard"}, {Issuer: "https://login"},
		} {
			options.Provider = provider
			_, known := New(options).Lookup(id)
			assert.Equal(t, provider == r.opts.Provider, known, provider)
		}
	})
}

func TestLookupFollowsTheFileAndNeedsNoIssuer(t *testing.T) {
	bubble(t, identities, func(t *testing.T, r *rig) {
		id, err := r.login(nil, object{"sub": "u1", "groups": "shop"})
		require.NoError(t, err)
		r.with(func() { r.down = true })
		_, err = r.login(nil, nil)
		require.ErrorIs(t, err, auth.ErrNoIssuer)

		r.save(strings.ReplaceAll(identities, "operator", "viewer"))
		pass(2 * time.Hour)
		p, _ := r.Lookup(id)
		assert.Equal(t, auth.Principal{Name: "oidc:u1", Scope: auth.Viewer, Groups: []string{"shop"}}, p)
		r.save(strings.ReplaceAll(identities, "{groups: shop}", "{groups: other}"))
		pass(2 * time.Second)
		_, known := r.Lookup(id)
		assert.False(t, known)
	})
}

func TestGuardedTransportRefusesKeysWithoutTLS(t *testing.T) {
	bubble(t, identities, func(t *testing.T, r *rig) {
		assert.ErrorContains(t, r.Source.get(t.Context(), "http://login/keys", new(object)), "must begin with https")
	})
}

func TestIdentifyUsesTheStoredKeysAfterARestartInAnOutage(t *testing.T) {
	bubble(t, accounts+identities, func(t *testing.T, r *rig) {
		pod, person := r.sign(r.key, nil), r.person(object{"groups": "shop"})
		pass(storeEvery)
		r.with(func() { r.down = true })
		options := r.opts
		var err error
		options.File, err = auth.Open(auth.Options{Path: r.path})
		require.NoError(t, err)
		r.Source = New(options)
		go func() { _ = r.Run(t.Context()) }()
		pass(time.Minute)
		assert.True(t, r.accepts(pod))
		assert.True(t, r.accepts(person))

		r.with(func() {
			r.down = false
			r.public = newKey(t, "rotated")
		})
		pass(2 * retryEvery)
		assert.False(t, r.accepts(person))
	})
}
