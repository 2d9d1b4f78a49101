package settings

import (
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/app"
)

// Description is a setting as the reference shows it. Form is like <duration>, and "" for a switch.
type Description struct{ Section, Name, Variable, Form, Default, Usage string }

// Reference describes all settings, in the order of the help.
type Reference struct {
	Settings []Description
	// OfGroups are the keys below groups.NAME.
	OfGroups []Description
	// Reserved are the variables that belong to workers.
	Reserved []string
}

// Describe returns the reference.
func Describe() (r Reference) {
	defaults := app.Defaults()
	for _, s := range settings() {
		r.Settings = append(r.Settings, Description{
			Section: s.section, Name: s.name, Variable: s.env(), Form: s.kind, Default: s.defaultText(&defaults),
			Usage: s.usage,
		})
	}
	groups := groupSettings()
	for _, key := range slices.Sorted(maps.Keys(groups)) {
		r.OfGroups = append(r.OfGroups, Description{Name: key, Form: groups[key].kind, Usage: groups[key].usage})
	}
	for _, name := range clientVariables() {
		r.Reserved = append(r.Reserved, EnvPrefix+name)
	}
	return r
}
