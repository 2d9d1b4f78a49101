package web

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// reliability renders a group's figures for the last 30 and 90 days, and a strip with a cell for each day.
func (p *screen) reliability(group string) node {
	const month = 30
	whole := p.Reader.Reliability(group, incidents.DaysKept)
	reports := []incidents.Report{whole}
	if len(whole.Days) > month {
		reports = []incidents.Report{p.Reader.Reliability(group, month), whole}
	}
	layout := []views.Column{
		{Name: "Period"},
		{Name: "Incidents", Width: views.WidthWhen},
		{Name: "Median duration", Width: views.WidthEvents},
		{Name: "Without an outage", Width: views.WidthEvents},
	}
	t := tableExcerpt(p, "reliability", "Reliability", layout, listOf(reports, len(reports)), p.reliabilityRow)
	t.Count = ""
	t.Form = block("days", views.DrawTrack(dayStrip(whole.Days)),
		block("axis", span("", "90 days ago"), span("", "today")))
	return t
}

func (p *screen) reliabilityRow(r *incidents.Report) views.Row {
	period := textf("Since {}", r.Since.UTC().Format("2 Jan 15:04 UTC"))
	if len(r.Days) > 1 && r.Since.Equal(incidents.StartOf(r.Days[0].Date)) {
		period = textf("Last {} days", len(r.Days))
	}
	list := p.at("/alarms", paramGroup, r.Group, paramFrom, formatRFC3339(r.Since))
	median := when(r.Measured > 0, durationText(r.Median),
		when(r.Measured < r.Total.Incidents, dim("of", countNoun(r.Measured, "incident", "incidents"))))
	share, known := incidents.Share(r.Total)
	return row(fmt.Sprint("days-", len(r.Days)), period,
		pick(r.Total.Incidents > 0, p.linkTo(list, r.Total.Incidents), nodeOf("none")), median,
		when(known, spelling.Percent(share)))
}

// dayStrip draws a cell for each day. The days before a group's record are drawn as unknown.
func dayStrip(days []state.Day) (strip views.Track) {
	const cell, gap = 100.0 / incidents.DaysKept, 0.15
	bad := 0
	for i := range incidents.DaysKept {
		stretch := views.Stretch{Kind: "unknown", X: percentText(float64(i) * cell), Width: percentText(cell - gap)}
		if known := i - (incidents.DaysKept - len(days)); known >= 0 {
			stretch.Kind, stretch.Title = describeDay(days[known])
			bad += min(days[known].Incidents+int(days[known].Down), 1)
		}
		strip.Stretches = append(strip.Stretches, stretch)
	}
	strip.Label = fmt.Sprintf("Days with an incident: %d of %d", bad, len(days))
	return strip
}

func describeDay(d state.Day) (kind, title string) {
	const badShare = 0.99
	title = incidents.StartOf(d.Date).Format("2 Jan") + ": "
	share, known := incidents.Share(d)
	switch {
	case d.Incidents == 0 && !known:
		return "unknown", title + "nothing had to run"
	case d.Incidents == 0 && d.Down == 0:
		return "fine", title + "no incident"
	}
	title += fmt.Sprintf("%d new %s, and %s of outages", d.Incidents, pick(d.Incidents == 1, "incident", "incidents"),
		durationText(time.Duration(d.Down)*time.Second))
	return pick(known && share < badShare, "down", "degraded"), title
}
