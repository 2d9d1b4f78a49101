package issuers

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model/glob"
)

// claims are the claims of a JWT.
type claims map[string]any

// UnmarshalJSON decodes the claims without rounding long numeric ids.
func (c *claims) UnmarshalJSON(text []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return decoder.Decode((*map[string]any)(c))
}

// values returns the values of a claim as strings. The path may use dots for nested objects, as in realm_access.roles,
// and a claim's own name may contain dots too.
func (c claims) values(path string) (texts []string) {
	if path == "email" && c.denyEmail() {
		return nil
	}
	for name, value := range c {
		inner, isObject := value.(map[string]any)
		if rest, below := strings.CutPrefix(path, name+"."); below && isObject {
			texts = append(texts, claims(inner).values(rest)...)
		}
	}
	list, isList := c[path].([]any)
	if !isList {
		list = []any{c[path]}
	}
	for _, value := range list {
		switch value.(type) {
		case string, bool, json.Number:
			texts = append(texts, fmt.Sprint(value))
		}
	}
	return texts
}

func (c claims) text(path string) string { return strings.Join(c.values(path), ",") }

// verifyEmail reports whether the issuer vouches for the claim email. Some let people enter any address. xms_edov is
// Entra ID's name for email_verified.
func (c claims) verifyEmail() bool {
	return c.text("email_verified") == "true" || c.text("xms_edov") == "true"
}

// denyEmail reports whether the issuer says that the claim email is not verified. Not even trust_email accepts that.
func (c claims) denyEmail() bool {
	return c.text("email_verified") == "false" || c.text("xms_edov") == "false"
}

// satisfy reports whether each wanted claim has a value that matches one of its patterns.
func (c claims) satisfy(wanted map[string][]string) bool {
	for path, patterns := range wanted {
		matches := func(value string) bool {
			return slices.ContainsFunc(patterns, func(pattern string) bool { return glob.MatchPlain(pattern, value) })
		}
		if !slices.ContainsFunc(c.values(path), matches) {
			return false
		}
	}
	return true
}

// describe lists the token's claims for an error message, and explains why a common one is missing or ignored.
func (c claims) describe() string {
	ofProtocol := strings.Fields("iss aud exp iat nbf jti nonce at_hash c_hash auth_time")
	names := slices.Sorted(maps.Keys(c))
	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(ofProtocol, name) })
	text := "it has the claims " + strings.Join(names, ", ")
	if c.denyEmail() {
		text = "its email is not verified, and counts as absent; " + text
	} else if c["email"] != nil && !c.verifyEmail() {
		text = "it does not say that its email is verified, so only an entry with trust_email: true matches that; " + text
	}
	if c.text("_claim_names.groups") != "" { // Entra ID, above 200 groups
		text = "its groups are too many for a token, so match app roles; " + text
	}
	return text
}
