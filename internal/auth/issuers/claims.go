package issuers

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model/glob"
)

// claims are what an issuer says about a caller.
type claims map[string]any

// UnmarshalJSON keeps the digits of a long numeric id.
func (c *claims) UnmarshalJSON(text []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	return decoder.Decode((*map[string]any)(c))
}

// values returns a claim as texts. Dots lead into objects, as in realm_access.roles. A name may have dots too.
func (c claims) values(path string) (texts []string) {
	if path == "email" && c.text("email_verified") == "false" { // the caller may have made it up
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
