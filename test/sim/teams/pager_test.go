package teams

import (
	"encoding/json"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

const dutyURL = "http://127.0.0.1/duty"

// pager follows PagerDuty's rules: a trigger pages unless an alert with its key and routing key is open.
type pager struct {
	mu     sync.Mutex
	alerts []*alert
}

type alert struct {
	key, routingKey string
	// period has no end while the alert is open.
	period
	isAcknowledged bool
}

func (p *pager) take(body io.Reader) error {
	var e struct {
		Action     string `json:"event_action"`
		Key        string `json:"dedup_key"`
		RoutingKey string `json:"routing_key"`
	}
	if err := json.NewDecoder(body).Decode(&e); err != nil {
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	i := slices.IndexFunc(p.alerts, func(a *alert) bool {
		return a.key == e.Key && a.routingKey == e.RoutingKey && a.to.IsZero()
	})
	switch {
	case i < 0 && e.Action == "trigger":
		p.alerts = append(p.alerts, &alert{key: e.Key, routingKey: e.RoutingKey, from: time.Now()})
	case i >= 0 && e.Action == "resolve":
		p.alerts[i].to = time.Now()
	case i >= 0 && e.Action == "acknowledge":
		p.alerts[i].isAcknowledged = true
	}
	return nil
}

func (p *pager) pages() (all []alert) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, a := range p.alerts {
		all = append(all, *a)
	}
	return all
}

func (p *pager) countOpen() (n int) {
	for _, a := range p.pages() {
		if a.to.IsZero() {
			n++
		}
	}
	return n
}

// checkPages demands one page for each incident, and none while the page about the same failure is fresh.
func (d *day) checkPages() {
	leader, _ := d.service.leader(false)
	if leader == nil {
		return
	}
	pages := d.receivers.pager.pages()
	counts := map[string]int{}
	for i, a := range pages {
		counts[a.key]++
		if i == 0 || !pages[i-1].to.IsZero() && pages[i-1].to.Before(a.from.Add(onTime)) {
			continue
		}
		if a.from.Sub(pages[i-1].from) < incidents.DownWithin-onTime && d.isWell(period{pages[i-1].from, a.from}) {
			d.t.Errorf("the page at %s follows that at %s, which is still open",
				d.clock(a.from), d.clock(pages[i-1].from))
		}
	}
	for _, r := range leader.View().Incidents.All() {
		if r.Group == group {
			d.checkPagesOf(r, counts["coordsvc/"+r.ID], pages)
			delete(counts, "coordsvc/"+r.ID)
		}
	}
	for key := range counts {
		d.t.Errorf("the page %s has no incident", key)
	}
}

func (d *day) checkPagesOf(r *state.Incident, count int, pages []alert) {
	isSilenced := func(m state.Message) bool { return m.Result == state.MessageSilenced }
	hadAlarm := period{r.OpenedAt, r.CalmSince}
	mayBeMissed := r.CalmSince.Sub(r.OpenedAt) < onTime || !d.isWell(hadAlarm) ||
		slices.ContainsFunc(r.Messages, isSilenced)
	if count > 1 || count == 0 && !mayBeMissed {
		d.t.Errorf("the incident from %s has paged %d times", d.clock(r.OpenedAt), count)
	}
	isLeftOpen := func(a alert) bool { return a.key == "coordsvc/"+r.ID && a.to.IsZero() }
	if !r.IsOpen() && slices.ContainsFunc(pages, isLeftOpen) && time.Since(r.EndedAt) > catchUp {
		d.t.Errorf("the incident from %s has ended, but its alert is open", d.clock(r.OpenedAt))
	}
}

// isWell reports whether nothing has disturbed coordsvc or its receivers in a period.
func (d *day) isWell(p period) bool {
	return !slices.ContainsFunc(d.episodes, func(e episode) bool {
		return !e.surrounding.well && e.disturbed.overlaps(period{p.from.Add(-catchUp), p.to})
	})
}
