package web

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// groupTable renders the groups in trouble first, then those with a rollout, and then the rest.
func (p *screen) groupTable() node {
	list, err := p.Reader.RankedGroups(query.GroupQuery{
		Group: p.group(), Page: model.Page{Limit: groupsShown, Cursor: p.cursorOf(paramFleet)},
	})
	p.failed(err)
	return when(list.Total > 0, table(p, paramFleet, "Groups", groupColumns(), list, p.groupRow))
}

func groupColumns() []views.Column {
	return []views.Column{
		{Name: "Group"},
		{Name: "Health", Width: views.WidthPart},
		{Name: "Last hour", Width: views.WidthAge, Wide: true},
		{Name: "Running", Width: views.WidthShare, Steady: true},
		{Name: "Workers", Width: views.WidthShare},
		{Name: "Version", Width: views.WidthRollout, Wide: true},
	}
}

func (p *screen) groupRow(g *query.GroupSummary) views.Row {
	h := &g.Health
	var behind node
	if lags := p.Reader.Lags(g.Group, 1); len(lags) > 0 && lags[0].BehindSeconds > 0 {
		behind = textf("{} behind", behindText(lags[0].BehindSeconds))
	}
	progress := p.Reader.Progress(g.Group)
	var reason node
	if len(h.Problems) > 0 {
		reason = views.Shortened(cutHashes(wholeCommit, capitalise(h.Problems[0].What)), h.Reason)
	} else if progress.Current() == nil && h.Level == health.Fine && h.Running() < h.Total {
		reason = views.Clipped(capitalise(h.Reason)) // the badge does not explain the count
	}
	subscriptions := p.at("/subscriptions", paramGroup, g.Group)
	r := row(elementID("g", g.Group),
		all(p.groupLink(g.Group), subline(join(" · ", nodes(reason, behind)))),
		all(views.Badge(groupStatus(h, &progress)), subline(textf("for {}", p.age(h.Since)))),
		views.DrawTrack(p.healthStrip(p.Reader.LastHour(g.Group), h.Level)),
		when(h.Total > 0, p.linkTo(subscriptions, textf("{} of {}", h.Running(), h.Total))),
		p.groupWorkers(g),
		p.versionCell(&progress))
	r.Key = levelStatus(h.Level).Key
	r.Urgent = h.Level.NeedsPerson()
	r.Slim = !r.Urgent && !g.ShowsRollout
	return r
}

// versionCell renders a group's versions, or its current rollout in two lines.
func (p *screen) versionCell(progress *query.Progress) node {
	r := progress.Rollout
	if r == nil {
		versions := slices.DeleteFunc(slices.Clone(progress.Versions), func(v string) bool { return v == "" })
		return firstFew(versions, len(versions), 2, shortVersion)
	}
	g := progress.Segments
	badge := rolloutBadge(r)
	parts := segmentsOf(g, progress.Current())
	share := all(parts[0].amount(parts), when(g.RoundedOff == 0, textf("of {}", int(g.Total()))))
	moved := pick(r.End == "", share, coloured(badge.Key, badge.Label))
	return all(span("tail", p.linkTo(p.rolloutView(r), span("", rolloutName(r)))),
		subline(segmentBar(parts), moved))
}

// groupWorkers renders a group's number of workers. The cell has room for one more count, so it gets the most urgent.
func (p *screen) groupWorkers(summary *query.GroupSummary) node {
	g, _ := withShownStatuses(*summary)
	workers := p.at("/peers", paramGroup, g.Group)
	count := func(key, param, value string, n int, text string) node {
		return p.linkTo(workers.set(param, value), when(n > 0, coloured(key, textf(text, n))))
	}
	return all(p.linkTo(workers, countWorking(&g)), subline(cmp.Or(
		count(toneAttention, paramStatus, string(model.StatusStale), countStale(&g), "+{} stale"),
		count(toneWarning, paramFlag, flagOverdue, g.Overdue, "{} overdue"),
		count(toneChanging, paramStatus, string(model.StatusDraining), g.Peers[model.StatusDraining], "{} draining"),
	)))
}

// healthStrip draws a group's health in each minute of the last hour.
func (m renderTime) healthStrip(hour query.Hour, now health.Level) (track views.Track) {
	hour[len(hour)-1].Level = max(hour[len(hour)-1].Level, now)
	var words []string
	for from, to := 0, 0; from < len(hour); from = to {
		level := hour[from].Level
		for to < len(hour) && hour[to].Level == level {
			to++
		}
		said := pick(level == health.Unknown, "no record", level.String()) + " for " +
			durationText(time.Duration(to-from)*time.Minute)
		began := m.now.Truncate(time.Minute).Add(time.Duration(from+1-len(hour)) * time.Minute)
		words = append(words, said)
		track.Stretches = append(track.Stretches, views.Stretch{
			Kind: level.String(), Title: said + " from " + began.UTC().Format("15:04 MST"),
			X:     percentText(100 * float64(from) / float64(len(hour))),
			Width: percentText(100 * float64(to-from) / float64(len(hour))),
		})
	}
	track.Label = strings.Join(words, ", then ")
	return track
}
