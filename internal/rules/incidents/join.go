package incidents

import (
	"crypto/sha256"
	"encoding/base32"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	// JoinWithin is how long after an incident's last new alarm the next one counts as the same failure.
	JoinWithin = 10 * time.Minute
	// DownWithin is how long a group may take to go down without a second page. Workers that die together time out one
	// by one.
	DownWithin = 2 * time.Minute
	// DeployWithin is how long after its end a rollout may still be the cause of an incident.
	DeployWithin = time.Hour
)

// Record is the record of an alarm.
type Record interface {
	Alarm() (_ state.OpenAlarm, raised bool)
}

// Join adds an alarm that is being raised to an incident. The caller must store the result in the alarm's record. more
// has any subscriptions that the alarm concerns, and that its record lacks.
func Join(d *state.Draft, record Record, more ...string) state.InIncident {
	a, _ := record.Alarm()
	a.Affected = append(slices.Clip(a.Affected), more...)
	isDown := findsGroupDown(&d.State, &a)
	var r state.Incident
	if old := incidentFor(d, &a, isDown); old != nil {
		r = *old
	} else {
		r = open(d, &a)
	}
	r.GrownAt, r.CalmSince = d.Now.UTC(), time.Time{}
	r.FoundDown = r.FoundDown || isDown
	if !slices.Contains(r.Kinds, a.Kind) {
		r.Kinds = append(slices.Clip(r.Kinds), a.Kind)
	}
	r.StoppedAt = model.Earlier(r.StoppedAt, a.Since.UTC())
	a.Incident = r.ID
	return add(d, &r, &a)
}

// Repeat is like Join for an open alarm that has more to say, such as another cause. That is no new alarm, so it stays
// in its incident.
func Repeat(d *state.Draft, record Record) state.InIncident {
	a, _ := record.Alarm()
	return add(d, new(*d.Incidents.Get(a.Incident)), &a)
}

func add(d *state.Draft, r *state.Incident, a *state.OpenAlarm) state.InIncident {
	count := r.Count
	for _, sub := range a.Names() {
		if !slices.Contains(r.Subscriptions, sub) && d.OpenAlarms.IncidentOf(a.Group, sub) != r.ID {
			count++
		}
	}
	r.List(a.Names())
	// A subscription that is not listed counts again each time that it fails.
	r.Count = max(r.Count, len(r.Subscriptions), min(count, d.Tally(a.Group).Total()))
	d.PutIncident(r)
	d.RaisedAlarms = append(d.RaisedAlarms, *a)
	return state.InIncident{Incident: r.ID, RaisedIn: d.Number}
}

// findsGroupDown reports whether no work of a group gets done, with the alarm that is being raised.
func findsGroupDown(s *state.State, a *state.OpenAlarm) bool {
	if a.Kind.Alarm().IsAboutService() {
		return false
	}
	return s.Tally(a.Group).Working() == 0 && (s.Tally(a.Group).Total() > 0 || s.Staff(a.Group) == 0)
}

// incidentFor applies the table in the package's comment. It returns nil if the alarm opens a new incident.
func incidentFor(d *state.Draft, a *state.OpenAlarm, isDown bool) *state.Incident {
	newest := newestOpen(&d.State, a)
	switch {
	case newest == nil, newest.IsAboutService():
		return newest
	case isDown && !newest.FoundDown && d.Now.Sub(newest.OpenedAt) > DownWithin:
		return nil
	}
	for _, sub := range a.Names() {
		if r := incidentWith(d, a.Group, sub); r != nil {
			return r
		}
	}
	if d.Now.Sub(newest.GrownAt) <= JoinWithin {
		return newest
	}
	return nil
}

// newestOpen returns the newest open incident that could take an alarm, or nil.
func newestOpen(s *state.State, a *state.OpenAlarm) *state.Incident {
	isAboutService := a.Kind.Alarm().IsAboutService()
	for _, r := range s.Incidents.NewestIn(a.Group, true).From("") {
		if r.Kinds[0] == a.Kind || !isAboutService && !r.IsAboutService() {
			return r
		}
	}
	return nil
}

// incidentWith returns the open incident that has an alarm about a subscription, or has only just lost one. One alarm
// often makes way for another, as when a stuck worker is killed.
func incidentWith(d *state.Draft, group, sub string) *state.Incident {
	if id := d.OpenAlarms.IncidentOf(group, sub); id != "" {
		return d.Incidents.Get(id)
	}
	for i := range d.EndedAlarms {
		if a := &d.EndedAlarms[i]; a.Group == group && a.Subscription == sub {
			return d.Incidents.Get(a.Incident)
		}
	}
	for _, r := range d.Incidents.NewestIn(group, true).From("") {
		if !r.CalmSince.IsZero() && slices.Contains(r.Subscriptions, sub) {
			return r
		}
	}
	return nil
}

func open(d *state.Draft, a *state.OpenAlarm) state.Incident {
	r := state.Incident{ID: newID(d, a.Group), Group: a.Group, StoppedAt: d.Now.UTC(), OpenedAt: d.Now.UTC()}
	if a.Kind.Alarm().IsAboutService() {
		return r
	}
	countIncident(d, a.Group)
	rollout := d.NewestRollout(a.Group)
	if rollout != nil && (rollout.End == "" || a.Since.Sub(rollout.EndedAt) <= DeployWithin) {
		r.Deploy = &state.Deploy{Number: rollout.Number, Version: rollout.Version, BeganAt: rollout.Start()}
	}
	return r
}

// newID returns an id that no other cluster has, because it is also the key at a pager that several may share.
func newID(d *state.Draft, group string) string {
	const length = 12
	sum := sha256.Sum256(fmt.Append(nil, d.Now.UnixNano(), d.ID("inc"), group))
	return "inc_" + strings.ToLower(base32.HexEncoding.EncodeToString(sum[:])[:length])
}
