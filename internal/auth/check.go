package auth

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/coordsvc/coordsvc/internal/model/glob"
)

// maxTextBytes is the maximum length of a name, a group or a pattern. It equals the API's limit for names and ids.
const maxTextBytes = 255

// fieldError describes an invalid key of an entry, and what is allowed there.
type fieldError struct{ key, detail string }

// validate returns the principal's invalid fields. It is used both when reading the file and when adding to it.
func (p Principal) validate() []fieldError {
	var all []fieldError
	add := func(key, detail string) {
		if detail != "" {
			all = append(all, fieldError{key, detail})
		}
	}
	add("name", checkText(p.Name, "name the token's user, such as orders-worker"))
	if !p.Scope.Valid() {
		add("scope", quoted(string(p.Scope))+" is not a scope; use worker, members, viewer, operator or admin")
	}
	for _, group := range p.Groups {
		add("groups", checkText(group, "name a group, or leave groups out for all"))
	}
	for _, pattern := range p.GroupPatterns {
		add("group_patterns", checkPattern(pattern, "write a pattern such as orders-*, or leave group_patterns out"))
	}
	for _, pattern := range p.Instances {
		add("instances", checkPattern(pattern, "write an id or a pattern such as orders-*, or leave instances out for all"))
	}
	return all
}

func checkPattern(pattern, right string) string {
	detail := checkText(pattern, right)
	if fault := glob.Check(pattern); detail == "" && fault != "" {
		return quoted(pattern) + " " + fault
	}
	return detail
}

// checkText returns what is wrong with a name that will appear in logs and listings, or "" if it is valid.
func checkText(text, right string) string {
	switch {
	case text == "":
		return "is empty; " + right
	case len(text) > maxTextBytes:
		return fmt.Sprintf("%s has %d bytes, at most %d are allowed", quoted(text), len(text), maxTextBytes)
	case !utf8.ValidString(text):
		return "is not UTF-8; " + right
	case strings.ContainsFunc(text, unicode.IsControl):
		return quoted(text) + " contains a control character; " + right
	case strings.TrimSpace(text) != text:
		return quoted(text) + " begins or ends with a space; remove it"
	case redacted(text) != text:
		return "looks like a token or a hash, which must stay secret; " + right
	}
	return ""
}

// quoted returns a text for an error message: shortened, and without anything that looks like a token.
func quoted(text string) string {
	const most = 64
	shown := redacted(text)
	if len(shown) > most {
		shown = strings.ToValidUTF8(shown[:most], "") + "…"
	}
	return strconv.Quote(shown)
}

func sameSet(a, b []string) bool {
	return slices.Equal(slices.Compact(slices.Sorted(slices.Values(a))),
		slices.Compact(slices.Sorted(slices.Values(b))))
}
