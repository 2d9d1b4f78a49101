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
func sampledQueries(visit func(s *state.State, group string, yield func(since time.Time))) AlarmQueries {
	return AlarmQueries{
		Oldest: func(s *state.State, group string) (oldest time.Time, _ string) {
			visit(s, group, func(since time.Time) {
				if oldest.IsZero() || since.Before(oldest) {
					oldest = since
				}
			})
			return oldest, ""
		},
	}
}

func stallQueries() AlarmQueries {
	r := sampledQueries(func(s *state.State, group string, yield func(time.Time)) {
		read := 0
		for _, stall := range s.Stalls.All(group) {
			yield(stall.Since)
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
	r := sampledQueries(func(s *state.State, group string, yield func(time.Time)) {
		for _, c := range s.Conflicts.Announced(group).First(maxSampled) {
			yield(c.Since)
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
	return singleAlarmQueries(func(s *state.State, group string) (time.Time, string, bool) {
		if r := s.Rollouts.Failing(group); r != nil {
			return r.FailingSince, "", true
		}
		return time.Time{}, "", false
	})
}

func staffingQueries() AlarmQueries {
	r := singleAlarmQueries(func(s *state.State, group string) (time.Time, string, bool) {
		if r := s.Staffings.Of(group); r.Missing > 0 {
			return r.ShortSince, DescribeShortage(s, group), true
		}
		return time.Time{}, "", false
	})
	r.Open = func(s *state.State, group string) int { return s.Staffings.Of(group).Missing }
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
		since: func(s *state.State, about *model.EventData, sub string) (time.Time, bool) {
			if a := s.CheckpointAlarms.Of(state.Name(about.Group, sub), kind); a != nil {
				return a.Since, a.Raised
			}
			return time.Time{}, false
		},
	}
}

func peerQueries(kind model.EventType) AlarmQueries {
	return AlarmQueries{
		Open: func(s *state.State, group string) int { return s.PeerAlarms.CountIn(group, kind) },
		Oldest: func(s *state.State, group string) (time.Time, string) {
			return s.PeerAlarms.RaisedIn(group, kind).First(1)[0].Since, ""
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
