package web

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// groupPage renders a group's page: its rollout, its problems and how to fix them, and where its subscriptions run and
// ran.
func (p *screen) groupPage() []node {
	group := pick(p.id == "", p.group(), p.id)
	if group == "" {
		return p.overview()
	}
	p.title = group
	p.setView(p.set(paramGroup, group))
	period, _ := p.period()
	b, err := p.Reader.Board(group, period)
	if p.failed(nameNotFound(err, "group")) {
		return nil
	}
	p.heading = views.Title(name(group), groupStatus(&b.Health, &b.Progress), p.groupSummary(&b),
		block("details", p.otherProblemLinks(group)), append(p.openIncidentLink(group), p.groupActions(&b)...))
	p.search = &views.Search{Action: p.BasePath + "/peers", Placeholder: searchPeers, Keep: p.inSameGroup("").hidden()}
	drains := p.drainsOf(group)
	// Subscriptions wait briefly in every rollout. That is not urgent, and must not push the rollout's panel down the
	// page.
	urgent := b.Health.Level.NeedsPerson() || b.Current() == nil || b.Outlook() == model.OutlookFailing
	attention := p.attentionTable(&b)
	if hasOnlyJobs(&b) { // the bar, the chart and the drains would be empty between two runs
		return []node{
			attention, p.jobs(&b), when(b.Rollout != nil, p.progress(&b)), p.reliability(group),
			p.groupSettings(&b),
		}
	}
	return []node{
		when(urgent, attention),
		p.jobs(&b),
		p.progress(&b),
		block("pair", p.groupChart(&b, drains.Items), p.workerTiles(&b)),
		block("pair", p.groupDrains(drains), p.withoutWorker(leftWorkersInGroup)),
		when(!urgent, attention),
		p.steps(&b),
		p.lagTable(p.lagPlot(group)),
		when(!b.Watched, p.placementMap(&b)), // for watched work, it would repeat the tiles
		p.timeline("Who ran what", group, &b.Timeline, b.Declared),
		p.reliability(group),
		p.groupSettings(&b),
	}
}

func hasOnlyJobs(b *query.Board) bool { return b.JobCount > 0 && b.JobCount >= b.Health.Total }

// leftWorkersInGroup is how many departed workers' orphans are listed on a group's page.
const leftWorkersInGroup = 4

// groupStatus returns a group's badge: its health if it needs attention, and otherwise the state of its rollout, if it
// has one.
func groupStatus(h *health.Group, progress *query.Progress) views.Status {
	if r := progress.Current(); r != nil && !h.Level.NeedsPerson() {
		return rolloutBadge(r)
	}
	return levelStatus(h.Level)
}

// groupSummary renders the reason for a group's health, unless the panels below show it.
func (p *screen) groupSummary(b *query.Board) node {
	reason := b.Health.Level == health.Changing && b.Current() == nil
	return dim(join(" · ", nodes(groupTotals(b),
		sentence(pick(reason, b.Health.Reason, b.Health.StandIn)),
		when(!reason, span("late",
			plural(b.Health.Late.Count, "1 step late", b.Health.Late.CountPrefix()+"{} steps late"))),
		textf("in trouble for {}", p.age(b.Health.Since)))))
}

func groupTotals(b *query.Board) node {
	room := 0
	for i := range b.WorkerTiles {
		room += roomOf(&b.WorkerTiles[i])
	}
	running := textf("{} of {} running on {}", b.Health.Running(),
		countNoun(b.Health.Total, "subscription", "subscriptions"),
		countNoun(countActive(b.WorkerTiles), "worker", "workers"))
	return join(" · ", nodes(
		pick(hasOnlyJobs(b), plural(b.JobCount, "1 job", "{} jobs"), running),
		when(b.Health.Tally[state.RowIdle] > 0, textf("{} idle", b.Health.Tally[state.RowIdle])),
		when(hasLimits(b), pick(room > 0, textf("room for {} more", room), textf("no room for more"))),
		spareWorkers(b.Capacity.CanLose),
	))
}

func spareWorkers(canLose *int) node {
	switch {
	case canLose == nil:
		return nil
	case *canLose == 0:
		return textf("cannot lose a worker")
	}
	return textf("can lose {}", countNoun(*canLose, "worker", "workers"))
}

func roomOf(s *query.WorkerTile) int {
	return max(s.Capacity-len(s.SubscriptionTiles)-len(s.Preparing), 0)
}

// hasLimits reports whether all healthy workers have set a capacity.
func hasLimits(b *query.Board) bool {
	unlimited := func(s query.WorkerTile) bool { return s.Status == model.StatusHealthy && s.Capacity == 0 }
	return b.Capacity.Workers > 0 && !slices.ContainsFunc(b.WorkerTiles, unlimited)
}

func (p *screen) groupActions(b *query.Board) []views.Link {
	pause := p.actionLink("Pause the group", string(model.RemedyPause), paramGroup, p.group(), paramAll, "1")
	return append(p.actionLink("Silence", "silence", paramGroup, p.group()), pick(b.Declared > b.Paused, pause, nil)...)
}

// attentionTable renders the table of everything that needs attention in a group.
func (p *screen) attentionTable(b *query.Board) node {
	var rows []views.Row
	if len(b.Failing) > 0 {
		rows = append(rows, p.versionRow(b))
	}
	rows = append(rows, p.outageRows(b.Group, &b.Health)...)
	for i := range b.Causes {
		rows = append(rows, p.problemRow(&b.Causes[i], shortage(b.Capacity, &b.Causes[i])))
	}
	var notes []any
	for _, t := range b.Health.Problems {
		switch {
		case t.Event == model.EventSubscriptionConflict:
			notes = append(notes, withCommands(t.Advice))
		case t.Event == model.EventSubscriptionUnserved && b.Watched:
			if first := &t.Parts[0]; first.Outage == state.NoWorker { // the other causes have their own rows
				notes = append(notes, all(p.withWorkerLinks(b.Group, first.Cause+"."), withCommands(first.Advice)))
			}
		case t.Event == model.EventSubscriptionUnserved:
			notes = append(notes, name(capitalise(t.Refusal)))
		}
	}
	return attentionPanel(append(rows, p.alarmRows(b.Group, &b.Health)...), nodes(notes...)...)
}

func (p *screen) versionRow(b *query.Board) views.Row {
	version := b.Rollout.Version
	isNew := func(s query.WorkerTile) bool { return s.New && s.Status == model.StatusHealthy }
	hasWorkers := slices.ContainsFunc(b.WorkerTiles, isNew)
	var causes []any
	for i := range b.FailedRuns {
		causes = append(causes, block("", p.failedRun(&b.FailedRuns[i])))
	}
	more := len(b.Failing) - len(b.FailedRuns)
	causes = append(causes, subline(plural(more, "1 more fails there.", "At least {} more fail there."),
		"Do not go on, and roll it back. A drain moves its work to the other version now."))
	drain := p.actionLink("Drain its workers", "drain", paramGroup, p.group(), paramAll, "1",
		paramStatus, string(model.StatusHealthy), paramLabel, model.VersionLabel+"="+version)
	workers := p.at("/peers", paramGroup, p.group(), paramLabel, model.VersionLabel+"="+version)
	return row("version", p.linkTo(workers, "version", versionName(version)), views.Badge(status(toneAlarm, "Failing")),
		all(causes...), when(hasWorkers && version != "", rowActions(drain, version)))
}

func (p *screen) failedRun(run *query.Run) node {
	return all(p.subscriptionLink(run.Group, run.Subscription), p.runEnd(&run.Run), logsLink(run))
}

// shortage renders the advice for subscriptions that wait because workers are missing or full.
func shortage(c query.Capacity, t *query.Cause) node {
	switch obstacle := t.First[0].Status.Obstacle; {
	case obstacle == "no_worker" && t.First[0].Member != nil:
		return subline("Start a worker whose open range covers it, or remove the member.")
	case obstacle == "no_worker":
		return subline("Start a worker that offers it, or remove it from the workload.")
	case obstacle != "no_room" || c.Used < c.Places || c.Places == 0:
		return nil
	}
	limit := textf("their capacity")
	if c.ServiceLimit > 0 {
		limit = textf("the service's {} of {}", name("--max-subscriptions"), c.ServiceLimit)
	}
	lacking := ((c.Used+len(t.Names)-c.Places)*c.Workers + c.Places - 1) / c.Places
	return block("", all(countNoun(c.Workers, "worker,", "workers,"), textf("{} of {} places used,", c.Used, c.Places),
		countNoun(len(t.Names), "waits.", "wait."),
		span("name", textf("Start {}, or raise {}.", countNoun(lacking, "more worker", "more workers"), limit))))
}

// groupSettings renders a group's settings under their names in a workload file. For a watched group, it omits those
// that apply only to placed work.
func (p *screen) groupSettings(w *query.Board) node {
	g, _ := p.counts(w.Group)
	facts := []views.Fact{
		fact("subscriptions", span("long", firstFew(w.Subscriptions, len(w.Subscriptions), namedInList, name))),
	}
	declared := w.Settings()
	facts = append(facts, fact("jobs", span("long", firstFew(declared.JobNames(), len(w.Jobs), namedInList, name))))
	defaults := model.DefaultWorkload(w.Group)
	for _, setting := range model.WorkloadSettings() {
		value := setting.Value(declared)
		if setting.IsUnset(declared) || setting.Key == "heartbeat_timeout" { // the one in force follows
			continue
		}
		if !w.Watched || !setting.OnlyPlaced || value != setting.Value(&defaults) {
			facts = append(facts, fact(setting.Key, settingValue(value)))
		}
	}
	facts = append(facts, fact("heartbeat_timeout", when(g.HeartbeatTimeout > 0, durationText(g.HeartbeatTimeout))),
		fact("Managed by", managerOf(declared.Origin)), fact("Changed", p.clock(w.UpdatedAt)))
	return block("panel detail", section("Settings",
		when(w.UpdatedAt.IsZero(), block("text dim", "No workload is declared, so these are the defaults.")),
		join("", each(w.Warnings, func(text string) node { return block("text late", name(capitalise(text))) })),
		views.Facts(facts...)))
}

func settingValue(value any) any {
	switch v := value.(type) {
	case time.Duration:
		return pick(v == 0, "off", durationText(v))
	case *time.Duration:
		return settingValue(*v)
	case *int:
		return *v
	case string:
		return span("long", name(v))
	}
	return value
}
