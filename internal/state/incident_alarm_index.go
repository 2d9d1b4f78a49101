package state

import (
	"cmp"
	"iter"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
	"github.com/coordsvc/coordsvc/internal/state/tree"
)

// OpenAlarms indexes the open alarms of all kinds. Its methods take an AlarmKey, which selects the alarms of an
// incident, or all those of its group if it names no incident.
type OpenAlarms struct {
	byName                            tree.Records
	byAge, byIncident, bySubscription tree.Set
}

func (x *OpenAlarms) fork() OpenAlarms {
	return OpenAlarms{x.byName.Copy(), x.byAge.Copy(), x.byIncident.Copy(), x.bySubscription.Copy()}
}

func (x *OpenAlarms) replace(old, written any) {
	if a, open := openAlarmOf(old); open {
		x.byName.Delete(a.name())
		x.index(&a, (*tree.Set).Delete)
	}
	if a, open := openAlarmOf(written); open {
		x.byName.Set(a.name(), new(a))
		x.index(&a, (*tree.Set).Insert)
	}
}

func (x *OpenAlarms) index(a *OpenAlarm, apply func(*tree.Set, string)) {
	kind, isOfWholeGroup := string(a.Kind), flags(a.Cause != "" && a.Subscription == "")
	for _, key := range []AlarmKey{{Group: a.Group}, {a.Incident, a.Group}} {
		apply(&x.byAge,
			Name(key.Incident, key.Group, kind, isOfWholeGroup, string(a.Cause), timeKey(a.Since), a.about()))
	}
	apply(&x.byIncident, Name(a.Incident, kind, isOfWholeGroup, descending(a.RaisedIn), a.about()))
	for _, sub := range a.Names() {
		apply(&x.bySubscription, Name(a.Group, sub, a.Incident, kind, a.Subject))
	}
}

// about tells a group's alarms of one kind apart.
func (a *OpenAlarm) about() string {
	if a.Cause != "" {
		return a.Subscription
	}
	return cmp.Or(a.Subscription, a.Subject)
}

func (a *OpenAlarm) name() string { return Name(a.Group, string(a.Kind), a.about()) }

// Of returns the open alarm about a subscription, worker or webhook, or nil. For any other alarm, about is "".
func (x *OpenAlarms) Of(group string, kind model.EventType, about string) *OpenAlarm {
	found, _ := x.byName.Get(Name(group, string(kind), about))
	return table.As[*OpenAlarm](found)
}

// spans returns the keys of the alarms of one kind, apart from the outage of the whole group, and the key of that.
func (x *OpenAlarms) spans(key AlarmKey, kind model.EventType) (ordinary, ofWholeGroup table.Span) {
	all := table.SpanOf(&x.byAge).Under(key.Incident, key.Group, string(kind))
	return all.Under(flags(false)), all.Under(flags(true))
}

func (x *OpenAlarms) list(key AlarmKey, kind model.EventType, span table.Span) List[*OpenAlarm] {
	return listOf(span, func(sortKey string) (string, *OpenAlarm) {
		return sortKey, x.Of(key.Group, kind, LastPart(sortKey))
	})
}

// Count counts the open alarms of one kind. An outage of the whole group counts only if there is no other, because they
// may be the same problem.
func (x *OpenAlarms) Count(key AlarmKey, kind model.EventType) int {
	if x.byName.Len() == 0 {
		return 0
	}
	ordinary, ofWholeGroup := x.spans(key, kind)
	return cmp.Or(ordinary.Count(), ofWholeGroup.Count())
}

// Oldest lists the open alarms of one kind, the oldest first.
func (x *OpenAlarms) Oldest(key AlarmKey, kind model.EventType) List[*OpenAlarm] {
	var lists []List[*OpenAlarm]
	ordinary, ofWholeGroup := x.spans(key, kind)
	for _, span := range []table.Span{ordinary, ofWholeGroup} {
		for _, withCause := range span.Branches() {
			lists = append(lists, x.list(key, kind, withCause))
		}
	}
	return Union(lists...)
}

// WithCause is like Oldest for the outages with one cause. It has that of the whole group only if there is no other.
func (x *OpenAlarms) WithCause(key AlarmKey, kind model.EventType, cause OutageCause) List[*OpenAlarm] {
	ordinary, ofWholeGroup := x.spans(key, kind)
	if found := x.list(key, kind, ordinary.Under(string(cause))); found.Len > 0 {
		return found
	}
	return x.list(key, kind, ofWholeGroup.Under(string(cause)))
}

// Newest yields an incident's open alarms of one kind, beginning with the one that was raised or repeated last.
func (x *OpenAlarms) Newest(key AlarmKey, kind model.EventType) iter.Seq[*OpenAlarm] {
	return func(yield func(*OpenAlarm) bool) {
		for name := range table.SpanOf(&x.byIncident).Under(key.Incident, string(kind)).From("") {
			if !yield(x.Of(key.Group, kind, LastPart(name))) {
				return
			}
		}
	}
}

// Any reports whether an incident has an open alarm.
func (x *OpenAlarms) Any(incident string) bool {
	_, found := table.SpanOf(&x.byIncident).Under(incident).First("")
	return found
}

// IncidentOf returns the id of an incident that has an open alarm about a subscription, or "".
func (x *OpenAlarms) IncidentOf(group, sub string) string {
	key, _ := table.SpanOf(&x.bySubscription).Under(group, sub).First("")
	id, _ := SplitName(key)
	return id
}
