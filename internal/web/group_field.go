package web

import (
	"encoding/json"
	"net/http"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// groupSwitch renders the selector of a group. On a list, it keeps that list and its filters. Elsewhere it opens the
// group's page, or the list of all groups.
func (p *screen) groupSwitch() node {
	if p.noLiveUpdates || p.sum.Groups == nil {
		return nil
	}
	to := p.at("/groups")
	if p.id == "" && slices.ContainsFunc(groupTabs(), p.isAt) && p.route != "/rollouts" || p.route == "/alarms" {
		to = p.with(paramGroup, "")
	}
	f := p.groupField(paramGroup, "All groups")
	return views.GroupSwitch(p.BasePath+to.route, to.hidden(), withSelected(f, p.group()))
}

// groupField returns a select element for a group. If none is not "", it labels a choice for all groups. With too many
// groups, it returns a text field.
func (p *screen) groupField(name, none string) views.Field {
	if p.sum.TotalGroups > query.MaxGroups {
		return typedGroup(name, none)
	}
	return selectGroup(name, pick(!p.reader.isLimited() || len(p.sum.Groups) > 1, none, ""), p.sum.GroupNames)
}

// selectGroup offers groups, after a choice of no group if that has a label.
func selectGroup(name, none string, groups []string) views.Field {
	options := pick(none != "", []string{"", none}, nil)
	for _, group := range groups {
		options = append(options, group, group)
	}
	return selectField(name, "Group", options...)
}

// withNotes adds a note to each choice of a groupField.
func (p *screen) withNotes(f views.Field, note func(query.GroupSummary) string) views.Field {
	for i := range f.Choices {
		if c := &f.Choices[i]; c.Value != "" {
			c.Label += " · " + note(p.summaryOf(c.Value))
		}
	}
	return f
}

func typedGroup(name, none string) views.Field {
	return views.Field{Name: name, Label: "Group", Placeholder: none, Max: "255", SuggestsGroups: true}
}

// groupChoice is like groupField, but offers the groups in which the user may do the form's action, also those that
// have no workers yet.
func (f *form) groupChoice(none string) views.Field {
	mine, _ := f.sourcesFor(viewer{groups: f.reader.rights.For(requiredScope(f.name)).Team()})
	names := mine.GroupNames(model.Team{}, "", query.MaxGroups+1)
	field := typedGroup(paramIn, none)
	if len(names) <= query.MaxGroups {
		field = selectGroup(paramIn, none, names)
	}
	field.Key = paramGroup
	return field
}

// isOfTeam reports whether the user may do the form's action only in some groups.
func (f *form) isOfTeam() bool { return f.reader.rights.For(requiredScope(f.name)).Team().Restricted() }

const groupNamesPath = "/group-names"

// suggestGroups responds with the names for a field in which the user types a group.
func (s *site) suggestGroups(w http.ResponseWriter, r *http.Request) {
	const suggested = 20
	reader, _ := s.sourcesFor(s.viewerOf(r))
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	names := reader.GroupNames(model.Team{}, r.URL.Query().Get(paramQ), suggested)
	_ = json.NewEncoder(w).Encode(append([]string{}, names...)) //nolint:errchkjson // the browser may have gone
}
