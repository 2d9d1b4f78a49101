package web

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// headline renders the health of the worst group in view, with links to problems on other pages.
func (p *screen) headline() node {
	groups := worstFirst(p.groups())
	key := toneGood
	var line node
	var shown string
	rolling := p.rollingGroups(groups)
	struggling := p.failingRolloutHeadline(groups)
	switch {
	case len(groups) == 0:
		key = toneNeutral
		line = cmp.Or(textf("{} has no workers and no subscriptions.", p.group()), textf("No group is known yet."))
	case struggling != nil:
		key = toneWarning
		line = struggling
	case len(groups) > 1 && !groups[0].Health.Level.NeedsPerson() && rolling != nil:
		key = "moving"
		line = all(coloured(key, "No group needs attention."), textf("Rolling out: {}", rolling))
	case len(groups) > 1 && groups[0].Health.Level == health.Fine && len(groups) == p.sum.TotalGroups:
		line = coloured(key, textf("All {} groups are fine.", len(groups)))
	case len(groups) > 1 && groups[0].Health.Level == health.Fine:
		line = coloured(key, "No group needs attention.")
	case len(groups) > 1 && groups[0].Health.Level == health.Changing &&
		(groups[1].Health.Level == health.Changing || len(groups) < p.sum.TotalGroups):
		key = "moving"
		work := p.Reader.Progress("").Segments
		line = all(coloured(key, "No group needs attention."),
			when(work.Down() > 0, p.linkTo(p.at("/subscriptions"), worstSegment(work))))
	default:
		shown = groups[0].Group
		h := &groups[0].Health
		key = levelStatus(h.Level).Key
		line = all(coloured(key, textf("{} is {}.", p.groupLink(shown), h.Level)), sentence(capitalise(h.Reason)),
			dim(textf("(for {})", p.age(h.Since))))
	}
	return views.Headline(key, line, block("details", p.otherProblemLinks(shown)))
}

// rollingGroups renders links to the groups that have a rollout in progress.
func (p *screen) rollingGroups(groups []query.GroupSummary) node {
	var names []string
	for i := range groups {
		if g := &groups[i]; g.RollsOut {
			names = append(names, g.Group)
		}
	}
	slices.Sort(names)
	return firstFew(names, len(names)+p.unlistedInView().RollingOut, namesShown, p.groupLink)
}

// failingRolloutHeadline describes the first rollout whose new version crashes or fails, while no group has an alarm
// yet.
func (p *screen) failingRolloutHeadline(worstFirst []query.GroupSummary) node {
	for i := range worstFirst {
		g := &worstFirst[i]
		if g.Health.Level.NeedsPerson() {
			return nil
		}
		if !g.RollsOut {
			continue
		}
		if progress := p.Reader.Progress(g.Group); progress.Outlook().HasBadRuns() {
			return coloured(toneWarning, textf("The rollout of {} {}.", p.groupLink(g.Group),
				sentence(progress.Rollout.Phrase)))
		}
	}
	return nil
}

// worstFirst sorts groups by health, and then by the amount of affected work.
func worstFirst(groups []query.GroupSummary) []query.GroupSummary {
	return slices.SortedStableFunc(slices.Values(groups), func(a, b query.GroupSummary) int {
		return cmp.Or(cmp.Compare(b.Health.Level, a.Health.Level), countAlarmed(&b.Health)-countAlarmed(&a.Health))
	})
}

// countAlarmed counts a group's subscriptions, workers and versions that have an alarm.
func countAlarmed(g *health.Group) (n int) {
	for _, t := range g.Problems {
		n += t.Count
	}
	return n
}

// countAlarmedInView sums countAlarmed over all groups of the view.
func (p *screen) countAlarmedInView() (n int) {
	for _, g := range p.groups() {
		n += countAlarmed(&g.Health)
	}
	return n + p.unlistedInView().Affected
}

// unlistedInView returns what the view's groups have, beyond those in p.groups.
func (p *screen) unlistedInView() query.Unlisted {
	return pick(p.has(paramGroup), query.Unlisted{}, p.sum.Unlisted)
}

// otherProblemLinks renders links to the problems that a headline about the given group does not mention.
func (p *screen) otherProblemLinks(shown string) node {
	others := p.sum.Unlisted.Alarmed
	worst := health.Degraded
	for i := range p.sum.Groups {
		if g := &p.sum.Groups[i]; g.Group != shown && g.Health.Level.NeedsPerson() {
			others++
			worst = max(worst, g.Health.Level)
		}
	}
	chip := func(key string, to view, n int, one, many string) node {
		return span("trouble", p.linkTo(to, coloured(key, plural(n, one, many))))
	}
	return all(
		chip(levelStatus(worst).Key, p.at("/alarms"), others, "1 more group needs attention",
			"{} more groups need attention"),
		chip(toneNeutral, p.inSameGroup("/orphans", paramState, stateDismissed), p.dismissed(""),
			"1 dismissed", "{} dismissed"),
		chip(toneAttention, p.inSameGroup("/elections"), p.countElections(model.ElectionExpired),
			"1 election has no leader", "{} elections have no leader"),
		chip(toneAttention, p.at("/webhooks"), p.Webhooks.Failing(), "1 webhook is failing", "{} webhooks are failing"),
	)
}
