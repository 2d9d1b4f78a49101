package incidents

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// These constants limit the ended incidents. An open one is never deleted.
const (
	KeptFor     = 400 * 24 * time.Hour
	KeptInGroup = 1000
	KeptInTotal = 10_000
	keptBytes   = 32 << 20
)

// These constants limit an incident's timeline.
const (
	FindingsKept = 10
	MessagesKept = 40
)

// IsSameKind reports whether two types of alarm mean the same to a person, as both spellings of an outage do.
func IsSameKind(a, b model.EventType) bool { return a == b || a.IsOfOutage() && b.IsOfOutage() }

// AddFinding records what is wrong after an incident has gained alarms. The alarms of one failure are raised one by
// one, so a finding replaces one of its kind from the last minute, except for the first, which has paged.
func AddFinding(r *state.Incident, f state.Finding) {
	r.Findings = slices.Clone(r.Findings)
	for i, earlier := range r.Findings {
		if i > 0 && IsSameKind(earlier.Kind, f.Kind) && f.At.Sub(earlier.At) < time.Minute {
			r.Findings = slices.Delete(r.Findings, i, i+1)
			break
		}
	}
	r.Findings = append(r.Findings[:min(len(r.Findings), FindingsKept-1)], f)
}

// AddMessage records a call to a chat or pager, or that a silence has prevented one.
func AddMessage(d *state.Draft, id string, m state.Message) {
	old := d.Incidents.Get(id)
	if old == nil {
		return
	}
	r := *old
	r.Messages = slices.Clone(r.Messages)
	m.At = d.Now.UTC()
	if earlier := standsFor(r.Messages, &m); earlier != nil {
		earlier.Repeats++
	} else if len(r.Messages) < MessagesKept || m.Kind == state.MessageEnd && len(r.Messages) < 2*MessagesKept {
		r.Messages = append(r.Messages, m)
	} else {
		return
	}
	d.PutIncident(&r)
}

// standsFor returns the earlier message that should count m as a repeat, or nil. Only a delivered message gets a record
// of its own each time, and only while half of the timeline is free.
func standsFor(all []state.Message, m *state.Message) *state.Message {
	if m.Result == state.MessageDelivered && len(all) < MessagesKept/2 {
		return nil
	}
	for i := range slices.Backward(all) {
		if one := &all[i]; one.WebhookID == m.WebhookID && one.Kind == m.Kind && one.Result == m.Result {
			return one
		}
	}
	return nil
}

// Acknowledge records that a person is working on an open incident. A later acknowledgement replaces an earlier one.
func Acknowledge(d *state.Draft, id, by, note string) (*state.Incident, error) {
	old := d.Incidents.Get(id)
	switch {
	case old == nil:
		return nil, model.NotFound("incident", id)
	case !old.IsOpen():
		return nil, fmt.Errorf("the incident %s %w", id, model.ErrEnded)
	case old.Acknowledgement != nil && old.Acknowledgement.By == by && old.Acknowledgement.Note == note:
		return old, nil
	}
	r := *old
	r.Acknowledgement = &state.Acknowledgement{At: d.Now.UTC(), By: by, Note: note, Entry: d.Number}
	r.NewsIn = d.Number
	d.PutIncident(&r)
	return &r, nil
}

// CountOutcome adds what has become of one of an incident's subscriptions to its outcome.
func CountOutcome(s *state.State, r *state.Incident, sub string) {
	job := s.Jobs.Of(r.Group, sub)
	switch row := s.Row(r.Group, sub); {
	case row == state.RowPaused:
		r.Outcome.Paused++
	case row == state.NoRow, row == state.RowIdle && job.WatchedSince.After(model.Later(job.SucceededAt, r.OpenedAt)):
		r.Outcome.Dismissed++
	case row.Works():
		r.Outcome.Running++
	default:
		r.Outcome.Down++
	}
}

// CountOwnTime lets an alarm that has just ended count with its own time, unless the stops of its work are measured.
func CountOwnTime(d *state.Draft, r *state.Incident, a *state.OpenAlarm) {
	hasStopped := func(sub string) bool {
		o := d.Outages.Of(a.Group, sub)
		return o != nil && o.CountsFor == r.ID
	}
	if a.Cause == "" && (a.Kind != model.EventSubscriptionStuck || !slices.ContainsFunc(a.Affected, hasStopped)) {
		r.ResumedAt = d.Now.UTC()
	}
}

// End ends an incident that has no alarm left.
func End(d *state.Draft, old *state.Incident) {
	r := *old
	r.EndedAt = d.Now.UTC()
	for _, sub := range r.Subscriptions {
		CountOutcome(&d.State, &r, sub)
	}
	// The others were counted when their alarms ended, and may have returned or failed again since.
	o := &r.Outcome
	o.Paused = min(o.Paused, r.Count)
	o.Dismissed = min(o.Dismissed, r.Count-o.Paused)
	o.Down = min(o.Down, r.Count-o.Paused-o.Dismissed, d.WantedCount(r.Group)-d.Tally(r.Group).Working())
	o.Running = r.Count - o.Paused - o.Dismissed - o.Down
	if o.Down > 0 { // its last stop has not ended
		r.ResumedAt = r.EndedAt
	}
	hasWorker := d.Staff(r.Group)+d.Peers.CountWithStatus(r.Group, model.StatusHealthy) > 0
	if r.Count == 0 && r.FoundDown && !hasWorker { // somebody has accepted that the group has no worker
		r.Outcome.Dismissed = cmp.Or(r.Outcome.Dismissed, 1)
	}
	d.PutIncident(&r)
}

// Forget deletes old incidents. If there are too many, the group with the most loses its oldest.
func Forget(d *state.Draft) {
	for r := range state.WhileRoom(d, d.Incidents.EndedBy(d.Now.Add(-KeptFor))) {
		d.ForgetIncident(r.ID)
	}
	for !d.Full() {
		group, most := d.Usage.Largest(model.ResourceIncidents)
		if d.Usage.Total(model.ResourceIncidentBytes) > keptBytes {
			group, _ = d.Usage.Largest(model.ResourceIncidentBytes)
		} else if most <= KeptInGroup && d.Usage.Total(model.ResourceIncidents) <= KeptInTotal {
			return
		}
		d.ForgetIncident(d.Incidents.OldestEndedIn(group).ID)
	}
}
