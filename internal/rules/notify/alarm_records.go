package notify

import (
	"cmp"
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// AlarmQueries has the functions that read one kind of alarm from the state.
type AlarmQueries struct {
	// Open counts a group's subscriptions or workers that have the alarm. For an alarm about neither, it returns 0 or
	// 1.
	Open func(s *state.State, group string) int
	// Oldest returns when an open alarm began, and its reason if the record has one. With many records, the time is an
	// estimate.
	Oldest func(s *state.State, group string) (since time.Time, reason string)
	// Names returns the first subscriptions or workers of an open alarm.
	Names func(s *state.State, group string) []string
	// since returns when the alarm began that is currently open for one of an event's subscriptions.
	since func(s *state.State, about *model.EventData, sub string) (_ time.Time, open bool)
	// endsAsWhole is true if a single event ends the alarm for all subscriptions that earlier events have named.
	endsAsWhole bool
}

// maxSampled limits the records that are read for one alarm.
const maxSampled = 200

func outageQueries(kind model.EventType) AlarmQueries {
	ofWorker := kind == model.EventSubscriptionOrphaned
	return AlarmQueries{
		Open: func(s *state.State, group string) int { return s.Outages.CountIn(group, kind) },
		Oldest: func(s *state.State, group string) (time.Time, string) {
			return s.Outages.Raised(group, kind).First(1)[0].Since, ""
		},
		Names: func(s *state.State, group string) (names []string) {
			for _, o := range s.Outages.Raised(group, kind).First(maxSampled) {
				names = append(names, o.Subscription)
			}
			return state.Without(names, []string{state.AnyWork})
		},
		since: func(s *state.State, about *model.EventData, sub string) (time.Time, bool) {
			if o := s.Outages.Of(about.Group, cmp.Or(sub, state.AnyWork)); o != nil {
				return o.Since, o.Event == kind && (!ofWorker || o.InstanceID == about.InstanceID)
			}
			return time.Time{}, false
		},
		endsAsWhole: ofWorker,
	}
}

// sampledQueries builds the queries for an alarm whose records have no index by age, so that a sample of them must be
// scanned.
func sampledQueries(visit func(s *state.State, group string, yield func(sub string, since time.Time))) AlarmQueries {
	return AlarmQueries{
		Oldest: func(s *state.State, group string) (oldest time.Time, _ string) {
			visit(s, group, func(_ string, since time.Time) {
				if oldest.IsZero() || since.Before(oldest) {
					oldest = since
				}
			})
			return oldest, ""
		},
		Names: func(s *state.State, group string) (names []string) {
			visit(s, group, func(sub string, _ time.Time) { names = append(names, sub) })
			return names
		},
	}
}

func stallQueries() AlarmQueries {
	r := sampledQueries(func(s *state.State, group string, yield func(string, time.Time)) {
		read := 0
		for _, stall := range s.Stalls.All(group) {
			yield(stall.Subscription, stall.Since)
			read++
			if read == maxSampled {
				return
			}
		}
	})
	r.Open = func(s *state.State, group string) int { return s.Stalls.CountIn(group) }
	r.since = func(s *state.State, about *model.EventData, sub string) (time.Time, bool) {
		if stall := s.Stalls.Get(state.Name(about.Group, about.InstanceID, sub)); stall != nil {
			return stall.Since, true
		}
		return time.Time{}, false
	}
	return r
}

func conflictQueries() AlarmQueries {
	r := sampledQueries(func(s *state.State, group string, yield func(string, time.Time)) {
		for _, c := range s.Conflicts.Announced(group).First(maxSampled) {
			yield(c.Subscription, c.Since)
		}
	})
	r.Open = func(s *state.State, group string) int { return s.Conflicts.CountIn(group) }
	r.since = func(s *state.State, about *model.EventData, sub string) (time.Time, bool) {
		if c := s.Conflicts.Get(state.Name(about.Group, sub)); c != nil {
			return c.Since, c.Announced
		}
		return time.Time{}, false
	}
	return r
}

func rolloutQueries() AlarmQueries {
	r := singleAlarmQueries(func(s *state.State, group string) (time.Time, string, bool) {
		if r := s.Rollouts.Failing(group); r != nil {
			return r.FailingSince, "", true
		}
		return time.Time{}, "", false
	})
	r.Names = func(s *state.State, group string) []string { return s.Placements.FailingIn(s.Rollouts.Failing(group)) }
	return r
}

func staffingQueries() AlarmQueries {
	r := singleAlarmQueries(func(s *state.State, group string) (time.Time, string, bool) {
		if r := s.Staffings.Of(group); r.Missing > 0 {
			return r.ShortSince, DescribeShortage(s, group), true
		}
		return time.Time{}, "", false
	})
	r.Open = func(s *state.State, group string) int { return s.Staffings.Of(group).Missing }
	r.Names = func(s *state.State, group string) []string { return s.Staffings.Of(group).Lost }
	return r
}

// DescribeShortage compares a group's workers with its min_workers.
func DescribeShortage(s *state.State, group string) string {
	needed := cmp.Or(s.Workloads.Of(group).MinWorkers, new(0))
	return fmt.Sprintf("min_workers is %d, and the group has %d at work", *needed, s.Staff(group))
}

func serviceQueries(find func(*state.State) *state.ServiceAlarm) AlarmQueries {
	return singleAlarmQueries(func(s *state.State, _ string) (time.Time, string, bool) {
		if a := find(s); a != nil {
			return a.Since, a.Reason, true
		}
		return time.Time{}, "", false
	})
}

func singleAlarmQueries(
	find func(s *state.State, group string) (since time.Time, reason string, open bool),
) AlarmQueries {
	return AlarmQueries{
		Open: func(s *state.State, group string) int {
			if _, _, open := find(s, group); open {
				return 1
			}
			return 0
		},
		Oldest: func(s *state.State, group string) (time.Time, string) {
			since, reason, _ := find(s, group)
			return since, reason
		},
		Names: func(*state.State, string) []string { return nil },
		since: func(s *state.State, about *model.EventData, _ string) (time.Time, bool) {
			since, _, open := find(s, about.Group)
			return since, open
		},
		endsAsWhole: true,
	}
}

func checkpointQueries(kind model.EventType) AlarmQueries {
	return AlarmQueries{
		Open: func(s *state.State, group string) int {
			if s.CheckpointAlarms.Len() == 0 {
				return 0
			}
			return s.CheckpointAlarms.RaisedIn(group, kind).Len
		},
		Oldest: func(s *state.State, group string) (time.Time, string) {
			oldest := s.CheckpointAlarms.RaisedIn(group, kind).First(1)[0]
			return oldest.Since, oldest.Reason
		},
		Names: func(s *state.State, group string) (names []string) {
			for _, a := range s.CheckpointAlarms.RaisedIn(group, kind).First(maxSampled) {
				names = append(names, a.Subscription)
			}
			return names
		},
		since: func(s *state.State, about *model.EventData, sub string) (time.Time, bool) {
			if a := s.CheckpointAlarms.Of(state.Name(about.Group, sub), kind); a != nil {
				return a.Since, a.Raised
			}
			return time.Time{}, false
		},
	}
}

func peerQueries(kind model.EventType) AlarmQueries {
	const peersNamed = 3
	return AlarmQueries{
		Open: func(s *state.State, group string) int { return s.PeerAlarms.CountIn(group, kind) },
		Oldest: func(s *state.State, group string) (time.Time, string) {
			return s.PeerAlarms.RaisedIn(group, kind).First(1)[0].Since, ""
		},
		Names: func(s *state.State, group string) (names []string) {
			for _, a := range s.PeerAlarms.RaisedIn(group, kind).First(peersNamed) {
				names = append(names, a.InstanceID)
			}
			return names
		},
		since: func(s *state.State, about *model.EventData, _ string) (time.Time, bool) {
			if a := s.PeerAlarms.Of(about.Group, about.InstanceID, kind); a.Raised() {
				return a.Since, true
			}
			return time.Time{}, false
		},
		endsAsWhole: true,
	}
}
