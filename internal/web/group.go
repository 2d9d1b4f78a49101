package web

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// groupPage shows one group: its rollout, what is wrong and what to do, where its subscriptions run, and who ran them.
func (p *screen) groupPage() []node {
	group := pick(p.id == "", p.group(), p.id)
	if group == "" {
		return p.overview()
	}
	p.title = group
	p.look(p.set(paramGroup, group))
	period, _ := p.period()
	b, err := p.Reader.Board(group, period)
	if p.failed(missing(err, "group")) {
		return nil
	}
	return []node{
		views.Title(name(group), groupTotals(&b), p.groupActions(&b)),
		p.runningRollout(&b),
		p.verdict(&b),
		p.seats(&b),
		p.steps(&b),
		p.unplacedOrphans(),
		p.behind(p.lagPlot(group)),
		p.timeline("Who ran what", group, &b.Timeline, b.Declared),
		p.rolloutHistory(b.Rollouts),
		p.groupSettings(&b.Workload),
	}
}

func groupTotals(b *query.Board) node {
	room := 0
	for i := range b.Seats {
		room += roomOf(&b.Seats[i])
	}
	return join(" · ", nodes(
		say("{} of {} working on {}", b.Health.Working, b.Health.Total, counted(working(b.Seats), "worker", "workers")),
		when(hasLimits(b), pick(room > 0, say("room for {} more", room), say("no room for more"))),
		spareWorkers(b.Capacity.CanLose),
	))
}

func spareWorkers(canLose *int) node {
	switch {
	case canLose == nil:
		return nil
	case *canLose == 0:
		return say("cannot lose a worker")
	}
	return say("can lose {}", counted(*canLose, "worker", "workers"))
}

func roomOf(s *query.Seat) int { return max(s.Capacity-len(s.Squares)-len(s.Preparing), 0) }

// hasLimits reports whether all healthy workers have set a capacity.
func hasLimits(b *query.Board) bool {
	unlimited := func(s query.Seat) bool { return s.Status == model.StatusHealthy && s.Capacity == 0 }
	return b.Capacity.Workers > 0 && !slices.ContainsFunc(b.Seats, unlimited)
}

func (p *screen) groupActions(b *query.Board) []views.Link {
	if b.Declared == b.Paused {
		return nil
	}
	return p.action("Pause the group", string(model.RemedyPause), paramGroup, p.group(), paramAll, "1")
}

func judgedVersion(b *query.Board) *query.VersionReport { return &b.Versions[len(b.Versions)-1] }

func versionName(version string) node { return pick(version == "", say("no version"), name(version)) }

// verdict lists all that needs attention in a group.
func (p *screen) verdict(b *query.Board) node {
	var rows []views.Row
	if b.Verdict == query.VerdictFailing {
		rows = append(rows, p.versionRow(b))
	}
	for i := range b.Causes {
		rows = append(rows, p.troubleRow(&b.Causes[i], shortage(b.Capacity, &b.Causes[i])))
	}
	for _, t := range b.Health.Troubles {
		if flag := workerFlag(&t); flag != "" {
			rows = append(rows, row("t-"+flag, p.linkTo(p.troubleView(b.Group, &t), counted(t.Count, "worker", "workers")),
				all(views.Badge(status(red, capital(flag))), below(say("for {}", p.age(t.Since)))), t.Cause, nil))
		}
	}
	return attention(append(rows, p.checkpointTroubles(b.Group, &b.Health)...))
}

func (p *screen) versionRow(b *query.Board) views.Row {
	judged := judgedVersion(b)
	var causes []any
	for i := range b.FailedRuns {
		run := &b.FailedRuns[i]
		line := all(p.subscriptionLink(run.Group, run.Subscription), p.runEnd(&run.Run), logsLink(run))
		causes = append(causes, block("", line))
	}
	more := len(judged.Failing) - len(b.FailedRuns)
	causes = append(causes, below(plural(more, "1 more fails there.", "At least {} more fail there."),
		"Do not go on, and roll it back. A drain moves its work to the other version now."))
	drain := p.action("Drain its workers", "drain", paramGroup, p.group(), paramAll, "1",
		paramStatus, string(model.StatusHealthy), paramLabel, model.VersionLabel+"="+judged.Name)
	workers := p.at("/peers", paramGroup, p.group(), paramLabel, model.VersionLabel+"="+judged.Name)
	return row("version", p.linkTo(workers, "version", versionName(judged.Name)), views.Badge(status(red, "Failing")),
		all(causes...), when(judged.Workers > 0 && judged.Name != "", rowActions(drain, judged.Name)))
}

// shortage says how many workers are lacking.
func shortage(c query.Capacity, t *query.Cause) node {
	switch obstacle := t.First[0].Status.Obstacle; {
	case obstacle == "no_worker" && t.First[0].Member != nil:
		return below("Start a worker whose open range covers it, or remove the member.")
	case obstacle == "no_worker":
		return below("Start a worker that serves it, or remove it from the workload.")
	case obstacle != "no_room" || c.Used < c.Places || c.Places == 0:
		return nil
	}
	limit := say("their capacity")
	if c.ServiceLimit > 0 {
		limit = say("the service's {} of {}", name("--max-subscriptions"), c.ServiceLimit)
	}
	lacking := ((c.Used+len(t.Names)-c.Places)*c.Workers + c.Places - 1) / c.Places
	return block("", all(counted(c.Workers, "worker,", "workers,"), say("{} of {} places used,", c.Used, c.Places),
		counted(len(t.Names), "waits.", "wait."),
		span("name", say("Start {}, or raise {}.", counted(lacking, "more worker", "more workers"), limit))))
}

// groupSettings names each setting as a workload's file does.
func (p *screen) groupSettings(w *query.Workload) node {
	g, _ := p.counts(w.Group)
	off := func(d time.Duration) string { return pick(d == 0, "off", length(d)) }
	return block("panel detail", section("Settings",
		when(w.UpdatedAt.IsZero(), block("text dim", "No workload is declared, so these are the defaults.")),
		views.Facts(
			fact("subscriptions", span("long", few(w.Subscriptions, len(w.Subscriptions), namedInList, name))),
			fact("alert_after", length(w.AlertAfter)),
			fact("start_within", length(w.StartWithin)),
			fact("return_within", off(w.ReturnWithin)),
			fact("report_within", off(w.ReportWithin)),
			fact("keep_removed", off(w.KeepRemoved)),
			fact("place", !w.WatchOnly),
			fact("when_cut_off", model.WhenCutOff(w.StopWhenCutOff)),
			fact("Heartbeat timeout", when(g.HeartbeatTimeout > 0, length(g.HeartbeatTimeout))),
			fact("Changed", p.clock(w.UpdatedAt)),
			fact("logs_url", span("long", name(w.LogsURL))),
		)))
}
