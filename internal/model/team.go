package model

import (
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model/glob"
)

// Team is the set of groups that a caller may access. The zero Team has access to all groups, and to the service
// itself.
type Team struct {
	// Groups are literal names. Patterns are those of the package glob.
	Groups, Patterns []string
}

// NoGroup is not a valid name, so this group never has records.
const NoGroup = "\x01"

// NoGroups returns the team of a caller who may see nothing.
func NoGroups() Team { return Team{Groups: []string{NoGroup}} }

// Restricted reports whether the team has access to only some groups.
func (t Team) Restricted() bool { return len(t.Groups)+len(t.Patterns) > 0 }

// Has reports whether the team may access the group. No pattern matches "", which stands for the whole service.
func (t Team) Has(group string) bool {
	matches := func(pattern string) bool { return glob.Match(pattern, group) }
	return !t.Restricted() ||
		group != "" && (slices.Contains(t.Groups, group) || slices.ContainsFunc(t.Patterns, matches))
}

// HasAll reports whether the team may access each of the groups.
func (t Team) HasAll(groups []string) bool {
	return !slices.ContainsFunc(groups, func(group string) bool { return !t.Has(group) })
}

// Includes reports whether the team may access each group of another, including those that don't exist yet.
func (t Team) Includes(other Team) bool {
	lacks := func(pattern string) bool {
		return !slices.ContainsFunc(t.Patterns, func(own string) bool { return glob.Covers(own, pattern) })
	}
	return !t.Restricted() ||
		other.Restricted() && t.HasAll(other.Groups) && !slices.ContainsFunc(other.Patterns, lacks)
}

// Names returns the groups, and then the patterns.
func (t Team) Names() []string { return slices.Concat(t.Groups, t.Patterns) }

func (t Team) String() string { return strings.Join(t.Names(), ", ") }
