package web

import (
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// groupPage shows one group: what is wrong and what to do about it, where its subscriptions run, and who ran them.
func (p *screen) groupPage() []node {
	group := pick(p.id == "", p.group(), p.id)
	if group == "" {
		return p.overview()
	}
	p.about(group, "All groups", p.at("/"))
	p.look(p.set(paramGroup, group))
	b, err := p.Reader.Board(group)
	if p.failed(missing(err, "group")) {
		return nil
	}
	choosers := slices.ContainsFunc(b.Seats, func(s query.Seat) bool { return s.Status == model.StatusHealthy })
	choosers = choosers && b.Capacity.Workers == 0
	return []node{
		views.Title(name(group), p.groupTotals(&b), p.groupActions(&b)),
		p.verdict(&b),
		p.seats(&b),
		p.timeline("Who ran what", group, &b.Timeline, b.Counts.Declared),
		p.rolloutHistory(b.Rollouts),
		when(choosers || b.Counts.Declared == 0, p.orphans("")),
	}
}

func (p *screen) groupTotals(b *query.Board) node {
	served, total := p.running(p.group(), b.Counts, &p.standing)
	room := 0
	for i := range b.Seats {
		room += roomOf(&b.Seats[i])
	}
	return join(" · ", nodes(
		say("{} of {} served on {}", served, total, counted(working(b.Seats), "worker", "workers")),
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
	if b.Counts.Declared == b.Counts.Paused {
		return nil
	}
	return p.action("Pause the group", string(model.RemedyPause), paramGroup, p.group(), paramAll, "1")
}

// verdict lists what needs attention, each with its cause and its remedies.
func (p *screen) verdict(b *query.Board) node {
	key, sentence := p.judgement(b)
	t := &panel{views.Panel{ID: "verdict", Key: key, Title: sentence, Columns: verdictColumns()}}
	if failingRollout(b) {
		t.Rows = append(t.Rows, p.versionRow(b))
	}
	for i := range b.Troubles {
		t.Rows = append(t.Rows, p.troubleRows(b, &b.Troubles[i])...)
	}
	return t
}

func verdictColumns() []views.Column {
	return []views.Column{
		{Name: "What", Width: views.WidthEvents},
		{Name: "Status", Width: views.WidthStatus},
		{Name: "Cause", Wide: true},
		{Name: "Remedies", Width: views.WidthEvents, Wide: true},
	}
}

func failingRollout(b *query.Board) bool {
	return b.Verdict == query.VerdictFailing && len(b.Versions) > 1
}

func judgedVersion(b *query.Board) *query.VersionReport { return &b.Versions[len(b.Versions)-1] }

func versionName(version string) node { return pick(version == "", say("no version"), name(version)) }

// judgement sums up a group in a sentence or two.
func (p *screen) judgement(b *query.Board) (key string, sentence node) {
	key = green
	counts := map[query.WorkState]int{}
	for _, t := range b.Troubles {
		counts[t.State] += len(t.Names)
		key = worse(key, stateKey(&t.First[0]))
	}
	var parts []string
	for _, s := range query.WorkStates() {
		if n := counts[s]; n > 0 {
			subject := pick(
				parts == nil,
				counted(n, "subscription is ", "subscriptions are "),
				counted(n, "is ", "are "),
			)
			parts = append(parts, subject+string(s))
		}
	}
	trouble := when(parts != nil, strings.Join(parts, ", ")+".")
	switch {
	case failingRollout(b):
		key = worse(key, amber)
		return key, all(mark(key, say("Do not go on with {}.", versionName(judgedVersion(b).Name))), trouble)
	case p.standing.Still > 0 && trouble == nil:
		return red, mark(red, plural(p.standing.Still, "1 orphan needs a worker.", "{} orphans need a worker."))
	case trouble != nil:
		return key, mark(key, trouble)
	case len(b.Rollouts) > 0 && b.Rollouts[0].Verdict == query.VerdictPaused:
		return amber, all(mark(amber, say("The rollout of {} is paused.", versionName(b.Rollouts[0].Version))),
			"Runs have failed there, and are tried again.")
	case len(b.Versions) > 1 && b.Verdict != query.VerdictComplete:
		judged := judgedVersion(b)
		return blue, all(mark(blue, say("{} is rolling out.", versionName(judged.Name))),
			say("It has {} of {} subscriptions, and nothing fails.", judged.Subscriptions, b.Capacity.Used))
	}
	if large := tooLarge(b); large != nil {
		return amber, all(mark(amber, "The load stays uneven."),
			say("Consider splitting {}", p.subscriptionLinks(p.group(), large, 2)))
	}
	return key, mark(key, "Nothing needs attention.")
}

// tooLarge names the subscriptions that outweigh a worker's fair share.
func tooLarge(b *query.Board) (names []string) {
	for i := range b.Seats {
		names = append(names, b.Seats[i].TooLarge...)
	}
	return names
}

// worse returns the more urgent of two keys.
func worse(a, b string) string {
	order := []string{green, grey, blue, amber, red}
	return order[max(slices.Index(order, a), slices.Index(order, b))]
}

func (p *screen) versionRow(b *query.Board) views.Row {
	judged := judgedVersion(b)
	var causes []any
	for i := range b.FailedRuns {
		run := &b.FailedRuns[i]
		causes = append(causes, block("", all(p.subscriptionLink(run.Group, run.Subscription), p.runEnd(run))))
	}
	more := len(judged.Failing) - len(b.FailedRuns)
	causes = append(causes, below(plural(more, "1 more fails there.", "At least {} more fail there."),
		"Roll it back. A drain moves its work to the other version now."))
	drain := p.action("Drain its workers", "drain", paramGroup, p.group(), paramAll, "1",
		paramStatus, string(model.StatusHealthy), paramLabel, model.VersionLabel+"="+judged.Name)
	workers := p.at("/peers", paramGroup, p.group(), paramLabel, model.VersionLabel+"="+judged.Name)
	return row("version", p.linkTo(workers, "version", versionName(judged.Name)), views.Badge(status(amber, "Failing")),
		all(causes...), when(judged.Workers > 0 && judged.Name != "", rowActions(drain, judged.Name)))
}

// troubleRows gives each of a few subscriptions its own row. More of them share one, and its remedies act on them all.
func (p *screen) troubleRows(b *query.Board, t *query.Trouble) (rows []views.Row) {
	describe := func(id string, names node, x *query.Placement, cause, remedies node) views.Row {
		return row(id, names, views.Badge(stateStatus(x)), all(cause, p.shortage(b, t)), remedies)
	}
	if len(t.Names) > query.Described {
		x := &t.First[0]
		remedies := p.remedies(x, paramGroup, x.Group, paramState, string(t.State), paramCause, t.Obstacle)
		names := span("names", p.subscriptionLinks(x.Group, t.Names, query.Described))
		return []views.Row{describe(elementID("t", string(t.State), t.Obstacle), names, x, p.sharedCause(t),
			rowActions(remedies, counted(len(t.Names), "subscription", "subscriptions")))}
	}
	for i := range t.First {
		x := &t.First[i]
		rows = append(rows, describe(elementID("t", x.Subscription), p.subscriptionLink(x.Group, x.Subscription), x,
			p.cause(x), rowActions(p.remediesOf(x), x.Subscription)))
	}
	return rows
}

// sharedCause is one cause if the described subscriptions agree on it. Otherwise it names each with its own.
func (p *screen) sharedCause(t *query.Trouble) node {
	reason := func(x *query.Placement) string {
		if x.Pause != nil {
			return x.Pause.Reason
		}
		return x.Failure
	}
	differs := func(x query.Placement) bool { return reason(&x) != reason(&t.First[0]) }
	if !slices.ContainsFunc(t.First, differs) {
		return p.cause(&t.First[0])
	}
	var causes []any
	for i := range t.First {
		causes = append(causes, block("", say("{}: {}", name(t.First[i].Subscription), p.cause(&t.First[i]))))
	}
	return all(causes...)
}

// shortage says how many workers are lacking.
func (p *screen) shortage(b *query.Board, t *query.Trouble) node {
	c := b.Capacity
	switch {
	case t.Obstacle == "no_worker" && t.First[0].Member != nil:
		return below("Start a worker whose open range covers it, or remove the member.")
	case t.Obstacle == "no_worker":
		return below("Start a worker that serves it, or remove it from the workload.")
	case t.Obstacle != "no_room" || c.Used < c.Places || c.Places == 0:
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
