package issuers

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/coordsvc/coordsvc/internal/auth"
)

// match returns the file's identities that a token matches, or an error that explains why there are none.
func (s *Source) match(file *auth.Tokens, t *token) (matched []auth.Identity, _ error) {
	var otherAudiences, compared []string
	for _, id := range file.Identities() {
		audience := cmp.Or(id.Audience, s.opts.Provider.ClientID)
		switch {
		case cmp.Or(id.Issuer, s.opts.Provider.Issuer) != auth.IssuerName(t.Issuer):
		case !t.matchesAudience(audience, &id):
			otherAudiences = append(otherAudiences, audience)
		case t.claims.satisfy(id.Claims) && (id.Claims["email"] == nil || id.TrustsEmail || t.claims.verifyEmail()):
			matched = append(matched, id)
		default:
			compared = slices.AppendSeq(compared, maps.Keys(id.Claims))
		}
	}
	switch {
	case len(matched) > 0:
		return matched, nil
	case len(compared) == 0 && len(otherAudiences) > 0:
		return nil, wrongAudience(t, otherAudiences[0])
	}
	slices.Sort(compared)
	var found strings.Builder
	for _, path := range slices.Compact(compared) {
		fmt.Fprintf(&found, "; its claim %s is %q", path, t.claims.values(path))
	}
	return nil, fmt.Errorf("%s is not among the token file's identities%.1000s; %.600s", s.principalName(t), &found,
		t.claims.describe())
}

// matchesAudience reports whether the token is meant for the audience. A token without an audience, such as Cognito's
// for machines, is accepted only if the entry names its client.
func (t *token) matchesAudience(audience string, id *auth.Identity) bool {
	if len(t.Audience) == 0 {
		return id.Claims["client_id"] != nil && t.claims.text("client_id") == audience
	}
	return slices.Contains(t.Audience, audience)
}

func wrongAudience(t *token, want string) error {
	return fmt.Errorf("its audience is %q, not %q", t.Audience, want)
}

// principalName returns the name of a token's caller. It begins with the issuer, so that no caller can impersonate a
// static token or another issuer's caller.
func (s *Source) principalName(t *token) string {
	issuer := "oidc"
	if name := auth.IssuerName(t.Issuer); name != s.opts.Provider.Issuer {
		_, issuer, _ = strings.Cut(name, "://")
	}
	name := issuer + ":" + cmp.Or(t.claims.text("email"), t.claims.text("preferred_username"), t.Subject)
	name = strings.Join(strings.FieldsFunc(name, unicode.IsControl), " ")
	const most = 255
	return strings.ToValidUTF8(name[:min(len(name), most)], "")
}

// A person's session has an id of the form NAME~KEY~KEY~@PROVIDER, with the keys of the identities that matched at the
// login. So it needs no issuer, and changes to the file apply to it. The claims themselves could be too many for a
// cookie.
const (
	idSeparator       = "~"
	providerSeparator = "~@"
	maxMatched        = 200
)

func (p *Provider) fingerprint() string {
	return auth.Fingerprint(fmt.Appendln(nil, p.Issuer, p.ClientID))
}

func (s *Source) sessionID(name string, matched []auth.Identity) (string, error) {
	if len(matched) > maxMatched {
		return "", fmt.Errorf("%s has %d of the token file's identities, and a session holds %d", name, len(matched),
			maxMatched)
	}
	parts := []string{base64.RawURLEncoding.EncodeToString([]byte(name))}
	for _, id := range matched {
		parts = append(parts, id.Key)
	}
	return strings.Join(parts, idSeparator) + providerSeparator + s.opts.Provider.fingerprint(), nil
}

// Lookup implements auth.TokenSource.
func (s *Source) Lookup(id string) (auth.Principal, bool) {
	encoded, rest, ofPerson := strings.Cut(id, idSeparator)
	name, err := base64.RawURLEncoding.DecodeString(encoded)
	if !ofPerson || err != nil || s.opts.Provider.Issuer == "" {
		return s.File.Lookup(id)
	}
	rest, provider, _ := strings.Cut(rest, providerSeparator)
	if provider != s.opts.Provider.fingerprint() {
		return auth.Principal{}, false
	}
	keys := strings.Split(rest, idSeparator)
	var matched []auth.Identity
	for _, identity := range s.Tokens().Identities() {
		if slices.Contains(keys, identity.Key) {
			matched = append(matched, identity)
		}
	}
	return auth.PrincipalOf(string(name), matched), len(matched) > 0
}
