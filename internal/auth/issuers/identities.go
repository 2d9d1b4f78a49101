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

// match returns the file's identities that a token has, or says why it has none.
func (s *Source) match(file *auth.Tokens, t *token) (matched []auth.Identity, _ error) {
	var otherAudiences, compared []string
	for _, id := range file.Identities() {
		audience := cmp.Or(id.Audience, s.opts.Provider.ClientID)
		switch {
		case cmp.Or(id.Issuer, s.opts.Provider.Issuer) != auth.IssuerName(t.Issuer):
		case !slices.Contains(t.Audience, audience):
			otherAudiences = append(otherAudiences, audience)
		case t.claims.satisfy(id.Claims):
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
	return nil, fmt.Errorf("%s is not among the token file's identities%.1000s", s.nameOf(t), &found)
}

func wrongAudience(t *token, want string) error {
	return fmt.Errorf("its audience is %q, not %q", t.Audience, want)
}

// nameOf begins with the issuer, so that no caller can choose the name of a token, or of another issuer's caller.
func (s *Source) nameOf(t *token) string {
	issuer := "oidc"
	if name := auth.IssuerName(t.Issuer); name != s.opts.Provider.Issuer {
		_, issuer, _ = strings.Cut(name, "://")
	}
	name := issuer + ":" + cmp.Or(t.claims.text("email"), t.claims.text("preferred_username"), t.Subject)
	name = strings.Join(strings.FieldsFunc(name, unicode.IsControl), " ")
	const most = 255
	return strings.ToValidUTF8(name[:min(len(name), most)], "")
}

// principalOf has the highest scope of some identities, for the groups of all that have this scope.
func principalOf(name string, matched []auth.Identity) auth.Principal {
	for _, scope := range []auth.Scope{auth.Admin, auth.Operator, auth.Viewer, auth.Members, auth.Worker} {
		p := auth.Principal{Name: name, Scope: scope}
		for _, id := range matched {
			if id.Scope != scope {
				continue
			}
			if !id.Team().Bound() {
				return auth.Principal{Name: name, Scope: scope, RateLimit: id.RateLimit}
			}
			p.Groups = append(p.Groups, id.Groups...)
			p.GroupPatterns = append(p.GroupPatterns, id.GroupPatterns...)
			p.RateLimit = cmp.Or(p.RateLimit, id.RateLimit)
		}
		if p.Team().Bound() {
			p.Groups = slices.Compact(slices.Sorted(slices.Values(p.Groups)))
			return p
		}
	}
	return auth.Principal{}
}

// A person's session has an id of the form NAME~KEY~KEY, with the keys of the identities that matched at the login. So
// it needs no issuer, and follows the file. The claims themselves could be too many for a cookie.
const (
	idSeparator = "~"
	maxMatched  = 200
)

func sessionID(name string, matched []auth.Identity) (string, error) {
	if len(matched) > maxMatched {
		return "", fmt.Errorf("%s has %d of the token file's identities, and a session holds %d", name, len(matched),
			maxMatched)
	}
	parts := []string{base64.RawURLEncoding.EncodeToString([]byte(name))}
	for _, id := range matched {
		parts = append(parts, id.Key)
	}
	return strings.Join(parts, idSeparator), nil
}

// Lookup implements auth.TokenSource.
func (s *Source) Lookup(id string) (auth.Principal, bool) {
	encoded, rest, ofPerson := strings.Cut(id, idSeparator)
	name, err := base64.RawURLEncoding.DecodeString(encoded)
	if !ofPerson || err != nil || s.opts.Provider.Issuer == "" {
		return s.File.Lookup(id)
	}
	keys := strings.Split(rest, idSeparator)
	var matched []auth.Identity
	for _, identity := range s.Tokens().Identities() {
		if slices.Contains(keys, identity.Key) {
			matched = append(matched, identity)
		}
	}
	return principalOf(string(name), matched), len(matched) > 0
}
