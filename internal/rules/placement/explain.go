package placement

import (
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Explanation says why a subscription is where it is, and what happens next. It is computed by running the rules on a
// scratch copy.
type Explanation struct {
	// Summary says why a subscription is where it is, or why balancing moves nothing.
	Summary string
	// Workers are in the order in which they would get the work.
	Workers []choice.WorkerRanking
	// Next lists what will happen, the earliest first. Items without a time come last.
	Next []UpcomingStep
}

// Explain evaluates a subscription, and explains the result. It changes d, which must be a scratch copy.
func (r Rules) Explain(d *state.Draft, k model.SubscriptionKey) (Explanation, error) {
	x := placementOf(d, k.Group, k.Subscription)
	if x == nil {
		return Explanation{}, model.NotFound("declared or offered subscription", k.Group+"/"+k.Subscription)
	}
	purpose := choice.ToRun
	switch {
	case awaitsNewVersionRetry(x):
		purpose = choice.ToTry
	case x.Running():
		purpose = choice.ToMove
	}
	e := Explanation{Summary: summaryOf(&d.State, x), Workers: newChoice(d, x, purpose).Explain()}
	if limit := r.ServiceLimit(&d.State, x.Group); limit > 0 && Obstacle(&d.State, x) == "no_room" &&
		d.Placements.Owned(x.Group) >= d.Peers.TotalCapacity(x.Group) {
		e.Summary += fmt.Sprintf(" The service's --max-subscriptions limits each worker to %d.", limit)
	}
	if x.VersionFailures != nil {
		e.Summary += fmt.Sprintf(" Its bad runs on the new version count against the rollout: %d so far.",
			len(x.VersionFailures.At))
	}
	o := r.newPlacementUpdate(d, x)
	o.next = &e.Next
	o.reconcile(new(eventBatch), new(failureBatch))
	if step := d.StepOf(x, d.Now); step != nil && x.Pause == nil && step.DueAt.After(d.Now) {
		e.Next = append(e.Next, UpcomingStep{What: "Its next step is due.", At: step.DueAt})
	}
	if x.Next != "" && x.Owned() {
		e.Next = append(e.Next, UpcomingStep{What: "It goes to " + x.Next + "."})
	}
	slices.SortStableFunc(e.Next, func(a, b UpcomingStep) int {
		if a.At.IsZero() != b.At.IsZero() {
			return b.At.Compare(a.At)
		}
		return a.At.Compare(b.At)
	})
	return e, nil
}

func reasonTexts() map[state.Reason]string {
	return map[state.Reason]string{
		"":                "That worker had the least load",
		state.ForBalance:  "Balancing moved it there",
		state.ForRoom:     "It moved there to make room for another subscription",
		state.ForSwap:     "That worker made room for it",
		state.ForOperator: "An operator moved it there",
		state.ForTry:      "It moved there to try the new version again",
		state.ForReturn:   "It waited for the return of that worker",
		state.ForAdoption: "That worker was running it already",
		state.ForRestart:  "It was restarted on the worker that had it",
	}
}

func obstacleTexts() map[string]string {
	return map[string]string{
		"resting":         "It rests, because it seems to crash its workers.",
		"awaiting_return": "It waits for the return of its last owner.",
		"failing":         "It keeps failing, and waits for its next try.",
		"failed":          "Its last run has failed, and it waits for its next try.",
		"claimed":         "A worker has claimed it.",
		"gathering":       "It waits for more workers to report, because its group is new or was restored.",
		"no_room":         "No worker can take it now.",
		"no_worker":       "No healthy worker offers it.",
	}
}

func summaryOf(s *state.State, x *state.Placement) string {
	switch {
	case x.Owned():
		why := reasonTexts()[x.Reason]
		if objection, found := x.Reason.Objection(); found {
			why = "The objection to a worker with less load was that it " + objection
		}
		doing := map[model.Phase]string{
			model.PhaseServing: model.WordRunning + " on", model.PhaseStarting: model.WordHandingOver + " to",
			model.PhaseStopping: model.WordHandingOver + " from",
		}[x.Phase]
		summary := fmt.Sprintf("It is %s %s. %s.", doing, x.Owner.ID, why)
		if x.Failing() && x.DownSince.IsZero() {
			summary += fmt.Sprintf(" It makes progress, but its last %d runs have failed or crashed.", x.Streak)
		}
		return summary
	case x.Pause != nil:
		return "An operator has paused it."
	case s.Workloads.Of(x.Group).WatchOnly:
		return "Its workload has placement turned off."
	case len(runnersOf(s, x)) > 0:
		return "A worker runs it that did not get it from coordsvc."
	}
	if words, found := obstacleTexts()[Obstacle(s, x)]; found {
		return words
	}
	return "It has no owner."
}

// ExplainBalance says what balancing does in a group, and which workers can get work from it. It changes d, which must
// be a scratch copy.
func ExplainBalance(d *state.Draft, group string) Explanation {
	e := Explanation{Workers: choice.InGroup(&d.State, d.Now, group).Explain()}
	var until time.Time
	e.Summary, until = balanceSummary(d, group)
	if !until.IsZero() {
		e.Next = []UpcomingStep{{"Balancing looks again.", until.UTC()}}
	}
	return e
}

func balanceSummary(d *state.Draft, group string) (words string, until time.Time) {
	if d.Fleets.Get(group) == nil {
		return "The group has no worker.", until
	}
	uneven := false
	for busiest := range d.WorkersByLoad(group) {
		uneven = maxWeight(d, group, d.Placements.Load(group, busiest.ID), d.LeastLoad(group)) > 0
		break
	}
	words, until = choice.BalanceWait(&d.State, d.Now, group)
	switch {
	case !uneven:
		return "The loads are even enough.", time.Time{}
	case words != "":
		return "Balancing waits, because " + words + ".", until
	}
	if x, to := findMove(d, group, map[string]bool{}); x != nil {
		return fmt.Sprintf("Balancing moves %s from %s to %s.", x.Subscription, x.Owner.ID, to.ID), time.Time{}
	}
	c := choice.InGroup(&d.State, d.Now, group)
	if to := c.LeastLoadedAllowed(); to == nil || d.Placements.Load(group, to.ID) > d.LeastLoad(group) {
		return "Balancing waits, because the least loaded worker cannot get work yet.", d.NextCheck(group)
	}
	return "No subscription can move: those on the busier workers are new, failing, pinned, too heavy, " +
		"or not offered by the others.", d.NextCheck(group)
}
