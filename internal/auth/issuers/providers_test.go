package issuers

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/auth"
)

const address = "ops@example.com"

// shape is what a provider sends about a member of the team platform, once it is set up as the guide says.
type shape struct {
	token, userInfo object
	// listed are the issuer's scopes. The client lacks refused, and the issuer then answers with refusal.
	listed, refused, refusal string
	// needed is a scope without which the token has no claims.
	needed string
}

func shapes() map[string]shape {
	verified := func(claim string, value any) object {
		return object{"email": address, "email_verified": true, claim: value}
	}
	team := []string{"other", "platform"}
	return map[string]shape{
		"Entra ID": {token: object{"email": address, "roles": []string{"staff", "platform"}}},
		"Google":   {token: verified("hd", "example.com"), needed: "email"},
		"Okta": {
			token: object{"email": address, "groups": team}, userInfo: verified("sub", "u1"),
			listed: "groups", needed: "groups",
		},
		"Auth0": {token: verified("https://example.com/roles", team), needed: "email"},
		"Cognito": {
			token: verified("cognito:groups", team), userInfo: object{"sub": "u1", "email_verified": "true"},
			refused: "profile", refusal: "error=invalid_request&error_description=invalid_scope", needed: "email",
		},
		"Keycloak": {
			token:  verified("groups", []string{"/platform"}),
			listed: "groups", refused: "groups", refusal: "error=invalid_scope", needed: "email",
		},
		"Dex": {token: verified("groups", team), listed: "groups", needed: "groups"},
	}
}

// loginAt follows the redirects of a login, and returns the session's id.
func (r *rig) loginAt(provider shape) (string, error) {
	const callback = "https://coordsvc/login/callback"
	w := httptest.NewRecorder()
	page, err := r.BeginLogin(w, httptest.NewRequestWithContext(r.t.Context(), "", callback, nil), callback, "/")
	require.NoError(r.t, err)
	for {
		asked, err := url.Parse(page)
		require.NoError(r.t, err)
		scopes := strings.Fields(asked.Query().Get("scope"))
		c := object{"nonce": asked.Query().Get("nonce"), "kubernetes.io": nil}
		if provider.needed == "" || slices.Contains(scopes, provider.needed) {
			maps.Copy(c, provider.token)
		}
		tokens := object{"access_token": "a", "id_token": r.person(c)}
		r.with(func() { r.answers = map[string]object{"/token": tokens, "/me": provider.userInfo} })
		response := "code=c"
		if slices.Contains(scopes, provider.refused) {
			response = provider.refusal
		}
		request := httptest.NewRequestWithContext(r.t.Context(), http.MethodGet,
			callback+"?"+response+"&state="+asked.Query().Get("state"), http.NoBody)
		cookies := w.Result().Cookies()
		request.AddCookie(cookies[len(cookies)-1])
		w = httptest.NewRecorder()
		id, _, err := r.FinishLogin(w, request, callback)
		again, is := errors.AsType[*auth.LoginAgainError](err)
		if !is {
			return id, err
		}
		page = again.Page
	}
}

// inGuide returns the groups of an expression's first match in the guide.
func inGuide(t *testing.T, expression string) []string {
	t.Helper()
	guide, err := os.ReadFile("../../../docs/run/sign-on.md")
	require.NoError(t, err)
	found := regexp.MustCompile(expression).FindStringSubmatch(string(guide))
	require.NotNil(t, found, expression)
	return found[1:]
}

func viewerBy(claims string) string {
	return fmt.Sprintf("identities: [{claims: %s, scope: viewer}]", claims)
}

func TestFinishLogin_AdmitsByEachRowOfTheGuide(t *testing.T) {
	for name, provider := range shapes() {
		for _, claims := range inGuide(t, `\| `+name+" \\|.* `({.*})` \\| `({.*})`") {
			bubble(t, viewerBy(claims), func(t *testing.T, r *rig) {
				r.with(func() { r.scopes = strings.Fields("openid email profile " + provider.listed) })
				pass(2 * refreshEvery)
				_, err := r.loginAt(provider)
				require.NoError(t, err, name)
				assert.NotContains(t, r.log.String(), "unverified", name)

				_, err = r.login(object{"email": address}, nil)
				require.ErrorContains(t, err, "it has the claims email, sub", name)
				assert.False(t, r.accepts(r.person(object{"email": address})), name)
			})
		}
	}
}

func TestFinishLogin_DropsNoConfiguredScopeAndEndsIfAllAreRefused(t *testing.T) {
	for configured, refused := range map[string]string{"email": "email", "": "openid"} {
		bubble(t, identities, func(t *testing.T, r *rig) {
			r.opts.Provider.Scopes = configured
			_, err := r.loginAt(shape{refused: refused, refusal: "error=invalid_scope"})
			assert.ErrorContains(t, err, `the issuer answered "invalid_scope"`)
		})
	}
}

func TestFinishLogin_TakesNoVerificationOfAnotherAddress(t *testing.T) {
	bubble(t, viewerBy(`{email: "*@example.com", email_verified: true}`), func(t *testing.T, r *rig) {
		_, err := r.login(object{"email": address}, object{"sub": "u1", "email": "a@b.example", "email_verified": true})
		assert.ErrorContains(t, err, "email_verified is []")
	})
}

func TestIdentify_MatchesOnlyAVerifiedAddress(t *testing.T) {
	for _, c := range []struct {
		token           object
		admits, trusted bool
	}{
		{object{"email_verified": true}, true, true},
		{object{"email_verified": "true"}, true, true},
		{object{"xms_edov": true}, true, true},
		{object{}, false, true},
		{object{"email_verified": false}, false, false},
		{object{"xms_edov": false}, false, false},
	} {
		c.token["email"] = address
		for optOut, want := range map[string]bool{"": c.admits, ", trust_email: true": c.trusted} {
			bubble(t, viewerBy(`{email: "*@example.com"}`+optOut), func(t *testing.T, r *rig) {
				assert.Equal(t, want, r.accepts(r.person(c.token)), "%v%s", c.token, optOut)
			})
		}
	}
}

func TestIdentify_ExplainsAbsentClaims(t *testing.T) {
	bubble(t, identities, func(t *testing.T, r *rig) {
		_, unverified := r.Identify(r.person(object{"email": address}))
		assert.ErrorContains(t, unverified, "trust_email: true")
		_, err := r.Identify(r.person(object{
			"email_verified": false, "_claim_names": object{"groups": "src1"},
			"_claim_sources": object{"src1": object{"endpoint": "https://login/groups"}},
		}))
		assert.ErrorContains(t, err, "match app roles; its email is not verified")
	})
}

func TestIdentify_AdmitsTheMachinesOfTheGuide(t *testing.T) {
	github, gitlab := inGuide(t, `({repository.*})`)[0], inGuide(t, `({project_path.*?})`)[0]
	job := func(event string) object {
		return object{"repository": "example/shop", "ref": "refs/heads/main", "event_name": event}
	}
	for _, c := range []struct {
		claims string
		token  object
		admits bool
	}{
		{github, job("push"), true},
		{github, job("pull_request_target"), false},
		{gitlab, object{"project_path": "example/shop", "ref": "main", "ref_protected": "true"}, true},
		{"{client_id: dashboard}", object{"aud": nil, "client_id": "dashboard"}, true},
		{"{client_id: dashboard}", object{"aud": "wiki", "client_id": "dashboard"}, false},
		{`{client_id: "*"}`, object{"aud": nil, "client_id": "wiki"}, false},
		{"{sub: u1}", object{"aud": nil, "client_id": "dashboard"}, false},
	} {
		bubble(t, viewerBy(c.claims), func(t *testing.T, r *rig) {
			assert.Equal(t, c.admits, r.accepts(r.person(c.token)), c)
		})
	}
}
