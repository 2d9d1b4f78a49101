package query

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A query without a group covers all groups of its Team. If it names a group, the caller must check that the team may
// see it.

// selectedGroups returns the groups whose lists a query must join. "" stands for all, as in the indexes.
func selectedGroups(v *state.State, team model.Team, group string) []string {
	if group != "" || !team.Restricted() {
		return []string{group}
	}
	groups := slices.Clone(team.Groups)
	if len(team.Patterns) > 0 { // every record that a list can show counts towards one of these resources
		for _, resource := range []model.Resource{model.ResourceMemory, model.ResourceEvents, model.ResourceEpisodes} {
			for name := range v.Usage.Ranked(resource) {
				if team.Has(name) {
					groups = append(groups, name)
				}
			}
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// mergeTeamLists merges the lists of the selected groups. Filtering one list of all groups would cost as much as all
// teams' records, and could leak another team's name in a cursor.
func mergeTeamLists[R any](
	v *state.State,
	team model.Team,
	group string,
	list func(group string) state.List[R],
) state.List[R] {
	var lists []state.List[R]
	for _, name := range selectedGroups(v, team, group) {
		lists = append(lists, list(name))
	}
	return state.Union(lists...)
}
