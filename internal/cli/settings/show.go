package settings

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/coordsvc/coordsvc/internal/app"
	"github.com/coordsvc/coordsvc/internal/cli/parse"
	"github.com/coordsvc/coordsvc/internal/model"
)

// Effective lists each setting with its value and origin, and without passwords. The settings of groups come last,
// named groups.NAME.SETTING.
func (c *Config) Effective() []model.Setting {
	all := settings()
	list := make([]model.Setting, 0, len(all))
	for _, s := range all {
		list = append(list, model.Setting{Name: s.name, Value: s.shown(&c.Options), Origin: c.origin(s.name)})
	}
	groups := c.Options.Groups
	for _, name := range slices.Sorted(maps.Keys(groups)) {
		for _, kv := range groupValues(groups[name]) {
			key := "groups." + name + "." + strings.ReplaceAll(kv[0], "_", "-")
			list = append(list, model.Setting{Name: key, Value: kv[1], Origin: c.origin(key)})
		}
	}
	return list
}

// origin says where a setting's value comes from.
func (c *Config) origin(name string) string {
	g, found := c.origins[name]
	switch {
	case !found:
		return fromDefault
	case g.from == fromFlag || g.from == fromEnvironment:
		return g.from + " " + g.as
	}
	return g.from
}

// YAML returns the configuration as a file that serve can read, with the origin of each value.
func (c *Config) YAML() string {
	all := settings()
	lines := [][2]string{}
	for _, s := range all {
		lines = append(lines, [2]string{s.key() + ": " + yamlScalar(s.shown(&c.Options)), c.origin(s.name)})
	}
	if groups := c.Options.Groups; len(groups) > 0 {
		lines = append(lines, [2]string{"groups:", ""})
		for _, name := range slices.Sorted(maps.Keys(groups)) {
			lines = append(lines, [2]string{"  " + yamlScalar(name) + ":", ""})
			for _, kv := range groupValues(groups[name]) {
				origin := c.origin("groups." + name + "." + strings.ReplaceAll(kv[0], "_", "-"))
				lines = append(lines, [2]string{"    " + kv[0] + ": " + kv[1], origin})
			}
		}
	}
	width := 0
	for _, l := range lines {
		width = max(width, min(len(l[0]), 48))
	}
	var b strings.Builder
	for _, l := range lines {
		if l[1] == "" {
			fmt.Fprintln(&b, l[0])
			continue
		}
		fmt.Fprintf(&b, "%-*s  # %s\n", width, l[0], l[1])
	}
	return b.String()
}

func groupValues(g app.GroupOptions) [][2]string {
	var values [][2]string
	for _, o := range overrides() {
		if text := o.text(g.Overrides); text != "" {
			values = append(values, [2]string{o.Key, text})
		}
	}
	slices.SortFunc(values, func(a, b [2]string) int { return strings.Compare(a[0], b[0]) })
	if g.AutoAssign != "" {
		values = append(values, [2]string{"auto_assign", yamlScalar(g.AutoAssign)})
	}
	if g.AutoAssignAfter != 0 {
		values = append(values, [2]string{"auto_assign_after", app.ShortDuration(g.AutoAssignAfter)})
	}
	for _, resource := range slices.Sorted(maps.Keys(g.Quotas)) {
		limit := strconv.Itoa(g.Quotas[resource])
		if resource == model.ResourceMemory {
			limit = parse.FormatSize(int64(g.Quotas[resource]))
		}
		values = append(values, [2]string{"max_" + string(resource), limit})
	}
	return values
}

// yamlScalar quotes a value if YAML would otherwise not read it back as the same text.
func yamlScalar(s string) string {
	plain := s != "" && !strings.ContainsFunc(s, func(r rune) bool {
		return !strings.ContainsRune("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._/:,-+@%", r)
	})
	if plain && !strings.HasSuffix(s, ":") && !strings.ContainsAny(s[:1], ",-:%@") {
		return s
	}
	return strconv.Quote(s)
}
