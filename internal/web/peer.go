package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// peer is the page of one peer; the group of the address is the default one unless it says otherwise.
func (s *site) peer(p *screen) (templ.Component, error) {
	peer, err := s.Service.Peer(model.PeerKey{Group: cmp.Or(p.v.group, model.DefaultGroup), InstanceID: p.id})
	if err != nil {
		return nil, missing(err, "No such peer",
			"It was never heard, or was forgotten: a peer that stays away is forgotten after a while.")
	}
	detail := views.Box("lead", p.fixed("peer", views.PeerPart(s.peerDetail(p.v, p.sum, &peer))))
	p.title, p.back = peer.InstanceID, views.Link{Label: "All peers", Href: s.pageURL(p.v, "/peers")}
	p.v.group, p.sum = peer.Group, s.Service.Glance(peer.Group)
	return views.Box("cols", detail, p.part("orphans", s.orphans), s.events(p, eventsOf{instance: p.id})), nil
}

func (s *site) peerDetail(v view, sum coordinator.Summary, p *coordinator.Peer) views.PeerDetail {
	d := views.PeerDetail{
		Part: s.partURL(v, "peer"), Row: s.peerRow(v, sum.Now, p), Subs: p.Subscriptions,
		Spark: sparkline(p.Intervals, p.HeartbeatTimeout), Facts: facts(sum.Now, p),
	}
	if d.Spark != nil {
		d.Intervals = d.Spark.Label + ", timeout " + length(p.HeartbeatTimeout) + "; newest at the right."
	}
	d.Labels, d.Actions, d.Successors = sortedFacts(p.Labels), s.peerActions(v, p), s.successors(v, p)
	if p.Shutdown != nil {
		d.Metadata = indented(p.Shutdown.Metadata)
	}
	return d
}

func sortedFacts(values map[string]string) (list []views.Fact) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		list = append(list, views.Fact{Name: name, Text: values[name]})
	}
	return list
}

func facts(now time.Time, p *coordinator.Peer) []views.Fact {
	list := []views.Fact{{Name: "Last heartbeat", Text: "never"}}
	if !p.LastSeen.IsZero() {
		list[0] = ageFact("Last heartbeat", now, p.LastSeen)
	}
	list = append(list, clockFact("First seen", now, p.FirstSeen))
	if p.Incarnation != "" {
		list = append(list, views.Fact{Name: "Incarnation", Text: p.Incarnation})
	}
	if hb := p.LastHeartbeat; hb != nil {
		list = append(list,
			views.Fact{Name: "In flight", Text: strconv.FormatInt(hb.InFlightCount, 10)},
			views.Fact{Name: "Load", Text: load(hb.LoadFactor).Text})
		if hb.Progress != nil {
			list = append(list, views.Fact{Name: "Progress", Text: strconv.FormatInt(*hb.Progress, 10)})
		}
		if !p.ProgressAt.IsZero() {
			list = append(list, ageFact("Last progress", now, p.ProgressAt))
		}
	}
	if p.Flapping {
		list = append(list, clockFact("Flapping until", now, p.FlappingUntil))
	}
	if p.ClockSkew != nil {
		list = append(list, views.Fact{Name: "Clock skew", Text: signed(*p.ClockSkew)})
	}
	if sd := p.Shutdown; sd != nil {
		list = append(list,
			clockFact("Shutdown announced", now, sd.ReceivedAt),
			views.Fact{Name: "Intent", Text: spaced(sd.Intent)},
			clockFact("Deadline", now, sd.Deadline))
	}
	return list
}

// indented is a JSON object for reading, "" when it is empty.
func indented(raw []byte) string {
	trimmed := bytes.TrimSpace(raw)
	if len(trimmed) == 0 || bytes.Equal(trimmed, []byte("{}")) {
		return ""
	}
	var b bytes.Buffer
	if err := json.Indent(&b, trimmed, "", "  "); err != nil {
		return string(raw)
	}
	return b.String()
}
