package web

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const missingShown, lagsShown = 25, 10

// workloads compares what should run with what does. It is empty while no group declares or reports anything.
func (s *site) workloads(p *screen) (templ.Component, error) {
	v, now := p.v, p.sum.Now
	part := views.Workloads{Part: s.partURL(v, "workloads"), ShowGroup: v.group == "" && len(p.sum.Groups) > 1}
	for _, g := range p.sum.Groups {
		if c := g.Subscriptions; c.Declared > 0 && (v.group == "" || v.group == g.Group) {
			part.Groups = append(part.Groups, views.WorkloadRow{
				ID: elementID("w", g.Group), Group: g.Group, Declared: grouped(c.Declared), Served: grouped(c.Served),
				Missing: unlessZero(c.Missing), Paused: unlessZero(c.Paused), Alarmed: c.Unserved > 0,
				Href: s.url(view{route: v.route, group: g.Group, localTime: v.localTime}),
			})
		}
	}
	total := 0
	for _, condition := range []state.Condition{state.Unserved, state.Missing, state.Paused} {
		list, err := s.Service.Placements(v.group, model.Page{Limit: missingShown}, condition)
		if err != nil {
			return nil, err
		}
		for i := range list.Items[:min(len(list.Items), missingShown-len(part.Missing))] {
			part.Missing = append(part.Missing, s.missingRow(v, now, &list.Items[i]))
		}
		total += list.Total
	}
	part.MissingShown = shown(len(part.Missing), total)
	for _, lag := range s.Service.Lags(v.group, lagsShown) {
		if lag.BehindSeconds > 0 {
			part.Behind = append(part.Behind, s.lagRow(v, now, &lag))
		}
	}
	return views.WorkloadsPart(part), nil
}

func obstacleText(x *coordinator.Placement) string {
	switch x.Obstacle {
	case "no_worker":
		return "No healthy worker serves or offers it."
	case "no_room":
		return "Every worker that offers it is full, stuck or refuses it."
	case "gathering":
		return "The first workers have joined. Placement waits a few seconds for more."
	case "starting":
		return "It is starting."
	case "stopping":
		return "Its owner has yet to stop it."
	case "failed":
		return "It failed on " + x.FailedOn + ": " + x.Failure
	case "resting":
		return "Its owners crashed again and again." + pick(x.NotBefore.IsZero(), " It rests until it is resumed.", "")
	case "awaiting_return":
		return "It waits for " + x.Last + " to come back."
	case "claimed":
		return "A worker has claimed it, and has not started."
	}
	return ""
}

func (s *site) missingRow(v view, now time.Time, x *coordinator.Placement) views.MissingRow {
	row := views.MissingRow{
		ID: elementID("m", x.Group, x.Subscription), Name: x.Subscription, Group: x.Group, Why: obstacleText(x),
		Status: views.Status{Key: "draining", Label: "Missing"}, Since: ageOf(now, x.DownSince),
		Until: optional(clockOf(now, x.NotBefore), x.NotBefore),
	}
	if x.Unserved {
		row.Status = views.Status{Key: "orphan", Label: "Unserved"}
	}
	if pause := x.Pause; pause != nil {
		row.Status, row.Why, row.Since = pausedStatus(), pause.Reason, ageOf(now, pause.Since)
		row.Until = optional(clockOf(now, pause.Until), pause.Until)
	}
	if x.Owned() {
		row.Workers = s.owners(v, x.Group, []string{x.Owner.ID}, 1)
	} else {
		row.Workers = s.owners(v, x.Group, x.ServedBy, len(x.ServedBy))
	}
	return row
}

func pausedStatus() views.Status { return views.Status{Key: "terminated", Label: "Paused"} }

func (s *site) lagRow(v view, now time.Time, lag *coordinator.Lag) views.LagRow {
	row := views.LagRow{
		ID: elementID("g", lag.Group, lag.InstanceID, lag.Subscription), Name: lag.Subscription, Group: lag.Group,
		Worker: s.owners(v, lag.Group, []string{lag.InstanceID}, 1), Behind: behindText(lag.BehindSeconds),
		Curve: curve(lag.Curve),
	}
	if lag.HasPosition {
		row.Position = strconv.FormatInt(lag.Position, 10)
	}
	if lag.Stalled {
		row.StalledSince = new(ageOf(now, lag.MovedAt))
	}
	return row
}

func behindText(seconds float64) string {
	return length(time.Duration(min(seconds, 9e9) * float64(time.Second)))
}

// curve draws values from 0 to their largest, the newest at the right.
func curve(values []float32) *views.Spark {
	if len(values) < 2 {
		return nil
	}
	top, path := max(slices.Max(values), 0.001), make([]string, len(values))
	for i, value := range values {
		x, y := sparkWidth*i/(len(values)-1), sparkHeight-1-int(value/top*(sparkHeight-2))
		path[i] = strconv.Itoa(x) + " " + strconv.Itoa(y)
	}
	return &views.Spark{
		Path: "M" + strings.Join(path, "L"), Width: strconv.Itoa(sparkWidth),
		Label: "from " + behindText(float64(values[0])) + " to " + behindText(float64(values[len(values)-1])),
	}
}

// workloadBanners say on every page that declared work stands still.
func (s *site) workloadBanners(g *coordinator.GroupSummary) (list []views.Banner) {
	if n := g.Subscriptions.Unserved; n > 0 {
		first, _ := s.Service.Placements(g.Group, model.Page{Limit: conflictsNamed}, state.Unserved) // it cannot fail
		var names []string
		for i := range first.Items {
			names = append(names, first.Items[i].Subscription)
		}
		list = append(list, views.Banner{
			ID: elementID("b", "unserved", g.Group), Tone: views.ToneAlert,
			Title: counted(n, "subscription is", "subscriptions are") + " not served in " + g.Group,
			Text:  strings.Join(names, ", ") + pick(n > len(names), ", …", ""),
		})
	}
	if g.Stalled > 0 {
		list = append(list, views.Banner{
			ID: elementID("b", "stalled", g.Group), Tone: views.ToneWarn,
			Title: counted(g.Stalled, "subscription is", "subscriptions are") + " stalled in " + g.Group,
			Text:  "Behind, at a position that does not move. See Subscriptions.",
		})
	}
	return list
}

// successors says who would take over what from a worker that the service gives work to.
func (s *site) successors(v view, p *coordinator.Peer) (list []views.Successor) {
	at := map[string]int{}
	for _, m := range s.Service.Successors(model.PeerKey{Group: p.Group, InstanceID: p.InstanceID}) {
		if _, known := at[m.To]; !known {
			at[m.To], list = len(list), append(list, views.Successor{})
			if m.To != "" {
				list[at[m.To]].Worker = s.owners(v, p.Group, []string{m.To}, 1)
			}
		}
		list[at[m.To]].Subs = append(list[at[m.To]].Subs, m.Subscription)
	}
	return list
}
