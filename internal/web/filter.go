package web

import (
	"cmp"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// The flags by which peers are filtered.
const flagOverdue, flagStuck, flagFlapping = "overdue", "stuck", "flapping"

// The values of paramWork select the orphans that no worker runs, or those that are still being handed over.
const workStill, workMoving = "still", "moving"

// stateDismissed selects the dismissed orphans whose subscriptions no worker runs.
const stateDismissed = "dismissed"

// selectField returns a select element from pairs of a value and a label. The first pair is the default.
func selectField(name, label string, options ...string) views.Field {
	f := views.Field{Name: name, Label: label}
	for pair := range slices.Chunk(options, 2) {
		f.Choices = append(f.Choices, views.Choice{Value: pair[0], Label: cmp.Or(pair[1], capitalise(pair[0]))})
	}
	return f
}

// control returns the form control for a query parameter: a select, or a text field for from and to. For any other
// parameter it returns the zero Field.
func (v view) control(name string) views.Field {
	f := func(label string, options ...string) views.Field { return selectField(name, label, options...) }
	switch name {
	case paramStatus:
		return f("Status", "", "All statuses", "healthy", "", "draining", "", "stale", "",
			"terminated", "Stopped or crashed")
	case paramFlag:
		return f("Flag", "", "With any flag or none", flagOverdue, "", flagStuck, "", flagFlapping, "")
	case paramSort:
		return f("Order", "", "Most urgent first", "name", "By name", "heartbeat", "Longest silence first",
			"load", "Highest load first", "version", "By version")
	case paramBy:
		return f("Grouping", "", "Not grouped", "version", "Grouped by version", "zone", "Grouped by zone")
	case paramClaim:
		return f("Claim", "", "Claimed or not", "no", "Unclaimed", "yes", "Claimed")
	case paramCause:
		return f("Cause", "", "Any cause", "draining", "", "terminated", "Stopped or crashed",
			"stale", "", "dropped", "")
	case paramWork:
		return f("Work", "", "Any status", workStill, capitalise(model.WordWithoutWorker),
			workMoving, capitalise(model.WordHandingOver))
	case paramFrom:
		return views.Field{Name: name, Label: "From", Max: "40", Placeholder: "From: 2h, or 03:00 UTC"}
	case paramTo:
		return views.Field{Name: name, Label: "To", Max: "40", Placeholder: "To: now"}
	case paramType:
		return f("Type", typeOptions()...)
	case paramState:
		if v.route == "/orphans" {
			return f("State", "", "Unresolved", "open", "", "held", "", "resolved", "",
				stateDismissed, "Dismissed, and not running", "all", "All states")
		}
		return f("State", "", "All", "pending", "", "delivered", "", "dead", "")
	}
	return views.Field{}
}

// typeOptions returns the choices of the filter by event type: each family, followed by its types.
func typeOptions() []string {
	list := []string{"", "All events"}
	family := ""
	for _, t := range model.EventTypes() {
		if name, _, _ := strings.Cut(string(t), "."); name != family {
			family = name
			list = append(list, name+".*", name+".*")
		}
		list = append(list, string(t), string(t))
	}
	return list
}

// allowed returns the valid values of a query parameter, or nil if it takes any.
func (v view) allowed(name string) []string {
	if choices := v.control(name).Choices; choices != nil && name != paramBy {
		return each(choices[1:], func(c views.Choice) string { return c.Value })
	}
	return nil
}

// withSelected selects a value, and adds it as an option if it is missing.
func withSelected(f views.Field, value string) views.Field {
	f.Value = value
	if f.Choices != nil && !slices.ContainsFunc(f.Choices, func(c views.Choice) bool { return c.Value == value }) {
		f.Choices = append(f.Choices, views.Choice{Value: value, Label: value})
	}
	return f
}

const searchPeers = "Search workers, subscriptions or labels"

// filter renders the search form above a list. A filter by label, worker or subscription appears as a removable chip.
func (p *screen) filter(placeholder string, controls ...string) node {
	f := views.Filter{Action: p.BasePath + p.route, Q: p.get(paramQ), Placeholder: placeholder}
	keep := p.with(paramQ, "")
	for _, param := range controls {
		field := pick(param == paramGroup, p.groupField(paramGroup, "All groups"), p.control(param))
		f.Fields = append(f.Fields, withSelected(field, p.get(param)))
		keep = keep.set(param, "")
	}
	f.Keep = keep.hidden()
	f.Clear = pick(p.filtered(), p.url(p.unfiltered()), "")
	chips := [][2]string{{paramSubscription, "Subscription"}, {paramInstance, "Worker"}, {paramLabel, "Label"}}
	for _, chip := range chips {
		if param, label := chip[0], chip[1]; p.has(param) {
			f.Chip, f.Without = all(label, name(p.get(param))), p.url(p.with(param, ""))
		}
	}
	return views.FilterForm(f)
}

func (p *screen) unfiltered() view {
	return pick(p.isInGroup(), p.inSameGroup(p.route), p.at(p.route))
}

func (p *screen) filtered() bool {
	return p.set(paramGroup, pick(p.isInGroup(), "", p.group())).has(filterParams()...)
}

// peerQuery returns the query for the list of workers. It hides those that have ended, unless the URL has a filter.
func (v view) peerQuery() query.PeerQuery {
	flag := v.get(paramFlag)
	q := query.PeerQuery{
		Page: v.page(peersPerPage), Group: v.group(), Q: v.get(paramQ), Dashboard: true,
		Overdue: flag == flagOverdue, Stuck: flag == flagStuck, Flapping: flag == flagFlapping,
		HideEnded: !v.has(paramQ, paramStatus, paramLabel, paramFlag, paramBy),
		Order: map[string]query.PeerOrder{
			"": query.OrderUrgency, "heartbeat": query.OrderLastSeen, "load": query.OrderLoad,
		}[v.get(paramSort)],
	}
	if v.has(paramStatus) {
		q.Status = []model.Status{model.Status(v.get(paramStatus))}
	}
	if name, value, found := strings.Cut(v.get(paramLabel), "="); found {
		q.Labels = map[string]string{name: value}
	}
	if v.has(paramBy) || v.get(paramSort) == "version" {
		q.Order = query.OrderLabel
		q.OrderLabel = cmp.Or(v.get(paramBy), "version")
	}
	return q
}

func (v view) orphanQuery() query.OrphanQuery {
	q := query.OrphanQuery{
		Page: v.page(orphansListed), Group: v.group(), Q: v.get(paramQ), InstanceID: v.get(paramInstance),
		Cause: model.Status(v.get(paramCause)), MostUrgent: true,
		Claimable: v.get(paramClaim) == "no", Claimed: v.get(paramClaim) == "yes",
		Stopped: v.get(paramWork) == workStill, Running: v.get(paramWork) == workMoving,
	}
	switch wanted := v.get(paramState); wanted {
	case "":
		q.State = unresolved()
	case "all":
	case stateDismissed:
		q.Unattended = true
	default:
		q.State = []model.OrphanState{model.OrphanState(wanted)}
	}
	return q
}

func (v view) page(limit int) model.Page {
	return model.Page{Limit: limit, Cursor: v.cursorOf(paramCursor)}
}
