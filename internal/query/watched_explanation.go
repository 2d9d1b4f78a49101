package query

import (
	"fmt"
	"slices"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/rules/outages"
	"github.com/coordsvc/coordsvc/internal/state"
)

// isLeftToWorkers reports whether the workers choose who runs a subscription. If k has no subscription, it answers for
// the whole group.
func isLeftToWorkers(v *state.State, k model.SubscriptionKey) bool {
	if x := v.Placements.Get(state.Name(k.Group, k.Subscription)); x != nil {
		return isWatched(v, k.Group) && !isPlaced(v, x) && x.Pause == nil
	}
	return isUndeclared(v, k) ||
		isWatched(v, k.Group) && (k.Subscription == "" || v.Peers.OrphanOwner(k.Group, k.Subscription) != nil)
}

// explainWatched describes the state of watched work. The service makes no placement decision there that it could
// explain.
func explainWatched(d *state.Draft, k model.SubscriptionKey) Explanation {
	v := &d.State
	if job := v.Jobs.Of(k.Group, k.Subscription); job != nil {
		return explainJob(d, job)
	}
	healthy := healthyIn(v, k.Group)
	e := Explanation{
		Summary: "The workers of this group choose their own work, so coordsvc moves nothing.", WorkerCount: healthy.Len,
	}
	for _, p := range healthy.First(maxCandidates) {
		c := Candidate{ID: p.ID, Version: p.Version(), Subscriptions: len(p.Serves), Forbids: true}
		c.Objection = "chooses its own work"
		if slices.Contains(p.Serves, k.Subscription) {
			c.Objection = "reports it"
		}
		e.Workers = append(e.Workers, c)
	}
	if k.Subscription != "" {
		status := health.Of(v, d.Now, k)
		e.Summary = watchedSummary(v, k, &status) + crashSummary(v, k) + " " + e.Summary
		e.Next = watchedSteps(d, k, &status)
	}
	return e
}

func watchedSummary(v *state.State, k model.SubscriptionKey, status *health.Status) string {
	ids, _ := firstIDs(v.Peers.Serving(k.Group, k.Subscription))
	former := leftBy(v, k)
	switch {
	case len(ids) > 0 && status.Cause != "":
		return fmt.Sprintf("It runs on %s, but %s.", strings.Join(ids, ", "), status.Cause)
	case len(ids) > 0:
		return fmt.Sprintf("It runs on %s.", strings.Join(ids, ", "))
	case former == nil:
		return "No worker reports it."
	case former.WorksInDrain():
		return fmt.Sprintf("It is handing over, because %s is draining.", former.ID)
	case former.Status == model.StatusStale:
		return fmt.Sprintf("It is without a worker, because %s went stale.", former.ID)
	case former.Status == model.StatusTerminated:
		return fmt.Sprintf("It is without a worker, because %s has %s.", former.ID,
			former.Status.Word(former.Drain.Intent))
	}
	return fmt.Sprintf("It is without a worker, because %s no longer reports it.", former.ID)
}

// crashSummary returns a sentence about a subscription's recent crashes with a leading space, or "" if there are none.
func crashSummary(v *state.State, k model.SubscriptionKey) string {
	streak := v.Crashes.Of(k.Group, k.Subscription)
	if !streak.IsOpen() {
		return ""
	}
	return " Its workers " + streak.String() + "."
}

func watchedSteps(d *state.Draft, k model.SubscriptionKey, status *health.Status) (next []Step) {
	v := &d.State
	needed := v.Wanted(k.Group, k.Subscription) || isUndeclared(v, k) // a dismissed subscription is not needed
	if !needed || v.Peers.Served(k.Group, k.Subscription, "") {
		return nil
	}
	if former := leftBy(v, k); former != nil && former.Status == model.StatusDraining {
		next = append(next, Step{What: "The drain of " + former.ID + " ends.", At: former.Drain.Deadline})
	}
	if status.State == health.Waiting && !status.NeedsPerson && !status.Since.IsZero() {
		due := status.Since.Add(v.Workloads.Of(k.Group).AlertAfter)
		next = append(next, Step{What: "An alarm is raised.", At: model.Later(due, d.QuietUntil)})
	}
	if former := v.Peers.OrphanOwner(k.Group, k.Subscription); former != nil {
		if at := outages.DismissalTime(d, former.RefTo(former.Episode.Find(k.Subscription))); !at.IsZero() {
			next = append(next, Step{What: "It is dismissed, because the workload has dismiss_after.", At: at})
		}
	}
	switch c := v.Claims.Get(state.Name(k.Group, k.Subscription)); {
	case c.Active():
		return append(next, Step{What: c.Holder + " has claimed it, and should start it."})
	case v.Declared(k.Group, k.Subscription):
		return append(next, Step{What: "Start a worker that reports it, or remove it from the workload."})
	}
	next = append(next, Step{What: "Start a worker that reports it, or run `coordsvc orphans dismiss`."})
	if health.OrphansPileUp(v, k.Group) {
		next = append(next, Step{What: "Many workers have left orphans; " + health.PileUpAdvice + "."})
	}
	return next
}
