package web

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// rolloutBadge returns a rollout's verdict as a badge.
func rolloutBadge(r *query.RolloutRecord) views.Status {
	switch r.Outlook {
	case model.OutlookFailing:
		return status(toneAlarm, "Failing")
	case model.OutlookPaused:
		return status(toneWarning, "Runs failing")
	case model.OutlookCrashing:
		return status(toneWarning, "Crashing")
	case model.OutlookErring:
		return status(toneWarning, "Failed runs")
	case model.OutlookUndone:
		return status(toneAttention, "No new worker")
	case model.OutlookTroubled:
		return status(toneWarning, "Rolling out")
	case model.OutlookOnHold:
		return status(toneNeutral, "On hold")
	case model.OutlookWell, model.NoOutlook:
	}
	switch r.End {
	case state.RolloutComplete:
		return status(toneGood, "Complete")
	case state.RolloutFailing:
		return status(toneAttention, pick(r.RolledBack, "Rolled back", "Failed"))
	case state.RolloutAbandoned:
		return status(toneNeutral, "Abandoned")
	}
	return status("moving", "Rolling out")
}

func (v view) rolloutView(r *query.RolloutRecord) view {
	return v.at("/rollouts/"+decimal(r.Number), paramGroup, r.Group)
}

// progress renders the first panel of a group's page: the progress of its rollout, and the states of its subscriptions.
func (p *screen) progress(b *query.Board) node {
	parts := segmentsOf(b.Segments, b.Current())
	t := &panel{views.Panel{
		ID: "rollout", Title: p.withoutRollout(b),
		Form: block("progress", segmentBar(parts), segmentLegend(parts, b.Health.Tally[state.RowPaused])),
	}}
	// A rollout that has ended must not hide that work has stopped since.
	if b.Current() != nil || b.Rollout != nil && b.Segments.Down()+b.Segments.HandingOver == 0 {
		t.Title = p.rolloutSentence(b.Rollout, &b.Progress)
		t.links(p.to("details", p.rolloutView(b.Rollout)))
	}
	return t
}

func (p *screen) withoutRollout(b *query.Board) node {
	about := textf("The workers run {}.", firstFew(b.Versions, len(b.Versions), namesShown, versionName))
	if slices.Equal(b.Versions, []string{""}) {
		about = when(b.Watched, textf("To see rollouts here, send the label {} in each heartbeat.", model.VersionLabel))
	}
	return all(span("big", p.linkTo(p.inSameGroup("/subscriptions"), worstSegment(b.Segments))), span("sub", about))
}

// worstSegment renders the most urgent fact about a group's subscriptions, such as how many have no worker.
func worstSegment(g state.Segments) node {
	return cmp.Or(
		plural(int(g.WithoutWorker), "1 subscription is without a worker", "{} subscriptions are without a worker"),
		plural(int(g.Faulty), "1 subscription is failing or stalled", "{} subscriptions are failing or stalled"),
		plural(int(g.HandingOver), "1 subscription is handing over", "{} subscriptions are handing over"),
		plural(int(g.Total()), "1 subscription is running", "{} subscriptions are running"),
		textf("No subscription is running"))
}

// rolloutSentence renders a rollout's verdict with its figures. Pass the group's Progress only if r is its Rollout.
func (p *screen) rolloutSentence(r *query.RolloutRecord, now *query.Progress) node {
	g, _ := p.counts(r.Group)
	overdue := plural(g.Overdue, "1 worker is past its deadline", "{} workers are past their deadline")
	times := textf("started {}", p.ago(r.Start()))
	if !r.EndedAt.IsZero() {
		// A rollout is complete only when its last change has lasted, but it is dated to that change.
		wasComplete := r.End == state.RolloutComplete || r.Log.Completion != nil
		times = textf(pick(wasComplete, "last change {}, after {}", "ended {}, after {}"),
			p.ago(r.EndedAt), rolloutDuration(r, r.EndedAt.Sub(r.Start())))
	}
	verdict := coloured(rolloutBadge(r).Key, sentence(r.Phrase))
	return all(span("big", rolloutName(r), verdict), span("sub", join(" · ", nodes(
		p.withWorkerLinks(r.Group, r.Detail), times,
		when(!strings.Contains(r.Detail, "waiting for"), remainingTime(now.Remaining)),
		failedShares(r),
		when(r.Outlook == model.OutlookOnHold, textf("last change {}", p.ago(now.MovedAt))),
		pick(r.LongestGap > 0, textf("longest gap {}", rolloutDuration(r, r.LongestGap)), when(!r.Uncertain, "no gap")),
		when(r.LongestOverlap > 0, textf("longest overlap {}", rolloutDuration(r, r.LongestOverlap))),
		when(r.Uncertain, "times are uncertain, because coordsvc, its store or the bus was down"),
		when(r.Afterwards != nil ||
			!r.CountsCrashes && (r.Log.CrashCount+r.Log.Failures > 0 || !r.Outlook.HasBadRuns()),
			crashesOf(r, pick(r.EndedAt.IsZero(), "no new worker has crashed", "no crash during the rollout"))),
		p.afterwards(r),
		when(r.End == "", span("late", overdue)),
	))))
}

// afterwards renders the trouble that has followed a complete rollout, with a link to its newest incident.
func (p *screen) afterwards(r *query.RolloutRecord) node {
	a := r.Afterwards
	if a == nil {
		return nil
	}
	gap := pick(a.LongestGap > 0, durationText(a.LongestGap), "")
	text := span("late", model.DescribeAfterwards(a.Crashes, a.FailedRuns, gap))
	if len(a.Incidents) == 0 {
		return text
	}
	return p.linkTo(p.incidentView(a.Incidents[0]), text)
}

// failedShares renders each version's share of failed messages, as far as its workers have reported that.
func failedShares(r *query.RolloutRecord) node {
	share := func(c model.MessageCounts, version string) node {
		return when(c.Total() > 0, textf("{}% on {}", int(math.Round(100*c.FailedShare())), version))
	}
	old := cmp.Or(strings.Join(r.From, ", "), "the old version")
	return textf("failed messages: {}", join(", ", nodes(share(r.NewMessages, r.Version), share(r.OldMessages, old))))
}

// rolloutDuration formats one of a rollout's durations, with a question mark if its figures are uncertain.
func rolloutDuration(r *query.RolloutRecord, d time.Duration) string {
	return durationText(d) + pick(r.Uncertain, "?", "")
}

func remainingTime(rest time.Duration) node {
	switch {
	case rest == 0:
		return nil
	case rest < 45*time.Second:
		return textf("under a minute left")
	}
	return textf("about {} left", durationText(time.Duration(math.Round(rest.Minutes()))*time.Minute))
}

// crashesOf renders a rollout's counts of crashes and failed runs. It is nil for a rollout that an older version
// recorded without them.
func crashesOf(r *query.RolloutRecord, none string) node {
	return cmp.Or(span("late", join(", ", nodes(plural(r.Log.CrashCount, "1 crash", "{} crashes"),
		plural(r.Log.Failures, "1 failed run", "{} failed runs")))), when(len(r.Log.Samples) > 0, none))
}

// rolloutList renders a group's rollouts, the newest first.
func (p *screen) rolloutList() []node {
	p.setView(p.set(paramGroup, cmp.Or(p.group(), model.DefaultGroup)))
	records, err := p.Reader.Rollouts(p.group())
	p.failed(nameNotFound(err, "group"))
	columns := []views.Column{
		{Name: "Rollout"},
		{Name: "Verdict", Width: views.WidthState},
		{Name: "Began", Width: views.WidthWhen},
		{Name: "Took", Width: views.WidthShare},
		{Name: "Moves", Width: views.WidthShare},
		{Name: "Longest gap", Width: views.WidthShare},
		{Name: "Crashes", Width: views.WidthShare},
		{Name: "Incidents", Width: views.WidthShare},
	}
	return []node{tableExcerpt(p, "rollouts", "Rollouts", columns, listOf(records, len(records)),
		func(r *query.RolloutRecord) views.Row {
			return row("rollout-"+decimal(r.Number),
				all(p.linkTo(p.rolloutView(r), rolloutName(r)), subline(sentence(r.Detail)), subline(p.afterwards(r))),
				views.Badge(rolloutBadge(r)), p.clock(r.Start()),
				when(!r.EndedAt.IsZero(), rolloutDuration(r, r.EndedAt.Sub(r.Start()))),
				r.Moves, rolloutDuration(r, r.LongestGap),
				pick(r.Log.CrashCount > 0, p.linkTo(p.rolloutView(r), crashesOf(r, "")), crashesOf(r, "none")),
				p.countRolloutIncidents(r))
		}).ifEmpty(textf("No rollout is on record. coordsvc records one when workers with a new label {} join.",
		model.VersionLabel))}
}

// rolloutPage renders the page of one rollout, whether it is running or has ended.
func (p *screen) rolloutPage() []node {
	group := cmp.Or(p.group(), model.DefaultGroup)
	p.setView(p.set(paramGroup, group))
	records, err := p.Reader.Rollouts(group)
	i := slices.IndexFunc(records, func(r query.RolloutRecord) bool { return decimal(r.Number) == p.id })
	if err != nil || i < 0 {
		p.failed(nameNotFound(cmp.Or(err, model.ErrNotFound), "rollout"))
		return nil
	}
	r := &records[i]
	p.title = "Rollout of " + cmp.Or(r.Version, group)
	progress := p.Reader.Progress(group)
	drawn := endedRolloutChart(r)
	if current := progress.Current(); current == nil || current.Number != r.Number {
		progress = query.Progress{}
		if n := len(r.Log.Samples); n > 0 {
			progress.Segments = r.Log.Samples[n-1].Segments
			progress.MovedAt = r.Log.Samples[n-1].Time()
		}
	}
	if r.End == "" {
		past := chartData{rollout: r, samples: r.Log.Samples, drains: p.drainsOf(group).Items}
		drawn = past.extendTo(p.now, progress.Segments)
	}
	parts := segmentsOf(progress.Segments, r)
	logged := len(drawn.samples) > 0
	return []node{
		views.Heading(p.title),
		&panel{
			views.Panel{
				ID:    "rollout",
				Title: p.rolloutSentence(r, &progress),
				Form:  when(logged, block("progress", segmentBar(parts), segmentLegend(parts, 0))),
				Links: []views.Link{
					p.to("events", p.inSameGroup("/events", paramFrom, formatRFC3339(r.Start().Add(-time.Minute)),
						paramTo, pick(r.End == "", "", formatRFC3339(drawn.to.Add(time.Minute))))),
				},
				Notes: append(each(r.FailedRuns, func(run query.Run) node { return p.failedRun(&run) }), nodes(
					when(!logged, "An older version of coordsvc has recorded this rollout, so it has no chart."),
					when(logged && r.End != "", "The bar shows the group at the end of this rollout."))...),
			},
		},
		p.rolloutIncidents(r),
		when(logged, p.chart(drawn), block("pair even", p.rolloutCrashes(r), p.rolloutGaps(r))),
	}
}

func formatRFC3339(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func (p *screen) rolloutCrashes(r *query.RolloutRecord) node {
	crashes := slices.Clone(r.Log.Crashes)
	slices.Reverse(crashes)
	columns := []views.Column{
		{Name: "Worker"}, {Name: "Last heard", Width: views.WidthShare}, {Name: "Had run for", Width: views.WidthShare},
	}
	list := model.List[state.Crash]{Items: crashes, Total: r.Log.CrashCount}
	n := 0
	return tableExcerpt(p, "crashes", "Crashes of the new version", columns, list, func(c *state.Crash) views.Row {
		n++ // workers without an incarnation may crash twice under one name
		return row("crash-"+strconv.Itoa(list.Total-n), p.peerLink(r.Group, c.ID), p.clock(c.EndedAt),
			durationText(c.EndedAt.Sub(c.BeganAt)))
	}).ifEmpty(pick(r.EndedAt.IsZero(), "No worker of the new version has crashed.",
		"No worker of the new version crashed during the rollout."))
}

func (p *screen) rolloutGaps(r *query.RolloutRecord) node {
	columns := []views.Column{{Name: "Subscription"}, {Name: "Did not run for", Width: views.WidthFate}}
	t := tableExcerpt(p, "gaps", "Longest gaps", columns, listOf(r.Log.Gaps, state.MaxGapsKept),
		func(g *state.WorkGap) views.Row {
			return row(elementID("gap", g.Subscription), p.subscriptionLink(r.Group, g.Subscription),
				rolloutDuration(r, g.Length))
		})
	t.Count = ""
	return t.ifEmpty("No subscription has had a gap.")
}
