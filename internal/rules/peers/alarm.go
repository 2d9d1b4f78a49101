package peers

import (
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A peer can cause two alarms. Each ends with its cause.
//
//	alarm                   raised
//	----------------------  ----------------------------------------------------------------
//	subscription.overdue    alert_after after its drain's deadline, if it still reports work
//	subscription.stuck      with peer.stuck

// UpdateAlarms raises and ends a peer's alarms. p is nil if the peer was removed.
func UpdateAlarms(d *state.Draft, name string, p *state.Peer) {
	isCalm := p == nil || p.Stuck == nil && !p.Overdue
	if isCalm && d.PeerAlarms.Len() == 0 {
		return
	}
	group, id := state.SplitName(name)
	for _, kind := range []struct {
		raised, ended model.EventType
		find          func(*alarmBuilder, *state.Peer)
	}{
		{model.EventSubscriptionOverdue, model.EventSubscriptionOverdueEnded, (*alarmBuilder).findOverdue},
		{model.EventSubscriptionStuck, model.EventSubscriptionStuckEnded, (*alarmBuilder).findStuck},
	} {
		a := alarmBuilder{d: d, old: d.PeerAlarms.Of(group, id, kind.raised)}
		a.PeerAlarm = state.PeerAlarm{Group: group, InstanceID: id, Kind: kind.raised}
		if p != nil {
			kind.find(&a, p)
		}
		a.store(kind.ended)
	}
}

// RaiseDueAlarms raises the alarms whose causes have lasted for alert_after.
func RaiseDueAlarms(d *state.Draft) {
	for a := range state.WhileRoom(d, d.PeerAlarms.Due(d.Now)) {
		name := state.Name(a.Group, a.InstanceID)
		UpdateAlarms(d, name, d.Peers.Get(name))
	}
}

// alarmBuilder computes the alarm record that a peer should have now.
type alarmBuilder struct {
	state.PeerAlarm

	d   *state.Draft
	old *state.PeerAlarm
}

func (a *alarmBuilder) findOverdue(p *state.Peer) {
	if p.Overdue && a.checkDue(model.Later(p.Drain.Deadline, p.Drain.ResumedAt), a.old.Raised()) {
		a.Since, a.Subscriptions = p.Drain.Deadline, p.Reported
	}
}

func (a *alarmBuilder) findStuck(p *state.Peer) {
	if p.Stuck != nil {
		a.Since, a.Subscriptions = p.Stuck.Since, p.Reported
	}
}

// checkDue reports whether a problem has lasted long enough to raise the alarm. If not, it schedules a check for that
// time.
func (a *alarmBuilder) checkDue(since time.Time, raised bool) bool {
	alertAfter := a.d.Workloads.Of(a.Group).AlertAfter
	due := model.Later(since.Add(alertAfter), a.d.QuietUntil).UTC()
	if raised && !a.wasAlertAfterRaised(alertAfter) || !a.d.Now.Before(due) {
		return true
	}
	a.Due = due
	return false
}

// wasAlertAfterRaised reports whether the team has raised alert_after since the alarm began, to more than the problem's
// age.
func (a *alarmBuilder) wasAlertAfterRaised(alertAfter time.Duration) bool {
	w := a.d.Workloads.Get(a.Group)
	return w != nil && w.UpdatedAt.After(a.old.Since) && a.d.Now.Before(a.old.Since.Add(alertAfter))
}

func (a *alarmBuilder) store(ended model.EventType) {
	a.Subscriptions = slices.Compact(slices.Sorted(slices.Values(a.Subscriptions)))
	if a.Raised() && a.old.Raised() {
		a.InIncident = a.old.InIncident
	}
	var record *state.PeerAlarm
	if a.Raised() || !a.Due.IsZero() {
		record = new(a.PeerAlarm)
	}
	if reflect.DeepEqual(record, a.old) {
		return
	}
	data := model.EventData{Group: a.Group, InstanceID: a.InstanceID}
	if a.Raised() && (!a.old.Raised() || len(state.Without(a.Subscriptions, a.old.Subscriptions)) > 0) {
		if a.old.Raised() {
			record.InIncident = incidents.Repeat(a.d, record)
		} else {
			record.InIncident = incidents.Join(a.d, record)
		}
		data.Subscriptions, data.Incident = a.Subscriptions, record.Incident
		// Emit before storing the record, because a silence reads the old record to recognise a repeat.
		a.d.Emit(a.Kind, data)
	}
	a.d.PutPeerAlarm(a.Name(), record)
	if a.old.Raised() && !a.Raised() {
		data.Subscriptions, data.Incident = a.old.Subscriptions, a.old.Incident
		a.d.Emit(ended, data)
	}
}
