package query

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/placement"
)

// Explanation says why a subscription is where it is, or why balancing moves nothing in a group.
type Explanation struct {
	Summary string
	// Workers has the first of all WorkerCount workers, in the order in which they would get the work.
	Workers     []Candidate
	WorkerCount int
	Next        []Step
}

// Step is something that will happen.
type Step = placement.UpcomingStep

// Candidate is one worker in an Explanation, with the reason why it does or does not get the work.
type Candidate struct {
	ID, Version   string
	Subscriptions int
	Objection     string
	Forbids       bool
	Until         time.Time
}

const maxCandidates = 100

// Explain explains the placement of a subscription, or the balancing of its group if k.Subscription is "". It does so
// by running the rules on a copy of the state.
func (rd *Reader) Explain(k model.SubscriptionKey) (Explanation, error) {
	v := rd.view()
	if err := checkGroup(v, k.Group); err != nil {
		return Explanation{}, err
	}
	d := rd.scratch(v)
	d.QuietUntil = rd.monitor.GraceUntil(d.Now)
	if isLeftToWorkers(v, k) {
		e := explainWatched(d, k)
		e.Summary = withLostMessages(e.Summary, v, k)
		return e, nil
	}
	var e placement.Explanation
	var err error
	if k.Subscription == "" {
		e = placement.ExplainBalance(d, k.Group)
	} else {
		e, err = rd.rules.Placement().Explain(d, k)
	}
	out := Explanation{Summary: withLostMessages(e.Summary, v, k), WorkerCount: len(e.Workers), Next: e.Next}
	for _, s := range e.Workers[:min(len(e.Workers), maxCandidates)] {
		out.Workers = append(out.Workers, Candidate{
			ID: s.Worker.ID, Version: s.Worker.Version(), Subscriptions: v.Placements.Count(k.Group, s.Worker.ID),
			Objection: s.Objection, Forbids: s.Forbids, Until: s.Until,
		})
	}
	return out, err
}
