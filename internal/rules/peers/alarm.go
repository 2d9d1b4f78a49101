package peers

import (
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A peer can cause three alarms. Each ends with its cause.
//
//	alarm                   raised
//	----------------------  -------------------------------------------------------------------------------
//	subscription.orphaned   alert_after after the peer stopped work that no workload declares
//	subscription.orphaned   in a crash loop, for a job in trouble, and once a flapping peer's outages add up
//	subscription.overdue    alert_after after its drain's deadline, if it still reports work
//	subscription.stuck      with peer.stuck

// UpdateAlarms raises and ends a peer's alarms. p is nil if the peer was removed.
func UpdateAlarms(d *state.Draft, name string, p *state.Peer) {
	isCalm := p == nil || p.Stuck == nil && !p.Overdue && !p.Flapping && p.Episode == nil
	if isCalm && d.PeerAlarms.Len()+d.Crashes.Len()+d.Jobs.Len() == 0 {
		return
	}
	p = endLastOfGroup(d, p)
	group, id := state.SplitName(name)
	for _, kind := range []struct {
		raised, ended model.EventType
		find          func(*alarmBuilder, *state.Peer)
	}{
		{model.EventSubscriptionOrphaned, model.EventSubscriptionOrphanedEnded, (*alarmBuilder).findOrphans},
		{model.EventSubscriptionOverdue, model.EventSubscriptionOverdueEnded, (*alarmBuilder).findOverdue},
		{model.EventSubscriptionStuck, model.EventSubscriptionStuckEnded, (*alarmBuilder).findStuck},
	} {
		a := alarmBuilder{d: d, old: d.PeerAlarms.Of(group, id, kind.raised)}
		a.PeerAlarm = state.PeerAlarm{Group: group, InstanceID: id, Kind: kind.raised}
		if p != nil {
			kind.find(&a, p)
		}
		if kind.raised == model.EventSubscriptionOrphaned {
			a.findCrashLoops()
			a.findJobs()
		}
		a.store(kind.ended)
	}
}

// RaiseDueAlarms raises the alarms whose causes have lasted for alert_after, and updates those that a crash loop has
// changed.
func RaiseDueAlarms(d *state.Draft) {
	for name := range d.DirtyAlarms() {
		UpdateAlarms(d, name, d.Peers.Get(name))
		if d.Full() {
			return
		}
	}
	for a := range state.WhileRoom(d, d.PeerAlarms.Due(d.Now)) {
		name := state.Name(a.Group, a.InstanceID)
		dismissExpired(d, name)
		UpdateAlarms(d, name, d.Peers.Get(name))
	}
}

// alarmBuilder computes the alarm record that a peer should have now.
type alarmBuilder struct {
	state.PeerAlarm

	d   *state.Draft
	old *state.PeerAlarm
	// flaps is true if the alarm is raised because the peer flaps.
	flaps bool
}

func (a *alarmBuilder) findOrphans(p *state.Peer) {
	a.findLostGroup(p)
	a.findFlapping(p)
	usesClaims := a.d.UsesClaims(p.Group)
	for o := range p.Episode.Open() {
		if hasOtherAlarm(&a.d.State, p.Group, o.Subscription) &&
			!AlarmOutlastsDeclaring(&a.d.State, a.old, o.Subscription) {
			continue
		}
		if at := DismissalTime(a.d, p.RefTo(o)); !at.IsZero() {
			a.checkAgainAt(at)
			if !at.After(a.d.Now) && !a.old.Covers(o.Subscription) {
				continue // it is dismissed in this entry
			}
		}
		if !usesClaims && !a.d.InOpenRange(p.Group, o.Subscription) && !a.old.Covers(o.Subscription) {
			continue // no worker offers it any more. If one did, it would be a member that a restore has lost
		}
		if ref := p.RefTo(o); !ref.Covered() && a.checkDue(missedSince(a.d, ref), a.old.Covers(o.Subscription)) {
			a.raise(ref.StoppedAt(), o.Subscription)
		}
	}
}

// hasOtherAlarm reports whether subscription.unserved, or the alarm of a crash loop or a job, covers an orphan.
func hasOtherAlarm(s *state.State, group, sub string) bool {
	return s.Wanted(group, sub) || s.Placements.Get(state.Name(group, sub)) != nil || hasOwnAlarm(s, group, sub)
}

// hasOwnAlarm reports whether a subscription's alarm spans several workers, as that of a crash loop or a job does.
func hasOwnAlarm(s *state.State, group, sub string) bool {
	return s.Crashes.Of(group, sub).IsLoop() || s.Jobs.Of(group, sub) != nil
}

// AlarmOutlastsDeclaring reports whether the alarm about a peer's orphan goes on although the subscription was declared
// meanwhile, so that the outage stays one incident. alarm may be nil.
func AlarmOutlastsDeclaring(s *state.State, alarm *state.PeerAlarm, sub string) bool {
	return alarm.Covers(sub) && !hasOwnAlarm(s, alarm.Group, sub)
}

func (a *alarmBuilder) findOverdue(p *state.Peer) {
	if p.Overdue && a.checkDue(model.Later(p.Drain.Deadline, p.Drain.ResumedAt), a.old.Raised()) {
		a.raise(p.Drain.Deadline, p.Reported...)
	}
}

func (a *alarmBuilder) findStuck(p *state.Peer) {
	if p.Stuck != nil {
		a.raise(p.Stuck.Since, p.Reported...)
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
	a.checkAgainAt(due)
	return false
}

// wasAlertAfterRaised reports whether the team has raised alert_after since the alarm began, to more than the problem's
// age.
func (a *alarmBuilder) wasAlertAfterRaised(alertAfter time.Duration) bool {
	w := a.d.Workloads.Get(a.Group)
	return w != nil && w.UpdatedAt.After(a.old.Since) && a.d.Now.Before(a.old.Since.Add(alertAfter))
}

func (a *alarmBuilder) checkAgainAt(due time.Time) {
	if a.Due.IsZero() || due.Before(a.Due) {
		a.Due = due
	}
}

func (a *alarmBuilder) raise(since time.Time, subs ...string) {
	if a.Since.IsZero() || since.Before(a.Since) {
		a.Since = since
	}
	a.Subscriptions = append(a.Subscriptions, subs...)
}

// detail says what has caused subscription.orphaned, or returns "" if the worker has simply left.
func (a *alarmBuilder) detail() (text string, isLoop bool) {
	if a.Kind != model.EventSubscriptionOrphaned {
		return "", false
	}
	for job := range a.d.Jobs.WithAlarmID(a.Group, a.InstanceID) {
		return model.TruncateDetail("the job " + DescribeJob(job, a.d.Now)), false
	}
	for streak := range a.d.Crashes.LoopsWithAlarmID(a.Group, a.InstanceID) {
		return model.TruncateDetail("its workers " + streak.String()), true
	}
	if a.flaps {
		return "the worker " + DescribeFlapping(a.d.Peers.LookUp(a.Group, a.InstanceID), a.d.Now), false
	}
	if r := a.d.Refusals.Of(model.PeerKey{Group: a.Group, InstanceID: a.InstanceID}, model.MessageHeartbeat); r != nil {
		return model.TruncateDetail(r.String()), false
	}
	return "", false
}

func (a *alarmBuilder) store(ended model.EventType) {
	slices.Sort(a.Subscriptions)
	a.Subscriptions = slices.Compact(a.Subscriptions)
	var record *state.PeerAlarm
	if a.Raised() || !a.Due.IsZero() {
		record = new(a.PeerAlarm)
	}
	if reflect.DeepEqual(record, a.old) {
		return
	}
	data := model.EventData{Group: a.Group, InstanceID: a.InstanceID}
	isNew := func(sub string) bool { return !a.old.Covers(sub) }
	if a.Raised() && (!a.old.Raised() || slices.ContainsFunc(a.Subscriptions, isNew) || a.Unnamed && isNew("")) {
		data.Subscriptions = a.Subscriptions
		data.Detail, data.CrashLoop = a.detail()
		// Emit before storing the record, because a silence reads the old record to recognise a repeat.
		a.d.Emit(a.Kind, data)
	}
	a.d.PutPeerAlarm(a.Name(), record)
	if a.old.Raised() && !a.Raised() {
		data.Subscriptions = a.old.Subscriptions
		a.d.Emit(ended, data)
	}
}
