package web

import (
	"strconv"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

const (
	// labelValuesShown bounds the comparison by label; more than these is no comparison.
	labelValuesShown = 20
	shareUnits       = 60
)

// peerList is the page at /peers.
func (s *site) peerList(p *screen) (templ.Component, error) {
	selects := []views.Select{
		selectOf(paramStatus, "Status", p.v.status, statusOptions()),
		selectOf(paramFlag, "Flag", p.v.flag, flagOptions()),
		selectOf(paramBy, "Grouping", p.v.by, byOptions()),
	}
	labels := p.part("labels", s.labelTable)
	if p.v.by == "" {
		labels, selects = templ.NopComponent, append(selects, selectOf(paramSort, "Order", p.v.sort, sortOptions()))
	}
	filter := s.filter(p.v, searchPeers, selects...)
	return s.fleet(p, views.Body("stack", filter, labels, p.part("peers", s.peers))), nil
}

// labelTable compares the peers by the values of a label, whatever else the view is narrowed to.
func (s *site) labelTable(p *screen) (templ.Component, error) {
	v := p.v
	counts, others := s.Service.LabelCounts(v.group, v.by, labelValuesShown)
	t := views.LabelTable{Part: s.partURL(v, "labels"), Name: v.by}
	if others > 0 {
		t.Others = counted(others, "peer has", "peers have") + " other values"
	}
	most := others
	for i := range counts {
		most += counts[i].Total
	}
	for i := range counts {
		t.Rows = append(t.Rows, s.labelRow(v, &counts[i], most))
	}
	return views.LabelsPart(t), nil
}

func (s *site) labelRow(v view, c *coordinator.LabelCount, all int) views.LabelRow {
	row := views.LabelRow{
		ID: elementID("l", v.by, c.Value, strconv.FormatBool(c.Without)), Value: c.Value, Total: grouped(c.Total),
		Width:   strconv.Itoa(max(1, c.Total*shareUnits/max(1, all))),
		Overdue: unlessZero(c.Overdue), Orphaned: unlessZero(c.Orphaned),
	}
	if c.Without {
		row.Value = "without " + v.by
	} else {
		only := v
		only.label, only.cursor = v.by+"="+c.Value, ""
		row.Href = s.url(only)
		row.Current = v.label == only.label
	}
	for _, st := range statuses() {
		row.Counts = append(row.Counts, views.StatusCount{Status: status(st), Count: unlessZero(c.Peers[st])})
	}
	return row
}

func unlessZero(n int) string {
	if n == 0 {
		return ""
	}
	return grouped(n)
}

// labelText is the heading of the peers that share a label's value.
func labelText(name string, labels map[string]string) string {
	value, found := labels[name]
	if !found {
		return "without " + name
	}
	return name + " " + value
}
