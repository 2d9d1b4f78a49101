package web

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// allIncidents returns an open incident for each group that has alarms, and then the story's own.
func (s *stage) allIncidents() (all []query.Incident) {
	groups := s.Summary().Groups
	for i := range groups {
		if h := &groups[i].Health; len(h.Problems) > 0 {
			all = append(all, query.Incident{
				Problems: h.Problems, Level: h.Level, ID: "inc_" + groups[i].Group, Group: groups[i].Group,
				StoppedAt: h.Since, OpenedAt: h.Since, Kinds: []model.EventType{h.Problems[0].Event},
			})
		}
	}
	return append(all, s.incidents...)
}

func (s *stage) Incidents(q query.IncidentQuery) (model.List[query.Incident], error) {
	all := slices.DeleteFunc(s.allIncidents(), func(r query.Incident) bool {
		return q.Group != "" && r.Group != q.Group || q.Open != nil && *q.Open != r.IsOpen() ||
			q.Rollout != 0 && (r.Deploy == nil || r.Deploy.Number != q.Rollout)
	})
	return listOf(all, q.Limit), nil
}

func (s *stage) Incident(id string) (query.Incident, error) {
	for _, r := range s.allIncidents() {
		if r.ID == id {
			return r, nil
		}
	}
	return query.Incident{}, model.ErrNotFound
}

// Reliability reports on a group of 40 days that had one bad day.
func (s *stage) Reliability(group string, days int) incidents.Report {
	today := incidents.DateOf(s.Summary().Now)
	r := incidents.Report{Group: group, Median: 10 * time.Minute, Measured: 1}
	for date := today - int64(min(days, 40)) + 1; date <= today; date++ {
		r.Days = append(r.Days, state.Day{Date: date, Wanted: 4 * 86400})
		r.Total.Wanted += 4 * 86400
	}
	bad := &r.Days[len(r.Days)-3]
	bad.Down, bad.Incidents = 1200, 1
	r.Since, r.Total.Down, r.Total.Incidents = incidents.StartOf(r.Days[0].Date), bad.Down, bad.Incidents
	return r
}

// lastNight has an incident that a deploy has caused, and a person has ended.
func lastNight() *stage {
	s := calmGroup(10, 2)()
	at := func(minutes float64) time.Time {
		return s.summary.Now.Add(-8*time.Hour + time.Duration(minutes*float64(time.Minute)))
	}
	const kind = model.EventSubscriptionOrphaned
	s.incidents = []query.Incident{{
		Length: 12 * time.Minute, ID: "inc_4n0q7c2m9hvd", Group: "orders", StoppedAt: at(0), OpenedAt: at(0.5),
		EndedAt: at(12), Kinds: []model.EventType{kind}, Subscriptions: []string{"invoices", "ledger"}, Count: 2,
		Outcome: state.Outcome{Running: 1, Paused: 1}, Error: "KeyError: 'currency'",
		Deploy: &state.Deploy{Number: 1, Version: "v42", BeganAt: at(-3)},
		Findings: []state.Finding{
			{At: at(0.5), Kind: kind, What: "2 subscriptions are in a crash loop", Cause: "v42 has crashed 3 times"},
		},
		Messages: []state.Message{
			{At: at(0.5), Kind: state.MessageAlarm, Format: state.FormatPagerDuty, Result: state.MessageDelivered},
			{
				At: at(0.6), Kind: state.MessageAlarm, WebhookID: "wh_1", Name: "chat", Format: state.FormatSlack,
				Result: state.MessageFailed, Repeats: 2,
			},
			{At: at(12.1), Kind: state.MessageEnd, Format: state.FormatPagerDuty, Result: state.MessageDelivered},
		},
		Acknowledgement: &state.Acknowledgement{At: at(4), By: "ann", Note: "rolling back"},
	}}
	return s
}
