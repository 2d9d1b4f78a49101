package web

import (
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/health"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// groupFigure is what the overview says of a group.
type groupFigure struct {
	query.GroupSummary
	query.Rollout

	workers int
}

// groupsListed are the view's groups. A bound reader has no view of all groups, so it always gets all of its own.
func (p *screen) groupsListed() []query.GroupSummary {
	return pick(p.reader.bound(), p.sum.Groups, p.groups())
}

// groupFigures are sorted by health, the worst first.
func (p *screen) groupFigures() []groupFigure {
	return each(worstFirst(p.groupsListed()), func(g query.GroupSummary) groupFigure {
		counts, _ := p.counts(g.Group)
		workers := counts.Peers[model.StatusHealthy] + counts.Peers[model.StatusDraining] + counts.Overdue
		return groupFigure{counts, p.Reader.Rollout(g.Group), workers}
	})
}

func (p *screen) groupTable(groups []groupFigure) node {
	list := listOf(groups, pick(p.has(paramShow), len(groups), groupsShown))
	t := extract(p, "fleet", "Groups", groupColumns(), list, p.groupRow)
	if len(groups) > groupsShown {
		t.links(p.toggle(paramShow, "all groups", "fewer groups"))
	}
	return when(len(groups) > 0, t)
}

func groupColumns() []views.Column {
	return []views.Column{
		{Name: "Group"},
		{Name: "Health", Width: views.WidthStatus},
		{Name: "Last hour", Width: views.WidthWhen, Wide: true},
		{Name: "Working", Width: views.WidthShare},
		{Name: "Workers", Width: views.WidthDrain},
		{Name: "Version", Width: views.WidthVersion},
		{Name: "Behind", Width: views.WidthCount},
	}
}

func (p *screen) groupRow(g *groupFigure) views.Row {
	h := &g.Health
	var behind node
	if lags := p.Reader.Lags(g.Group, 1); len(lags) > 0 && lags[0].BehindSeconds > 0 {
		behind = all(behindText(lags[0].BehindSeconds))
	}
	versions := each(g.Versions, func(v query.Version) string { return v.Name })
	r := row(elementID("g", g.Group),
		all(p.groupLink(g.Group), when(h.Level != health.Fine || h.Working < h.Total, below(name(capital(h.Reason))))),
		all(views.Badge(levelStatus(h.Level)), below(say("for {}", p.age(h.Since)))),
		views.DrawTrack(p.strip(p.Reader.LastHour(g.Group), h.Level)),
		when(h.Total > 0, say("{} of {}", h.Working, h.Total)), p.groupWorkers(g),
		span("ver", few(versions, len(versions), namesShown, name)), behind)
	r.Key = levelStatus(h.Level).Key
	r.Urgent = h.Level.NeedsPerson()
	return r
}

func (p *screen) groupWorkers(g *groupFigure) node {
	var draining node
	if n := g.Peers[model.StatusDraining]; n > 0 {
		draining = all(mark(blue, plural(n, "1 drains", "{} drain")),
			p.countdown(p.Reader.LastDeadline(g.Group), false))
	}
	return all(g.workers, below(draining), below(mark(warning, plural(g.Overdue, "1 overdue", "{} overdue"))),
		below(mark(amber, plural(g.Peers[model.StatusStale], "1 stale", "{} stale"))))
}

// strip draws a group's health by the minute.
func (m moment) strip(hour query.Hour, now health.Level) (track views.Track) {
	hour[len(hour)-1].Level = max(hour[len(hour)-1].Level, now)
	var words []string
	for from, to := 0, 0; from < len(hour); from = to {
		level := hour[from].Level
		for to < len(hour) && hour[to].Level == level {
			to++
		}
		said := pick(level == health.Unknown, "no record", level.String()) + " for " +
			length(time.Duration(to-from)*time.Minute)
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
