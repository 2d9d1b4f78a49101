package web

import (
	"net/http"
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
func (s *site) peerList(r *http.Request, v view) (templ.Component, error) {
	const title = "Peers · " + productTitle
	sum := s.Service.Glance(v.group)
	switch part := partName(r); part {
	case "":
		p, err := s.peerListModel(r, v, sum, title)
		return views.PeersPage(p), err
	case "body":
		p, err := s.peerListModel(r, v, sum, title)
		return views.PeersBody(p), err
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.glance(v, sum, title)), nil
	case "labels":
		return views.LabelsPart(s.labelTable(v)), nil
	case "peers":
		t, err := s.peers(v, sum)
		return views.PeersPart(t), err
	default:
		return nil, unknownPart(part)
	}
}

func (s *site) peerListModel(r *http.Request, v view, sum coordinator.Summary, title string) (views.Peers, error) {
	p := views.Peers{Page: s.page(r, v, sum, title), Glance: s.glance(v, sum, title), Filter: s.peerFilter(v)}
	if sum.TotalPeers == 0 && !v.narrowed() {
		p.Empty = &views.Empty{Part: s.partURL(v, "body"), Curl: s.curl(r)}
		return p, nil
	}
	if v.by != "" {
		t := s.labelTable(v)
		p.Labels = &t
	}
	var err error
	p.Table, err = s.peers(v, sum)
	return p, err
}

func (s *site) peerFilter(v view) views.Filter {
	f := s.filter(v)
	f.Selects = append(f.Selects, selectOf(paramFlag, "Flag", v.flag, flagOptions()),
		selectOf(paramBy, "Grouping", v.by, byOptions()))
	if v.by == "" {
		f.Selects = append(f.Selects, selectOf(paramSort, "Order", v.sort, sortOptions()))
	}
	if v.label != "" {
		without := v
		without.label, without.cursor = "", ""
		f.Chips = append(f.Chips, views.Chip{Name: "Label", Value: v.label, Without: s.url(without)})
	}
	return f
}

// labelTable compares the peers by the values of a label, whatever else the view is narrowed to.
func (s *site) labelTable(v view) views.LabelTable {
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
	return t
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
