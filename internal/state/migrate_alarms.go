package state

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Up to store format 8, the alarms about work that is down were spread over placements, peers, streaks and jobs. Each
// load turns those into outages, because a rollback writes them again. That emits no event, as receivers know them.

func (s *State) migrateAlarms() {
	var unserved []*Placement
	for _, x := range s.Placements.All() {
		if x.FormerUnserved {
			unserved = append(unserved, x)
		}
	}
	for _, x := range unserved {
		alarm := OutageAlarm{
			Cause: NoWorker, Since: x.DownSince, RaisedAt: x.DownSince,
			Event: model.EventSubscriptionUnserved, InstanceID: x.FormerSilencedOwner,
		}
		x.FormerUnserved, x.FormerSilencedOwner = false, "" // no reader has the record yet
		s.adoptAlarm(&Outage{Group: x.Group, Subscription: x.Subscription, OutageAlarm: alarm})
	}
	for name, a := range s.PeerAlarms.All() {
		if a.Kind != model.EventSubscriptionOrphaned {
			continue
		}
		s.adoptOrphanAlarm(a)
		s.unsaved = append(s.unsaved, func(d *Draft) { d.PutPeerAlarm(name, nil) })
	}
	for name, p := range s.Peers.All() {
		if p.FormerLastOfGroup {
			p.FormerLastOfGroup = false
			s.unsaved = append(s.unsaved, func(d *Draft) { put(d, &d.Peers.Table, name, d.Peers.Get(name)) })
		}
	}
	for _, stall := range s.Stalls.All() {
		s.adoptStall(stall)
	}
}

// adoptStall gives an outage to a stall of format 9 or earlier, which was an alarm by itself.
func (s *State) adoptStall(stall *Stall) {
	in := InIncident{stall.FormerIncident, stall.FormerRaisedIn}
	stall.FormerIncident, stall.FormerRaisedIn = "", 0 // no reader has the record yet
	if !stall.NoticedAt.IsZero() {
		return
	}
	s.adoptAlarm(&Outage{
		Group: stall.Group, Subscription: stall.Subscription, Worker: stall.InstanceID,
		OutageAlarm: OutageAlarm{
			InIncident: in, Cause: Stalled, Since: stall.Since, RaisedAt: stall.Since,
			Event: model.EventSubscriptionStalled, InstanceID: stall.InstanceID,
		},
	})
}

// afterLoad lets the measurement begin where that of format 9 or earlier has stopped.
func (o *Outage) afterLoad() {
	if o.Raised() && o.CountedTo.IsZero() {
		o.CountedTo = o.Since.Add(o.FormerCounted)
	}
	o.FormerCounted = 0
}

func (s *State) adoptOrphanAlarm(a *PeerAlarm) {
	adopt := func(sub string, cause OutageCause, stoppedAt time.Time) {
		s.adoptAlarm(&Outage{
			Group: a.Group, Subscription: sub, Worker: a.InstanceID, Stops: Stops{StoppedAt: stoppedAt},
			OutageAlarm: OutageAlarm{
				Cause: cause, Since: a.Since, RaisedAt: a.Since, Event: a.Kind, InstanceID: a.InstanceID,
			},
		})
	}
	p := cmp.Or(s.Peers.LookUp(a.Group, a.InstanceID), &Peer{})
	switch {
	case !a.Raised():
		return
	case p.FormerLastOfGroup:
		adopt(AnyWork, LastWorkerLost, a.Since)
	case a.FormerUnnamed:
		adopt(AnyWork, CrashLoop, time.Time{})
	}
	for _, sub := range a.Subscriptions {
		switch {
		case s.Jobs.Of(a.Group, sub) != nil:
			adopt(sub, JobInTrouble, time.Time{})
		case s.Crashes.Of(a.Group, sub).IsLoop():
			adopt(sub, CrashLoop, time.Time{})
		default:
			adopt(sub, NoWorker, time.Time{})
		}
	}
}

// adoptAlarm keeps an outage that has an alarm already.
func (s *State) adoptAlarm(o *Outage) {
	name := o.Name()
	if !s.Outages.Get(name).Raised() {
		o.afterLoad()
		setRecord(&s.Outages.anyTable, s, name, o)
		s.unsaved = append(s.unsaved, func(d *Draft) { d.PutOutage(name, d.Outages.Get(name)) })
	}
}

// afterLoad reads the mark of format 8, which was the id in the alarm. That release leaves Loop set when it ends one.
func (c *CrashStreak) afterLoad() {
	c.Loop = c.FormerAlarmID != "" || c.Loop && c.IsOpen()
	c.FormerAlarmID = ""
}

// SaveMigrated stores the records that the load has changed, and that no rule would write again.
func (d *Draft) SaveMigrated() {
	for len(d.unsaved) > 0 && !d.Full() {
		d.unsaved[0](d)
		d.unsaved = d.unsaved[1:]
	}
}
