package query

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Run is a run with the address of its logs. LogsURL is "" if the workload has no template for it.
type Run struct {
	state.Run

	LogsURL string
	// Gap is for how long no other run had been going when this one started. It is nil if that is unknown.
	Gap *time.Duration
}

func withLogs(v *state.State, now time.Time, run *state.Run) Run {
	// Extend the log's range by a minute, because a crash may be noticed late. For a current run, round the end to an
	// hour, so that the page seldom changes.
	end := cmp.Or(run.EndedAt, now.Truncate(time.Hour).Add(time.Hour)).Add(time.Minute)
	w := v.Workloads.Of(run.Group)
	return Run{Run: *run, LogsURL: w.LogsOf(&model.LoggedRun{
		Group: run.Group, Subscription: run.Subscription, InstanceID: run.ID, Version: run.Version,
		From: run.Series().GrantedAt, To: end,
	})}
}

// Runs returns a subscription's runs, the newest first. The first may be still open. Every page and command takes the
// past of a subscription from here.
func (rd *Reader) Runs(k model.SubscriptionKey) []Run {
	v := rd.view()
	runs := rd.allWithLogs(v, foldCrashes(placedAndWatchedRuns(v, k)))
	var stopped time.Time
	for i := range slices.Backward(runs) {
		run := &runs[i]
		if run.ReadyAt.IsZero() {
			continue
		}
		began := run.ReadyAt
		if run.Repeats != nil {
			began = run.Repeats.GrantedAt
		}
		if !stopped.IsZero() {
			run.Gap = new(max(began.Sub(stopped), 0))
		}
		stopped = model.Later(stopped, cmp.Or(run.EndedAt, rd.now()))
	}
	return runs
}

// foldCrashes lets the last of a worker's consecutive early crashes stand for all of them.
func foldCrashes(newestFirst []state.Run) (rows []state.Run) {
	isEarlyCrash := func(run *state.Run) bool {
		return run.End == model.RunCrashed && run.EndedAt.Sub(run.GrantedAt) < state.SteadyAfter
	}
	for _, run := range slices.Backward(newestFirst) {
		if n := len(rows); n > 0 && isEarlyCrash(&run) {
			if previous := &rows[n-1]; isEarlyCrash(previous) && previous.ID == run.ID && run.FailsLike(previous) {
				run.Absorb(previous)
				rows = rows[:n-1]
			}
		}
		rows = append(rows, run)
	}
	slices.Reverse(rows)
	return rows
}

func placedAndWatchedRuns(v *state.State, k model.SubscriptionKey) []state.Run {
	runs := runsOf(v, k)
	if x := v.Placements.LookUp(k.Group, k.Subscription); x == nil || !isPlaced(v, x) {
		runs = slices.Concat(runs, deploys.RunsOf(v, k.Group, k.Subscription))
		slices.SortStableFunc(runs, func(a, b state.Run) int { return b.GrantedAt.Compare(a.GrantedAt) })
	}
	return runs
}

func (rd *Reader) allWithLogs(v *state.State, stored []state.Run) (runs []Run) {
	for _, run := range stored {
		runs = append(runs, withLogs(v, rd.now(), &run))
	}
	return runs
}

func runsOf(v *state.State, k model.SubscriptionKey) []state.Run {
	runs := v.Runs.Of(k.Group, k.Subscription)
	x := v.Placements.Get(state.Name(k.Group, k.Subscription))
	if !x.Owned() || x.Run.End.Bad() { // a failed run is added to the history before its owner has stopped
		return runs
	}
	open := x.CurrentRun()
	open.End = ""
	open.Detail = ""
	if len(runs) > 0 && runs[0].Token == open.Token { // it was resumed after its worker was cut off
		runs = runs[1:]
	}
	return append([]state.Run{open}, runs...)
}

// runningSince returns since when a watched worker has run a subscription, the longest if there are several, or zero.
func runningSince(v *state.State, k model.SubscriptionKey) (since time.Time) {
	const sampled = 3
	for _, p := range v.Peers.Runners(k.Group, k.Subscription, sampled) {
		if began := p.RunStartOf(k.Subscription); !p.Waits && p.MayHaveRuns() {
			since = model.Earlier(cmp.Or(since, began), began)
		}
	}
	return since
}

// wasDownAt reports whether some runs show that their subscription did not work at a time.
func wasDownAt(runs []state.Run, at time.Time) bool {
	beganBefore := func(run state.Run) bool { return !run.Series().GrantedAt.After(at) }
	worked := func(run state.Run) bool {
		return run.Worked() && run.Repeats == nil && !run.ReadyAt.After(at) && (run.End == "" || run.EndedAt.After(at))
	}
	return slices.ContainsFunc(runs, beganBefore) && !slices.ContainsFunc(runs, worked)
}
