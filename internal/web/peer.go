package web

import (
	"bytes"
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/a-h/templ"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// peer is the page of one peer; the group of the address is the default one unless it says otherwise.
func (s *site) peer(r *http.Request, v view, id string) (templ.Component, error) {
	key := model.PeerKey{Group: v.group, InstanceID: id}
	if key.Group == "" {
		key.Group = model.DefaultGroup
	}
	p, err := s.Service.Peer(key)
	if err != nil {
		return nil, missing(err, "No such peer",
			"It was never heard, or was forgotten: a peer that stays away is forgotten after a while.")
	}
	return s.peerComponent(r, v, &p)
}

func (s *site) peerComponent(r *http.Request, v view, p *coordinator.Peer) (templ.Component, error) {
	sum := s.Service.Glance(p.Group)
	title := p.InstanceID + " · " + productTitle
	// The lists below are narrowed to the peer's group, named or not.
	in := v
	in.group = p.Group
	switch part := partName(r); part {
	case "":
		return s.peerPage(r, v, in, sum, p, title)
	case "header":
		return views.HeaderPart(s.page(r, v, sum, title)), nil
	case "glance":
		return views.GlancePart(s.alerts(in, sum, title)), nil
	case "peer":
		return views.PeerPart(s.peerDetail(v, sum, p)), nil
	case "orphans":
		l, err := s.orphans(in, sum, p.InstanceID)
		return views.OrphansPart(l), err
	case "events":
		l, err := s.events(in, sum, eventsOf{instance: p.InstanceID})
		return views.EventsPart(l), err
	default:
		return nil, unknownPart(part)
	}
}

func (s *site) peerPage(
	r *http.Request, v, in view, sum coordinator.Summary, p *coordinator.Peer, title string,
) (templ.Component, error) {
	orphans, err := s.orphans(in, sum, p.InstanceID)
	if err != nil {
		return nil, err
	}
	events, err := s.events(in, sum, eventsOf{instance: p.InstanceID})
	if err != nil {
		return nil, err
	}
	return views.DetailPage(views.Detail{
		Page: s.page(r, v, sum, title), Back: s.pageURL(v, "/peers"), Glance: s.alerts(in, sum, title),
		Peer: s.peerDetail(v, sum, p), Orphans: orphans, Events: events,
	}), nil
}

// alerts is the banners without the counts.
func (s *site) alerts(v view, sum coordinator.Summary, title string) views.Glance {
	g := s.glance(v, sum, title)
	g.Tiles, g.Summary = nil, ""
	return g
}

func (s *site) peerDetail(v view, sum coordinator.Summary, p *coordinator.Peer) views.PeerDetail {
	d := views.PeerDetail{
		Part: s.partURL(v, "peer"), Row: s.peerRow(v, sum, p), Subs: p.Subscriptions,
		Spark: sparkline(p.Intervals, p.HeartbeatTimeout), Facts: facts(sum.Now, p),
	}
	if d.Spark != nil {
		d.Intervals = d.Spark.Label + ", timeout " + length(p.HeartbeatTimeout) + "; newest at the right."
	}
	for name, value := range p.Labels {
		d.Labels = append(d.Labels, views.Fact{Name: name, Text: value})
	}
	sortFacts(d.Labels)
	d.Actions = s.peerActions(v, p)
	if p.Shutdown != nil {
		d.Metadata = indented(p.Shutdown.Metadata)
	}
	return d
}

func sortFacts(list []views.Fact) {
	slices.SortFunc(list, func(a, b views.Fact) int { return cmp.Compare(a.Name, b.Name) })
}

func facts(now time.Time, p *coordinator.Peer) []views.Fact {
	list := []views.Fact{{Name: "Last heartbeat", Text: "never"}}
	if !p.LastSeen.IsZero() {
		list[0] = views.Fact{Name: "Last heartbeat", At: optional(ageOf(now, p.LastSeen), p.LastSeen), Age: true}
	}
	list = append(list, views.Fact{Name: "First seen", At: optional(clockOf(now, p.FirstSeen), p.FirstSeen)})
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
			list = append(list, views.Fact{
				Name: "Last progress", At: optional(ageOf(now, p.ProgressAt), p.ProgressAt), Age: true,
			})
		}
	}
	if p.Flapping {
		list = append(list, views.Fact{
			Name: "Flapping until", At: optional(clockOf(now, p.FlappingUntil), p.FlappingUntil),
		})
	}
	if p.ClockSkew != nil {
		list = append(list, views.Fact{Name: "Clock skew", Text: signed(*p.ClockSkew)})
	}
	if sd := p.Shutdown; sd != nil {
		list = append(list,
			views.Fact{Name: "Shutdown announced", At: optional(clockOf(now, sd.ReceivedAt), sd.ReceivedAt)},
			views.Fact{Name: "Intent", Text: intent(sd.Intent)},
			views.Fact{Name: "Deadline", At: optional(clockOf(now, sd.Deadline), sd.Deadline)})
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
