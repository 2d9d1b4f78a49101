package web

import (
	"cmp"
	"strconv"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const (
	// skewShown is the clock skew above which a worker is flagged. It is where the service begins to correct deadlines.
	skewShown = 2 * time.Second
	loadHigh  = 0.8
	// labelValuesShown limits the rows of the table that groups workers by a label.
	labelValuesShown = 20
)

func (p *screen) peerList() []node {
	switch {
	case p.sum.TotalPeers == 0 && !p.has(filterParams()...):
		return p.firstSteps()
	case p.has(paramBy):
		filter := p.filter(searchPeers, paramStatus, paramFlag, paramBy)
		return []node{p.tiles(), filter, p.labelTable(), p.peers(peersPerPage)}
	}
	return []node{p.tiles(), p.filter(searchPeers, paramStatus, paramFlag, paramBy, paramSort), p.peers(peersPerPage)}
}

func (p *screen) peers(limit int) node {
	q := p.peerQuery()
	q.Limit = limit
	list, err := p.Reader.Peers(q)
	p.failed(err)
	t := table(p, "peers", "Workers", peerColumns(), list, p.peerRow)
	t.Bulk = p.bulkForm(paramPeer, list.Total, "drain", "Ask to drain", "forget", "Forget")
	g, total := p.counts(p.group())
	if !q.HideEnded {
		return t.ifEmpty(p.emptyListText("No worker matches.", "No worker matches."))
	}
	t.Count = "" // the tiles have the counts
	withStatus := func(s model.Status) view { return p.with(paramStatus, string(s)) }
	empty := pick(total > 0, textf("No worker is running."),
		p.emptyListText("No worker matches.", "No worker matches."))
	return t.ifEmpty(empty).note(join(" · ", nodes(
		p.linkTo(withStatus(model.StatusTerminated),
			plural(g.Peers[model.StatusTerminated], "1 worker that has ended", "{} workers that have ended")),
		p.linkTo(withStatus(model.StatusStale),
			plural(g.Replaced, "1 stale worker without work", "{} stale workers without work")))))
}

func peerColumns() []views.Column {
	return []views.Column{
		{Name: "Worker"},
		{Name: "Status", Width: views.WidthStatus},
		{Name: "Heartbeat", Width: views.WidthSeen},
		{Name: "Drain", Width: views.WidthDrain, Steady: true},
		{Name: "Subscriptions", Width: views.WidthSubscriptions, Wide: true},
		{Name: "Load", Width: views.WidthLoad},
		{Name: "Version", Width: views.WidthVersion},
		{Name: "Intervals", Width: views.WidthSparkline, Wide: true},
	}
}

func (p *screen) peerRow(x *query.Peer) views.Row {
	var load node
	if hb := x.LastHeartbeat; hasLoad(x) && x.Status != model.StatusTerminated {
		share := hb.LoadFactor
		if x.Capacity > 0 && share == 0 {
			share = float64(len(x.Subscriptions)) / float64(x.Capacity)
		}
		load = all(loadText(x), bar(share, 1, share >= loadHigh))
	}
	subs, orphans := x.Subscriptions, x.OpenOrphans
	if x.Placed { // for placed work, show where the service has moved it, or why it has not
		subs = pick(hasEnded(x), nil, subs)
		orphans = 0
	}
	st := peerStatus(x)
	r := row(elementID("p", x.Group, x.InstanceID),
		all(pick(p.isOverview, p.shortPeerLink, p.peerLink)(x.Group, x.InstanceID),
			subline(p.inGroup(x.Group), flags(x))),
		all(views.Badge(st), subline(coloured(pick(isLeaving(x), toneChanging, toneAttention),
			plural(orphans, "1 orphan", "{} orphans")))),
		cmp.Or(p.lastHeartbeat(x), dim("never")), all(p.drainTime(x), subline(inFlightText(x))),
		span("subs", p.subscriptionLinks(x.Group, subs, 1)),
		load,
		p.workerVersion(x),
		sparkNode(sparkline(x.Intervals, x.HeartbeatTimeout)),
	)
	r.Key = st.Key
	r.Pick = pairValue(x.Group, x.InstanceID)
	r.Name = x.InstanceID
	if by := p.get(paramBy); by != "" {
		value, found := x.Labels[by]
		r.Section = pick(found, by+" "+value, "without "+by)
	}
	return r
}

// isLeaving reports whether a peer announced its shutdown and may still work.
func isLeaving(x *query.Peer) bool {
	return x.Shutdown != nil && (x.Status != model.StatusTerminated || x.EndUncertain || x.Overdue)
}

func peerStatus(x *query.Peer) views.Status {
	if x.Stuck && x.Status == model.StatusHealthy {
		return status(flagStuck, "Stuck")
	}
	return leavingStatus(x.Status, intentOf(x), x.EndUncertain, x.Overdue)
}

func intentOf(x *query.Peer) model.Intent {
	if x.Shutdown == nil {
		return ""
	}
	return x.Shutdown.Intent
}

// leavingStatus returns a worker's badge. A terminated worker that may still be working shows as draining or overdue.
func leavingStatus(st model.Status, intent model.Intent, due, overdue bool) views.Status {
	switch word := st.Word(intent); {
	case overdue:
		return status(toneWarning, "Overdue")
	case due:
		return status(toneChanging, "Draining")
	case word == string(model.Crashed):
		return status(toneAttention, capitalise(word))
	default:
		return status(string(st), capitalise(word))
	}
}

// intentNote returns the reason for a shutdown, unless it is the usual one, or the word "crashed" beside it says it.
func intentNote(intent model.Intent, handsBack, hasEnded bool) node {
	if handsBack {
		return nodeOf("hand-back")
	}
	if intent == model.IntentHealthFailure {
		return when(!hasEnded, "crashing")
	}
	return when(intent != model.IntentGraceful, enumWords(intent))
}

func flags(x *query.Peer) node {
	skew := *cmp.Or(x.ClockSkew, new(time.Duration))
	return all(
		span("flag", when(x.LastHeartbeat != nil && x.LastHeartbeat.IsLeader, "leader")),
		span("flag", when(x.Replacement != nil, "replacement")),
		span("flag", when(x.Waits, "waits for a hand-back")),
		span("flag late", when(x.Stuck && x.Status != model.StatusHealthy, "stuck")),
		span("flag late", when(x.Vanished, "vanished in its drain")),
		span("flag late", when(x.Flapping, "flapping")), span("flag late", when(x.IDConflict, "id conflict")),
		span("flag", when(skew.Abs() > skewShown, textf("clock {}", signedDuration(skew)))),
		span("flag late", when(len(x.Refusals) > 0, "message refused")),
		span("flag late", when(len(x.Typos) > 0, "mistyped key")), span("flag", when(x.Cordon != nil, "cordoned")),
		span("flag", when(len(x.Directives) > 0, "drain requested")))
}

// drainTime renders a countdown to a worker's drain deadline, or when its drain ended.
func (m renderTime) drainTime(x *query.Peer) node {
	switch n := x.Shutdown; {
	case n == nil:
		return nil
	case !isLeaving(x): // a worker that overran its deadline worked until its last heartbeat
		return dim(
			textf(
				"ended {}",
				m.clock(cmp.Or(n.FinishedAt, pick(x.LastSeen.After(n.Deadline), x.LastSeen, n.Deadline))),
			),
		)
	case x.EndUncertain && !x.Overdue:
		return textf("due now")
	}
	return m.countdown(x.Shutdown.Deadline, x.Overdue)
}

// inFlight returns the latest count of in-flight work that a draining worker has reported.
func inFlight(x *query.Peer) int64 {
	if hb := x.LastHeartbeat; hb != nil && hb.ReceivedAt.After(x.Shutdown.ReceivedAt) {
		return hb.InFlightCount
	}
	return x.Shutdown.InFlightCount
}

func inFlightText(x *query.Peer) node {
	if !isLeaving(x) {
		return nil
	}
	return textf("{} in flight", inFlight(x))
}

func loadFactor(x *query.Peer) float64 {
	return cmp.Or(x.LastHeartbeat, &query.HeartbeatView{}).LoadFactor
}

func hasLoad(x *query.Peer) bool {
	return x.LastHeartbeat != nil && (x.Capacity > 0 || loadFactor(x) != 0)
}

// loadText returns a worker's load factor. For a worker that has a capacity but reports no load, it returns
// "used/capacity".
func loadText(x *query.Peer) string {
	if x.Capacity > 0 && loadFactor(x) == 0 {
		return strconv.Itoa(len(x.Subscriptions)) + "/" + strconv.Itoa(x.Capacity)
	}
	return strconv.FormatFloat(loadFactor(x), 'f', pick(loadFactor(x) < 100, 2, 0), 64)
}

// workerVersion cuts a commit at its end if the column is too narrow, and any other version at its start.
func (p *screen) workerVersion(x *query.Peer) node {
	version := x.Labels[model.VersionLabel]
	return span(pick(longHash.MatchString(version), "ver tail hash", "ver tail"),
		p.linkTo(p.withLabel(x, model.VersionLabel), shortVersion(version)))
}

// labelTable renders a table that groups the workers by the values of a label.
func (p *screen) labelTable() node {
	by := p.get(paramBy)
	counts, others := p.Reader.LabelCounts(p.group(), by, labelValuesShown)
	_, total := p.counts(p.group())
	t := tableExcerpt(p, "labels", "", labelColumns(), listOf(counts, len(counts)),
		func(c *query.LabelCount) views.Row {
			value := pick(c.Without, dim(textf("without {}", by)),
				p.linkTo(p.with(paramLabel, by+"="+c.Value), name(cmp.Or(c.Value, `""`))))
			only := func(count node, filter ...string) node {
				return pick(c.Without, count, p.linkTo(p.with(paramLabel, by+"="+c.Value).set(filter...), count))
			}
			cells := []any{value, all(c.Total, bar(c.Total, total, false))}
			for _, st := range statuses() {
				cells = append(cells, only(colouredCount(string(st), c.Peers[st]), paramStatus, string(st)))
			}
			return row(elementID("l", c.Value, strconv.FormatBool(c.Without)),
				append(cells, only(colouredCount(toneWarning, c.Overdue), paramFlag, flagOverdue),
					colouredCount(toneAttention, c.Orphaned))...)
		})
	t.Title = textf("By {}", by)
	t.Count = ""
	return t.ifEmpty("There are no workers to compare.").
		note(plural(others, "1 worker has another value", "{} workers have other values"))
}

func labelColumns() []views.Column {
	return []views.Column{
		{Name: "Value"},
		{Name: "Workers", Width: views.WidthShare},
		{Name: "Healthy", Width: views.WidthCount},
		{Name: "Draining", Width: views.WidthCount},
		{Name: "Stale", Width: views.WidthCount},
		{Name: "Ended", Width: views.WidthCount},
		{Name: "Overdue", Width: views.WidthCount},
		{Name: "With orphans", Width: views.WidthCount},
	}
}

// lastHeartbeat renders the age of a worker's newest heartbeat, or nothing if it has sent none.
func (m renderTime) lastHeartbeat(x *query.Peer) node {
	if x.LastSeen.IsZero() && !x.SilentSince.IsZero() {
		return textf("at least {}", m.age(x.SilentSince))
	}
	return m.age(x.LastSeen)
}
