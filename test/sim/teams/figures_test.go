package teams

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// figures has what coordsvc has reported. Of that, the checker relies only on its decisions: when a subscription had an
// alarm, and when it was no longer wanted. All times are by the true clock.
type figures struct {
	mu sync.Mutex
	// alarms are about subscriptions, and others about anything else. Both are sorted by their beginning.
	alarms, others []*heldAlarm
	unwanted       map[string][]period
	incidents      []reportedIncident
	chapters       []chapter
	rollouts       []reportedRollout
}

// heldAlarm lasts for as long as the alarm was open.
type heldAlarm struct {
	period
	alarmKey

	// since is the alarm's own time. isOfEmptyGroup is true if its group had no subscription at some time.
	since          time.Time
	isOfEmptyGroup bool
}

type alarmKey struct {
	incident string
	kind     model.EventType
	// name is a subscription's, state.AnyWork, or "". subject is a worker's id, or "".
	name, subject string
}

type reportedIncident struct {
	// period is from its beginning, for its duration. open is from its first alarm to its end.
	period

	id   string
	open period
}

// chapter is a part of the day that ends without an alarm.
type chapter struct {
	period

	// down is what the group's downtime has gained in it.
	down time.Duration
}

// nextIncidentOf returns the first alarm about the same subscription in a later incident, or nil.
func (f *figures) nextIncidentOf(a *heldAlarm) *heldAlarm {
	for _, other := range f.alarms {
		if other.name == a.name && other.incident != a.incident && other.from.After(a.from) {
			return other
		}
	}
	return nil
}

// trueTime converts a time that the service has just reported.
func (d *day) trueTime(t time.Time) time.Time {
	return t.Add(-time.Duration(d.service.clock.stepSeconds.Load()) * time.Second)
}

func (d *day) watchFigures(ctx context.Context) {
	open := map[alarmKey]*heldAlarm{}
	for ctx.Err() == nil {
		var changed <-chan struct{}
		if leader, _ := d.service.leader(false); leader != nil {
			var v *state.State
			v, changed = leader.Watch()
			d.figures.mu.Lock()
			d.noteAlarms(v, open)
			d.noteUnwanted(v)
			d.noteIncidents(v)
			d.figures.mu.Unlock()
		}
		select {
		case <-changed:
		case <-time.After(time.Second): // another replica may lead by then
		}
	}
}

func (d *day) noteAlarms(v *state.State, open map[alarmKey]*heldAlarm) {
	f, seen := &d.figures, map[alarmKey]bool{}
	for _, r := range v.Incidents.NewestIn(group, true).From("") {
		for _, kind := range r.Kinds {
			for a := range v.OpenAlarms.Newest(r.Key(), kind) {
				for _, name := range namesUnder(a) {
					key := alarmKey{r.ID, kind, name, a.Subject}
					if open[key] == nil {
						open[key] = &heldAlarm{period{time.Now(), never}, key, d.trueTime(a.Since), false}
						if name == "" {
							f.others = append(f.others, open[key])
						} else {
							f.alarms = append(f.alarms, open[key])
						}
					}
					open[key].isOfEmptyGroup = open[key].isOfEmptyGroup || v.WantedCount(group) == 0
					seen[key] = true
				}
			}
		}
	}
	d.checkOneOutageEach(seen)
	for key, a := range open {
		if !seen[key] {
			a.to = time.Now()
			delete(open, key)
		}
	}
}

// namesUnder returns the subscriptions whose work an alarm says is not done, or one empty name.
func namesUnder(a *state.OpenAlarm) []string {
	switch {
	case a.Cause != "" && a.Subscription == "":
		return []string{state.AnyWork}
	case a.Cause != "", a.Kind == model.EventSubscriptionStuck && len(a.Affected) > 0:
		return a.Names()
	}
	return []string{""}
}

func (d *day) noteUnwanted(v *state.State) {
	f := &d.figures
	for _, a := range f.alarms {
		isUnwanted := v.Row(group, a.name) == state.NoRow
		if a.name == state.AnyWork {
			isUnwanted = v.OpenAlarms.Of(group, a.kind, "") == nil
		}
		past := f.unwanted[a.name]
		switch wasUnwanted := len(past) > 0 && past[len(past)-1].to.Equal(never); {
		case isUnwanted && !wasUnwanted:
			f.unwanted[a.name] = append(past, period{time.Now(), never})
		case wasUnwanted && !isUnwanted && a.name == state.AnyWork: // the next alarm looks back
			past[len(past)-1].to = past[len(past)-1].from.Add(slack)
		case wasUnwanted && !isUnwanted:
			past[len(past)-1].to = time.Now()
		}
	}
}

func (d *day) noteIncidents(v *state.State) {
	const recent = 5
	f := &d.figures
	for _, r := range v.Incidents.NewestIn(group, false).First(recent) {
		isKnown := slices.ContainsFunc(f.incidents, func(x reportedIncident) bool { return x.id == r.ID })
		if !isKnown && !r.IsAboutService() {
			from := d.trueTime(r.StoppedAt)
			f.incidents = append(f.incidents, reportedIncident{
				period{from, from.Add(r.Duration(time.Now()))},
				r.ID,
				period{d.trueTime(r.OpenedAt), d.trueTime(r.EndedAt)},
			})
		}
	}
}

// endChapter reads the group's downtime, once no incident is open.
func (d *day) endChapter() {
	var leader *replica
	eventually(time.Hour, func() bool {
		leader, _ = d.service.leader(false)
		return leader != nil && leader.View().Incidents.NewestIn(group, true).Len == 0
	})
	time.Sleep(slack)
	down := time.Duration(leader.Reader().Reliability(group, 30).Total.Down) * time.Second
	c := chapter{period{d.began, time.Now()}, down}
	d.figures.mu.Lock()
	defer d.figures.mu.Unlock()
	for _, earlier := range d.figures.chapters {
		c.from, c.down = earlier.to, c.down-earlier.down
	}
	d.figures.chapters = append(d.figures.chapters, c)
}

// checkOneOutageEach demands that no subscription is both stalled and without a worker.
func (d *day) checkOneOutageEach(open map[alarmKey]bool) {
	for a := range open {
		for b := range open {
			if a.name == b.name && a.kind == model.EventSubscriptionStalled && b.kind.IsOfOutage() {
				d.t.Errorf("at %s, %s has two alarms", d.clock(time.Now()), a.name)
			}
		}
	}
}
