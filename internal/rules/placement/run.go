package placement

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A run begins with a grant. A bad run enters the history as soon as the rules learn of it, so that its event is not
// late. Any other run enters the history when its owner has stopped.

// setRunEnd records why the current run ends. The first cause is kept.
func (o *placementUpdate) setRunEnd(end model.RunEnd, detail string) {
	if o.Run.End == "" {
		o.Run.End = end
		o.Run.Detail = model.TruncateDetail(detail)
	}
}

func (o *placementUpdate) addDetail(more string) {
	o.Run.Detail = model.TruncateDetail(strings.TrimPrefix(o.Run.Detail+"; "+more, "; "))
}

// recordRun adds the current run to the history.
func (o *placementUpdate) recordRun(endedAt time.Time) state.Run {
	run := o.CurrentRun()
	run.EndedAt = model.Later(endedAt.UTC(), model.Later(run.GrantedAt, run.ReadyAt))
	step := o.d.StepOfRun(o.Placement)
	run.Fruitless = step != nil && step.Succeeded == 0 && step.Failed > 0
	switch p := o.peer(run.ID); {
	case p == nil:
	case run.End == model.RunDrained && hasLeftUnfinished(p, run.Process):
		run.Detail = cmp.Or(run.Detail, model.UnfinishedDrain)
	case p.Process() != run.Process:
	case run.End == model.RunCrashed && p.TimedOut():
		run.Ending = model.Stale
	case run.End == model.RunDrained && p.AnnouncedFailure():
		run.Ending = model.Crashed
	}
	if run.Token >= o.ConfigRevision && !run.ReadyAt.IsZero() &&
		run.EndedAt.Sub(run.ReadyAt) >= failures.MinHealthyRun {
		o.NewConfig = false
	}
	o.store(run)
	return run
}

// hasLeftUnfinished reports whether a process is gone without finishing its drain. p is the record under its id.
func hasLeftUnfinished(p *state.Peer, process state.Process) bool {
	if p.Process() == process {
		return p.Vanished()
	}
	return p.UndoneDrain.IsUnfinished() && p.UndoneDrain.Incarnation == process.Incarnation &&
		p.FindReplaced(process.Incarnation) == nil
}

// store adds an ended run to the history. A retry that fails like the run before it takes that run's place. The first
// failure of a streak keeps its own, if that run had worked.
func (o *placementUpdate) store(run state.Run) {
	for previous := range o.d.Runs.Newest(o.Group, o.Subscription) {
		// The streak does not include this run yet.
		isRetry := o.Streak > 1 || !run.Worked() && !previous.Worked() && (o.Streak == 1 || run.Preparation)
		if run.End == model.RunFailed && isRetry && run.FailsLike(&previous) {
			run.Absorb(&previous)
		}
		break
	}
	o.d.EndRun(&run)
}

// closeRun ends the current run, after its owner has stopped or the rules have given up waiting for it.
func (o *placementUpdate) closeRun() {
	if step := o.d.StepOfRun(o.Placement); step != nil && step.CutBy != "" {
		o.addDetail("its step was cut by " + step.CutBy)
	}
	switch p := o.peer(o.Owner.ID); {
	case o.Run.End.Bad(): // it is recorded already
	case p != nil && p.Status == model.StatusStale:
		o.addDetail("its worker did not confirm the stop")
		o.recordRun(model.Later(p.LastSeen, p.DisconnectedAt))
	default:
		o.recordRun(o.d.Now)
	}
	o.Run = state.RunState{}
}

// correctCrash changes a crash in the history to cut_off, because its process is back.
func (o *placementUpdate) correctCrash(token uint64) {
	if run, found := o.d.Runs.Find(o.Group, o.Subscription, token); found {
		run.End = model.RunCutOff
		o.d.EndRun(&run)
	}
}

// keptRuns limits the history of all subscriptions together.
const keptRuns = 200_000

// ForgetRuns deletes old history records while there are more than keptRuns runs. It also deletes superseded
// records. It acts only if the ledger entry ends a run, so pruning never causes a write of its own.
func ForgetRuns(d *state.Draft) {
	if len(d.EndedRuns()) == 0 {
		return
	}
	limit := quota.Limit{Resource: model.ResourceRuns, Most: keptRuns - len(d.EndedRuns())}
	for cut := range quota.Trim(d, d.Runs.ByAge(), limit) {
		d.ForgetRuns(cut)
	}
	for name := range state.WhileRoom(d, d.DirtyRuns()) {
		if d.Runs.Superseded(name) {
			d.ForgetRuns(state.Trim{Record: name, Whole: true})
		}
	}
}

// After reportedRuns failures in a row, the event run.failed is emitted for a subscription at most once in each
// reportEvery. The run history and the metric still count every failure.
const (
	reportedRuns = 3
	reportEvery  = time.Minute
)

func (o *placementUpdate) reportBadRuns(ended []state.Run, badRuns *failureBatch) {
	for i := range ended {
		due := len(o.FailureStatus().FailedAttempts()) <= reportedRuns || o.d.Now.Sub(o.ReportedAt) >= reportEvery
		if ended[i].End.Bad() && due {
			o.ReportedAt = o.d.Now.UTC()
			badRuns.add(o.d, &ended[i])
		}
	}
}

// failureBatch merges the bad runs of one worker into one run.failed event.
type failureBatch []model.EventData

// maxBatchedWorkers is the most events that a failureBatch holds before it emits them. The ledger entry's size includes
// only emitted events, so a larger batch could overfill the entry.
const maxBatchedWorkers = 10

func (b *failureBatch) add(d *state.Draft, run *state.Run) {
	i := slices.IndexFunc(*b, func(e model.EventData) bool {
		return e.Group == run.Group && e.InstanceID == run.ID && e.Incarnation == run.Incarnation && e.End == run.End
	})
	if i >= 0 {
		(*b)[i].Subscriptions = append((*b)[i].Subscriptions, run.Subscription)
		return
	}
	if len(*b) == maxBatchedWorkers {
		b.emit(d)
	}
	*b = append(*b, model.EventData{
		Group: run.Group, InstanceID: run.ID, Incarnation: run.Incarnation, Subscriptions: []string{run.Subscription},
		Version: run.Version, End: run.End, WorkerEnd: run.WorkerEnding(), Detail: run.Detail,
	})
}

func (b *failureBatch) emit(d *state.Draft) {
	for i := range *b {
		d.Emit(model.EventRunFailed, (*b)[i])
	}
	*b = nil
}
