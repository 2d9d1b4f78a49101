package rules

import (
	"maps"
	"regexp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/outages"
	"github.com/coordsvc/coordsvc/internal/state"
)

// SettleIncidents describes the alarms that a ledger entry has raised, and ends the incidents that are over. Call it
// after the other rules, even if the entry is full: it then changes only incidents that the entry has already.
func SettleIncidents(d *state.Draft) {
	describeRaised(d)
	countEnded(d)
	for _, r := range d.Incidents.Calm() {
		waits := !r.IsAboutService() && d.Now.Sub(r.CalmSince) < incidents.JoinWithin &&
			outages.IsPending(&d.State, r.Group, r.CalmSince)
		if !waits && (!d.Full() || d.HasWrittenIncident(r.ID)) {
			incidents.End(d, r)
		}
	}
}

// causeBytes limits the cause of a finding.
const causeBytes = 500

// age matches a time in a cause, which is no longer "ago" when somebody reads the incident.
var age = regexp.MustCompile(`(\d (?:s|min|h|days)) ago\b`)

func describeRaised(d *state.Draft) {
	byIncident := map[string][]*state.OpenAlarm{}
	for i := range d.RaisedAlarms {
		a := &d.RaisedAlarms[i]
		byIncident[a.Incident] = append(byIncident[a.Incident], a)
	}
	for _, id := range slices.Sorted(maps.Keys(byIncident)) {
		r := *d.Incidents.Get(id)
		raised := byIncident[id]
		for _, t := range health.OfIncident(&d.State, d.Now, notify.KindsIn(&d.State, r.Key()), r.Key()) {
			isOfKind := func(a *state.OpenAlarm) bool { return incidents.IsSameKind(a.Kind, t.Event) }
			if slices.ContainsFunc(raised, isOfKind) {
				cause := spelling.Shorten(age.ReplaceAllString(t.Cause, "$1 earlier"), causeBytes)
				incidents.AddFinding(&r, state.Finding{
					At: d.Now.UTC(), Kind: t.Event, What: t.What, Cause: cause, Count: t.Count,
					GroupDown: r.FoundDown && d.Tally(r.Group).Working() == 0,
				})
			}
		}
		for _, a := range raised {
			if r.Error == "" {
				r.Error = model.TruncateDetail(health.ErrorOf(&d.State, a))
			}
		}
		d.PutIncident(&r)
	}
	d.RaisedAlarms = nil
}

// countEnded counts what has become of the subscriptions that their incidents don't list. It also marks an incident
// whose alarm has ended without an event, as one of a worker's several subscriptions does.
func countEnded(d *state.Draft) {
	changed := map[string]*state.Incident{}
	var ids []string
	for i := range d.EndedAlarms {
		a := &d.EndedAlarms[i]
		if changed[a.Incident] == nil {
			changed[a.Incident] = new(*d.Incidents.Get(a.Incident))
			ids = append(ids, a.Incident)
		}
		r := changed[a.Incident]
		incidents.CountOwnTime(d, r, a)
		if a.Subscription != "" && !slices.Contains(r.Subscriptions, a.Subscription) &&
			d.OpenAlarms.IncidentOf(a.Group, a.Subscription) != r.ID {
			incidents.CountOutcome(&d.State, r, a.Subscription)
		}
	}
	for _, id := range ids {
		isAboutIt := func(e *model.Event) bool { return e.Data.Incident == id }
		if !slices.ContainsFunc(d.DecodedEvents(), isAboutIt) {
			changed[id].NewsIn = d.Number
		}
		d.PutIncident(changed[id])
	}
	d.EndedAlarms = nil
}
