package web

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// runTable lists the runs of a subscription, the newest first.
func (p *screen) runTable(runs []query.Run) node {
	layout := []views.Column{
		{Name: "Worker"},
		{Name: "From", Width: views.WidthWhen},
		{Name: "Until", Width: views.WidthShare},
		{Name: "End", Width: views.WidthOwner, Wide: true},
		{Name: "Logs", Width: views.WidthLoad},
	}
	return when(len(runs) > 0, tableExcerpt(p, "runs", "Runs", layout, listOf(runs, len(runs)),
		func(run *query.Run) views.Row {
			first := run.Series()
			var gap node
			if run.Gap != nil && *run.Gap >= minGap {
				gap = subline(textf("after a gap of {}", durationText(*run.Gap)))
			}
			return row(elementID("run", decimal(first.Token), first.GrantedAt.String(), pick(run.Token > 0, "", run.ID)),
				all(p.peerLink(run.Group, run.ID), subline(name(run.Version))),
				all(p.clock(first.GrantedAt), gap), p.clock(run.EndedAt),
				cmp.Or(endOfRun(run), dim("open")), logsLink(run))
		}))
}

// endOfRun renders how a run has ended, and how often if it stands for several.
func endOfRun(run *query.Run) node {
	first := run.Series()
	word := cmp.Or(string(run.WorkerEnding()), enumWords(run.End))
	return all(
		coloured(pick(run.End.Bad(), toneAttention, ""), word, when(first.Count > 1, textf("{} times", first.Count))),
		subline(name(run.Detail)), when(first.Detail != run.Detail, subline(textf("at first: {}", first.Detail))))
}

// takeoverOf returns the run that has resolved an orphan. It is zero if that has not begun, or the history lacks it.
func (p *screen) takeoverOf(o *query.Orphan) query.Run {
	runs := p.Reader.Runs(model.SubscriptionKey{Group: o.Group, Subscription: o.Subscription})
	hasOwnRun := false
	for _, run := range slices.Backward(runs) {
		switch {
		case run.ID == o.InstanceID && !run.Series().GrantedAt.After(o.OpenedAt):
			hasOwnRun = true
		case hasOwnRun && (run.End == "" || !run.EndedAt.Before(o.ResolvedAt)):
			return run
		}
	}
	return query.Run{}
}

// incidentsOf lists the newest incidents of a subscription, or returns nil.
func (p *screen) incidentsOf(k model.SubscriptionKey) node {
	const shown = 10
	list, err := p.Reader.Incidents(
		query.IncidentQuery{Page: p.page(shown), Group: k.Group, Subscription: k.Subscription})
	p.failed(err)
	return when(list.Total > 0, p.incidentTable("incidents", "Incidents", list))
}
