package webhook

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/coordsvc/coordsvc/internal/state"
)

// A wrong filter shows no error later. It lets every event through, or none. So these functions trim a filter, and
// refuse one that is empty or looks like a list.

// checkGroups returns a webhook's groups without duplicates. current has those that the webhook has now.
func checkGroups(s *state.State, groups, current []string, f *fieldErrors) (list []string) {
	if len(groups) > maxGroups {
		f.add("/groups", "has %d entries, at most %d are allowed", len(groups), maxGroups)
		return nil
	}
	for i, group := range groups {
		if !slices.Contains(current, group) {
			group = checkGroup(s, "/groups/"+strconv.Itoa(i), group, f)
		}
		if !slices.Contains(list, group) {
			list = append(list, group)
		}
	}
	return list
}

// checkGroup accepts a name with a comma, a space or a wildcard only if that group exists.
func checkGroup(s *state.State, pointer, group string, f *fieldErrors) string {
	if s.HasGroup(group) {
		return group
	}
	group = checkFilter(pointer, group, maxNameBytes, f)
	if !s.HasGroup(group) && strings.ContainsAny(group, ", *?") {
		f.add(pointer, "%.64q looks like a list or a pattern, and no group has that name; name each group", group)
	}
	return group
}

var listOrRange = regexp.MustCompile(`,|\{[^{}]*\.\.[^{}]*\}`)

// checkPattern checks a silence's pattern.
func checkPattern(pointer, pattern string, limit int, f *fieldErrors) string {
	pattern = checkFilter(pointer, pattern, limit, f)
	if listOrRange.MatchString(pattern) {
		f.add(pointer, "is one pattern with * and ?, and no list or range; add a silence for each name, "+
			"or write ? for a comma or a brace in a name")
	}
	return pattern
}

func checkFilter(pointer, text string, limit int, f *fieldErrors) string {
	text = strings.TrimSpace(text)
	switch {
	case text == "":
		f.add(pointer, "is empty")
	case len(text) > limit:
		f.add(pointer, "has %d bytes, at most %d are allowed", len(text), limit)
	case !utf8.ValidString(text):
		f.add(pointer, "is not UTF-8")
	case strings.ContainsFunc(text, unicode.IsControl):
		f.add(pointer, "contains a control character")
	}
	return text
}
