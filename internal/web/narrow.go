package web

import (
	"cmp"
	"slices"
	"strings"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// The flags by which peers can be kept.
const (
	flagOverdue  = "overdue"
	flagStuck    = "stuck"
	flagFlapping = "flapping"
)

// option is one value that a parameter may have, with its words; the default has no value.
type option struct{ value, label string }

func sortOptions() []option {
	return []option{
		{"", "Most urgent first"},
		{"name", "By name"},
		{"heartbeat", "Longest silence first"},
		{"load", "Highest load first"},
		{"version", "By version"},
	}
}

func byOptions() []option {
	return []option{{"", "Not grouped"}, {"version", "Grouped by version"}, {"zone", "Grouped by zone"}}
}

func orphanStateOptions() []option {
	return []option{
		{"", "Unresolved"}, {"open", "Open"}, {"held", "Held"}, {"resolved", "Resolved"}, {"all", "All states"},
	}
}

func deliveryStateOptions() []option {
	return []option{{"", "All"}, {"pending", "Pending"}, {"delivered", "Delivered"}, {"dead", "Dead"}}
}

func claimOptions() []option {
	return []option{{"", "Claimed or not"}, {"no", "Unclaimed"}, {"yes", "Claimed"}}
}

func causeOptions() []option {
	return []option{
		{"", "Any cause"},
		{"draining", "Draining"},
		{"terminated", "Terminated"},
		{"stale", "Stale"},
		{"dropped", "Dropped"},
	}
}

func flagOptions() []option {
	return []option{
		{"", "With any flag or none"}, {flagOverdue, "Overdue"}, {flagStuck, "Stuck"}, {flagFlapping, "Flapping"},
	}
}

// typeOptions are the families of events, and every type below its own.
func typeOptions() []option {
	list := []option{{"", "All events"}}
	family := ""
	for _, t := range model.EventTypes() {
		name, _, _ := strings.Cut(string(t), ".")
		if name != family {
			family = name
			list = append(list, option{family + ".*", capital(family) + ": all"})
		}
		list = append(list, option{string(t), string(t)})
	}
	return list
}

// wrongNarrowing names the parameters that have a value which their page does not know.
func (v *view) wrongNarrowing() []model.FieldError {
	states := deliveryStateOptions()
	if v.route == "/orphans" {
		states = orphanStateOptions()
	}
	var wrong []model.FieldError
	for _, p := range []struct {
		name, value string
		options     []option
	}{
		{paramState, v.state, states},
		{paramSort, v.sort, sortOptions()},
		{paramClaim, v.claim, claimOptions()},
		{paramCause, v.cause, causeOptions()},
		{paramType, v.types, typeOptions()},
		{paramFlag, v.flag, flagOptions()},
	} {
		if !slices.ContainsFunc(p.options, func(o option) bool { return o.value == p.value }) {
			wrong = append(wrong, model.FieldError{
				Pointer: "/" + p.name, Detail: "must be " + alternatives(p.options),
			})
		}
	}
	if v.label != "" && !strings.Contains(v.label, "=") {
		wrong = append(wrong, model.FieldError{Pointer: "/" + paramLabel, Detail: "must be name=value"})
	}
	return wrong
}

// alternatives are the values in words: "a, b or c".
func alternatives(options []option) string {
	var values []string
	for _, o := range options[1:] {
		values = append(values, o.value)
	}
	return strings.Join(values[:len(values)-1], ", ") + " or " + values[len(values)-1]
}

// selectOf is a control of a filter form. A value that is none of the options stays in the form as it is.
func selectOf(name, label, value string, options []option) views.Select {
	sel := views.Select{Name: name, Label: label}
	known := false
	for _, o := range options {
		sel.Choices = append(sel.Choices, views.Choice{Value: o.value, Label: o.label, Selected: o.value == value})
		known = known || o.value == value
	}
	if !known {
		sel.Choices = append(sel.Choices, views.Choice{Value: value, Label: value, Selected: true})
	}
	return sel
}

func statusOptions() []option {
	list := []option{{"", "All statuses"}}
	for _, st := range statuses() {
		list = append(list, option{string(st), statusLabel(st)})
	}
	return list
}

// peerQuery is the query of a page of peers.
func (v view) peerQuery() coordinator.PeerQuery {
	q := coordinator.PeerQuery{
		Page: model.Page{Limit: peersPerPage, Cursor: v.cursor}, Group: v.group, Q: v.q,
		Order:     coordinator.OrderUrgency,
		Dashboard: true, Overdue: v.flag == flagOverdue,
	}
	q.Stuck, q.Flapping = v.flag == flagStuck, v.flag == flagFlapping
	if v.status != "" {
		q.Status = []model.Status{model.Status(v.status)}
	}
	if name, value, found := strings.Cut(v.label, "="); found {
		q.Labels = map[string]string{name: value}
	}
	switch {
	case v.by != "":
		q.Order, q.OrderLabel = coordinator.OrderLabel, v.by
	case v.sort == "name":
		q.Order = ""
	case v.sort == "heartbeat":
		q.Order = coordinator.OrderLastSeen
	case v.sort == "load":
		q.Order = coordinator.OrderLoad
	case v.sort == "version":
		q.Order, q.OrderLabel = coordinator.OrderLabel, "version"
	}
	return q
}

// orphanQuery is the query of a page of orphans.
func (v view) orphanQuery() coordinator.OrphanQuery {
	q := coordinator.OrphanQuery{
		Page: model.Page{Limit: orphansListed, Cursor: v.cursor}, Group: v.group, Q: v.q, InstanceID: v.instance,
		Cause: model.Status(v.cause), Claimable: v.claim == "no", Claimed: v.claim == "yes", MostUrgent: true,
	}
	switch v.state {
	case "":
		q.State = unresolved()
	case "all":
	default:
		q.State = []model.OrphanState{model.OrphanState(v.state)}
	}
	return q
}

// narrowed reports whether the view leaves anything out that its page shows by default.
func (v *view) narrowed() bool {
	return cmp.Or(v.q, v.group, v.status, v.state, v.label, v.types, v.instance, v.claim, v.cause, v.flag) != ""
}

// listAt is another list of the same group, optionally about one peer.
func (v view) listAt(route, instance string) view {
	return view{route: route, group: v.group, instance: instance, localTime: v.localTime}
}

const searchPeers = "Search peers, or name a subscription"

// filter is the form above a list. A label or a peer in the address is shown as a chip.
func (s *site) filter(v view, placeholder string, selects ...views.Select) templ.Component {
	f := views.Filter{Action: s.BasePath + v.route, Q: v.q, Placeholder: placeholder, Selects: selects}
	rest := v.listAt(v.route, v.instance)
	rest.allOrphans, rest.showAll, rest.label = v.allOrphans, v.showAll, v.label
	f.Keep, f.Clear = hidden(rest.values()), pick(v.narrowed(), s.plainURL(v), "")
	name, value := "Peer", &v.instance
	if v.route == "/peers" {
		name, value = "Label", &v.label
	}
	if was := *value; was != "" && slices.Contains([]string{"/peers", "/events", "/orphans"}, v.route) {
		*value, v.cursor = "", ""
		f.Chips = []views.Chip{{Name: name, Value: was, Without: s.url(v)}}
	}
	return views.FilterForm(f)
}
