package query

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A group's summary costs too much to have one for every group on every page. So the dashboard ranks and counts the
// groups by their counters, and summarises only those that it shows.

// standing has the counters that rank a group.
type standing struct {
	group string
	// alarms counts the kinds of open alarm, and affected their subscriptions, workers and versions.
	alarms, affected int
	// urgency is one of the constants below.
	urgency int
}

const (
	calm = iota
	showsRollout
	partlyWorks
	nothingWorks
)

func standingOf(v *state.State, group string) standing {
	s := standing{group: group}
	for _, a := range notify.Alarms() {
		if a.IsAboutService() {
			continue
		}
		if n := a.Open(v, group); n > 0 {
			s.alarms++
			s.affected += n
			s.urgency = partlyWorks
		}
	}
	if s.alarms > 0 && v.Tally(group).Working() == 0 {
		s.urgency = nothingWorks
	}
	return s
}

// sortWorstFirst keeps the order of equal groups, so that a brief change moves no row.
func sortWorstFirst(groups []standing) {
	slices.SortStableFunc(groups, func(a, b standing) int { return cmp.Or(b.urgency-a.urgency, b.affected-a.affected) })
}

// RankedGroups returns one page of summaries: the groups with an alarm, the worst first, then those with a rollout, and
// then the rest by name.
func (rd *Reader) RankedGroups(q GroupQuery) (list model.List[GroupSummary], err error) {
	skip, err := strconv.Atoi(cmp.Or(q.Page.Cursor, "0"))
	if err != nil || skip < 0 {
		return list, model.Invalid("/cursor", "is not from this list")
	}
	v := rd.view()
	var ranked []standing
	for group := range groupNames(v) {
		if !q.selects(group) {
			continue
		}
		s := standingOf(v, group)
		if s.alarms == 0 && shownRollout(v, group, rd.now()) != nil {
			s.urgency = showsRollout
		}
		ranked = append(ranked, s)
	}
	list.Total = len(ranked)
	sortWorstFirst(ranked)
	ranked = ranked[min(skip, len(ranked)):]
	if len(ranked) > q.Page.Limit {
		ranked = ranked[:q.Page.Limit]
		list.NextCursor = strconv.Itoa(skip + q.Page.Limit)
	}
	for _, s := range ranked {
		list.Items = append(list.Items, rd.groupSummary(v, s.group))
	}
	return list, nil
}

// Unlisted counts what the groups have that a Summary does not list.
type Unlisted struct {
	// Alarmed counts the groups with an alarm, and Affected the subscriptions, workers and versions in their alarms.
	Alarmed, Affected int
	// RollingOut and MassStale count groups.
	RollingOut, MassStale int
}

const (
	// groupsSummarised is how many groups BoundedSummary lists in any case. Up to that number, a page knows each one.
	groupsSummarised = 20
	// notableGroups is how many it adds of each kind: with an alarm, in a rollout, and in mass staleness.
	notableGroups = 8
)

// BoundedSummary is like Summary, but lists only the first groups, the given one, and a few notable ones. Unlisted
// completes the counts.
func (rd *Reader) BoundedSummary(group string) Summary {
	v := rd.view()
	var alarmed []standing
	var rolling []string
	for name := range groupNames(v) {
		if s := standingOf(v, name); s.alarms > 0 {
			alarmed = append(alarmed, s)
		}
	}
	sortWorstFirst(alarmed)
	for r := range v.CurrentRollouts() {
		if v.HasGroup(r.Group) && activeRollout(v, r.Group, rd.now()) == r {
			rolling = append(rolling, r.Group)
		}
	}
	slices.Sort(rolling)
	massStale := slices.Collect(v.StaleGroups.InMassStaleness())

	listed := slices.Concat(take(groupNames(v), groupsSummarised), []string{group}, firstNotable(rolling),
		firstNotable(massStale))
	for _, s := range firstNotable(alarmed) {
		listed = append(listed, s.group)
	}
	listed = slices.DeleteFunc(listed, func(g string) bool { return !v.HasGroup(g) })
	listed = slices.Compact(slices.Sorted(slices.Values(listed)))
	isListed := func(g string) bool { return slices.Contains(listed, g) }

	sum := rd.summary(v, model.Team{}, listed)
	sum.GroupNames = take(groupNames(v), MaxGroups)
	sum.Unlisted.RollingOut = len(slices.DeleteFunc(rolling, isListed))
	sum.Unlisted.MassStale = len(slices.DeleteFunc(massStale, isListed))
	for _, s := range alarmed {
		if !isListed(s.group) {
			sum.Unlisted.Alarmed++
			sum.Unlisted.Affected += s.affected
		}
	}
	return sum
}

func firstNotable[T any](groups []T) []T { return groups[:min(len(groups), notableGroups)] }
