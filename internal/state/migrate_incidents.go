package state

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Up to store format 8, messages were about one kind of alarm in one group. Each such pair inherits an incident whose
// id is derived from it, so that its stored alarms, events and messages find each other without being written again.

// InheritedIncident returns the id of the incident for a kind of alarm that an earlier release has raised in a group.
func InheritedIncident(kind model.EventType, group string) string {
	return fmt.Sprintf("inc_%s_%.6x", kind, sha256.Sum256([]byte(group)))
}

// InheritedKind returns the kind of alarm in the id of an inherited incident, or "" for any other id.
func InheritedKind(id string) model.EventType {
	rest := strings.TrimPrefix(id, "inc_")
	return model.EventType(rest[:max(strings.LastIndex(rest, "_"), 0)])
}

// migrateIncidents makes the alarms and the incidents agree, which they don't after an upgrade or a rollback.
func (s *State) migrateIncidents() {
	changed := map[string]bool{}
	for _, t := range []*anyTable{
		&s.Outages.anyTable, &s.Conflicts.anyTable, &s.CheckpointAlarms.anyTable,
		&s.PeerAlarms.anyTable, &s.Staffings.anyTable, &s.Rollouts.anyTable, &s.Webhooks.anyTable,
		&s.StoreAlarms.anyTable, &s.BusAlarms.anyTable, &s.Suspensions.anyTable,
	} {
		for _, record := range table.Tree(&t.Rows).Scan {
			for _, r := range s.inheritAlarm(table.As[alarmRecord](record)) {
				setRecord(&s.Incidents.anyTable, s, r.ID, r)
				changed[r.ID] = true
			}
		}
	}
	for _, id := range slices.Sorted(maps.Keys(changed)) {
		s.unsaved = append(s.unsaved, func(d *Draft) { put(d, &d.Incidents.Table, id, d.Incidents.Get(id)) })
	}
	for _, r := range s.Incidents.Newest(true).From("") {
		if s.OpenAlarms.Any(r.ID) != r.CalmSince.IsZero() {
			s.unsaved = append(s.unsaved, func(d *Draft) { d.correctCalm(r.ID) })
		}
	}
	for id := range s.Webhooks.All() {
		isForgotten := func(k AlarmKey) bool { return s.Incidents.Get(k.Incident) == nil }
		if slices.ContainsFunc(s.Deliveries.ReportedOpen(id), isForgotten) {
			s.unsaved = append(s.unsaved, func(d *Draft) { d.markBehind(id) })
		}
	}
}

// inheritAlarm gives an incident to an open alarm that has none. It returns the incidents to store.
func (s *State) inheritAlarm(record alarmRecord) (changed []*Incident) {
	a, raised := record.Alarm()
	if !raised || s.Incidents.Get(a.Incident).IsOpen() {
		return nil
	}
	id := InheritedIncident(a.Kind, a.Group)
	s.OpenAlarms.replace(record, nil)
	*record.inIncident() = InIncident{Incident: id} // no reader has the record yet
	s.OpenAlarms.replace(nil, record)

	r := Incident{ID: id, Group: a.Group, StoppedAt: a.Since, OpenedAt: a.Since, Kinds: []model.EventType{a.Kind}}
	switch old := s.Incidents.Get(id); {
	case old.IsOpen():
		r = *old
	case old != nil: // it is from an earlier upgrade, and has to give up its id
		past := *old
		past.ID += fmt.Sprint("-", old.EndedAt.Unix())
		changed = append(changed, &past)
	}
	r.StoppedAt = model.Earlier(r.StoppedAt, a.Since)
	r.List(a.Names())
	r.Count = max(r.Count, len(r.Subscriptions))
	if a.Subscription != "" {
		r.Count = max(r.Count, s.OpenAlarms.Count(r.Key(), a.Kind))
	}
	return append(changed, &r)
}

// correctCalm is for an incident whose alarms an earlier release has ended, or raised again, during a rollback.
func (d *Draft) correctCalm(id string) {
	if old := d.Incidents.Get(id); old.IsOpen() {
		r := *old
		r.CalmSince, r.NewsIn = time.Time{}, d.Number
		if !d.OpenAlarms.Any(id) {
			r.CalmSince = d.Now.UTC()
		}
		d.PutIncident(&r)
	}
}

func (d *Draft) markBehind(webhook string) {
	if old := d.Webhooks.Get(webhook); old != nil {
		w := *old
		w.Behind = true
		d.PutWebhook(&w)
	}
}
