package web

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const (
	subscriptionsNamed = 2
	// skewShown is the clock skew that the service begins to correct for.
	skewShown = 2 * time.Second
	loadUnits = 40.0
	loadHigh  = 0.8
)

func (s *site) peers(p *screen) (templ.Component, error) {
	v, q := p.v, p.v.peerQuery()
	q.HideEnded = v.route == "/" && cmp.Or(v.q, v.status, v.label, v.flag) == ""
	list, err := s.Service.Peers(q)
	t := table(s, p, "peers", list, s.peerRow)
	ended := pick(q.HideEnded, max(scopeOf(p.sum, v.group).total-list.Total, 0), 0)
	if t.Bulk = s.peerBulk(v, list.Total+ended); ended > 0 {
		v.status, v.cursor = string(model.StatusTerminated), ""
		t.Toggle, t.ToggleLabel = s.url(v), counted(ended, "ended peer", "ended peers")
	}
	return views.PeersPart(t), err
}

func shown(here, total int) string {
	if here == total {
		return grouped(total)
	}
	return grouped(here) + " of " + grouped(total)
}

func (s *site) peerRow(v view, now time.Time, p *coordinator.Peer) views.PeerRow {
	row := views.PeerRow{
		ID: elementID("p", p.Group, p.InstanceID), Name: p.InstanceID, Group: p.Group,
		Href: s.peerURL(v, p.Group, p.InstanceID), Status: peerStatus(p), Flags: flags(p),
		LastSeen: optional(ageOf(now, p.LastSeen), p.LastSeen), Drain: drain(now, p),
		Version: p.Labels["version"], Spark: sparkline(p.Intervals, p.HeartbeatTimeout),
	}
	if v.by != "" {
		row.Section = labelText(v.by, p.Labels)
	}
	if s.picks(v) {
		row.Pick = peerValue(p.Group, p.InstanceID)
	}
	row.Subs = p.Subscriptions[:min(subscriptionsNamed, len(p.Subscriptions))]
	if more := len(p.Subscriptions) - len(row.Subs); more > 0 {
		row.SubsMore = "+" + strconv.Itoa(more)
	}
	if p.OpenOrphans > 0 {
		row.Orphans = counted(p.OpenOrphans, "orphan", "orphans")
	}
	if p.LastHeartbeat != nil && p.Status != model.StatusTerminated {
		row.Load = load(p.LastHeartbeat.LoadFactor)
	}
	return row
}

func peerStatus(p *coordinator.Peer) views.Status {
	if p.Stuck && p.Status == model.StatusHealthy {
		return views.Status{Key: flagStuck, Label: "Stuck"}
	}
	return leavingStatus(p.Status, p.Due, p.Overdue)
}

// leavingStatus does not call a peer terminated that may still work.
func leavingStatus(st model.Status, due, overdue bool) views.Status {
	switch {
	case overdue:
		return views.Status{Key: flagOverdue, Label: "Overdue"}
	case due:
		return views.Status{Key: string(model.StatusDraining), Label: "Due"}
	}
	return status(st)
}

func status(st model.Status) views.Status {
	return views.Status{Key: string(st), Label: statusLabel(st)}
}

func flags(p *coordinator.Peer) []views.Flag {
	var list []views.Flag
	note := func(is bool, text string, warn bool) {
		if is {
			list = append(list, views.Flag{Text: text, Warn: warn})
		}
	}
	note(p.LastHeartbeat != nil && p.LastHeartbeat.IsLeader, "leader", false)
	note(p.Stuck && p.Status != model.StatusHealthy, "stuck", true)
	note(p.Flapping, "flapping", true)
	note(p.IDConflict, "id conflict", true)
	if p.ClockSkew != nil && p.ClockSkew.Abs() > skewShown {
		note(true, "clock "+signed(*p.ClockSkew), false)
	}
	note(len(p.Directives) > 0, "drain requested", false)
	return list
}

func countdown(now, end time.Time, overdue bool) *views.Drain {
	if overdue {
		return &views.Drain{Deadline: instant(end, "since "+clockOf(now, end).Text), Overdue: true}
	}
	return &views.Drain{Deadline: deadline(now, end)}
}

func drain(now time.Time, p *coordinator.Peer) *views.Drain {
	n := p.Shutdown
	switch {
	case n == nil:
		return nil
	case p.Status == model.StatusTerminated && !p.Overdue && !p.Due:
		ended := n.FinishedAt
		if ended.IsZero() { // a late worker worked until its last heartbeat
			ended = slices.MaxFunc([]time.Time{n.Deadline, p.LastSeen}, time.Time.Compare)
		}
		return &views.Drain{Deadline: clockOf(now, ended), Over: true, Intent: spaced(n.Intent)}
	}
	d := countdown(now, n.Deadline, p.Overdue)
	d.Due, d.Intent, d.InFlight = p.Due, spaced(n.Intent), strconv.FormatInt(inFlight(p), 10)+" in flight"
	return d
}

// inFlight is the newest word on work in flight.
func inFlight(p *coordinator.Peer) int64 {
	if hb := p.LastHeartbeat; hb != nil && hb.ReceivedAt.After(p.Shutdown.ReceivedAt) {
		return hb.InFlightCount
	}
	return p.Shutdown.InFlightCount
}

func load(factor float64) *views.Load {
	return &views.Load{
		Text:  strconv.FormatFloat(factor, 'f', pick(factor < 100, 2, 0), 64),
		Width: strconv.Itoa(int(math.Round(min(factor, 1) * loadUnits))),
		High:  factor >= loadHigh,
	}
}
