package cli

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/client/rest"
)

// Any printable text is a valid name, so the commands never reject one. They only split lists, and warn of likely
// mistakes.

// splitNames reads "a,b" as two names, unless that exact name exists. A comma between brackets separates nothing.
func splitNames(typed []string, exists func(name string) bool) (names []string) {
	for _, text := range typed {
		text = strings.TrimSpace(text)
		parts := listItems(text)
		// A text without items stays one name. An empty list of groups would mean all of them.
		if len(parts) == 0 || parts[0] == text || exists(text) {
			parts = []string{text}
		}
		names = append(names, parts...)
	}
	return names
}

func listItems(text string) (items []string) {
	for _, item := range listItem.FindAllString(text, -1) {
		item = strings.TrimSpace(item)
		if item != "" {
			items = append(items, item)
		}
	}
	return items
}

var listItem = regexp.MustCompile(`(\{[^{}]*\}|\[[^][]*\]|[^,])+`)

// subscriptionsIn reads the subscriptions that are a command's arguments.
func (f *clientFlags) subscriptionsIn(ctx context.Context, group string, args []string) []string {
	names := splitNames(args, func(name string) bool {
		_, err := get[rest.Placement](ctx, f, placementPath(group, name))
		return !notFound(err)
	})
	f.streams.warnOfOddNames(names...)
	return names
}

// oddNames has patterns for names that are probably mistakes, with a warning for each. The first match is used.
//
//nolint:gochecknoglobals // it never changes
var oddNames = []struct {
	looks *regexp.Regexp
	words string
}{
	{regexp.MustCompile("\ufeff"), "has a byte order mark, which is part of the name"},
	{regexp.MustCompile("[\"'`\u201c\u201d\u201e\u2018\u2019]"), "has a quote, which is part of the name"},
	{
		regexp.MustCompile(`(?i)\.(txt|csv|tsv|json|ya?ml)$`),
		"is a name, and no file is read; `coordsvc workload sync -f` reads one",
	},
	{regexp.MustCompile(`\*`), "is one name, because * is no wildcard; a range has two numbers, as in a-{0..15}"},
	{regexp.MustCompile(` - `), "is one name; indent the items of a list equally"},
}

func (s *streams) warnOfOddNames(names ...string) {
	const maxWarnings = 5
	warnings := 0
	for _, name := range names {
		for _, odd := range oddNames {
			if warnings < maxWarnings && odd.looks.MatchString(name) {
				s.warnf("%q %s", name, odd.words)
				warnings++
				break
			}
		}
	}
}

// warnOfOddLines is like warnOfOddNames, for the lines of a file, which may be in a format that the command does not
// support.
func (s *streams) warnOfOddLines(names []string) {
	s.warnOfOddNames(names...)
	if i := slices.IndexFunc(names, func(name string) bool { return strings.ContainsAny(name, " ,;\t") }); i >= 0 {
		s.warnf("%q is one name; check the format of the input", names[i])
	}
}
