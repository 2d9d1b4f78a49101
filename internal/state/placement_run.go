package state

import (
	"cmp"
	"iter"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Run is one period in which one process owns a subscription, under one fencing token.
type Run struct {
	Group        string `json:"group"`
	Subscription string `json:"subscription"`
	Process
	Token uint64 `json:"token"`
	// Preparation is true if the process failed while it was preloading the subscription, before it became the owner.
	// Token is then used only for sorting.
	Preparation bool `json:"preparation,omitempty"`
	RunState
	// EndedAt is zero until the run has ended. After a crash, it is when the worker was last seen or connected.
	EndedAt time.Time `json:"ended_at,omitzero"`
	// Fruitless is true if the run has tried steps, and none of them has succeeded.
	Fruitless bool `json:"fruitless,omitempty"`
	// Repeats is set if the run also stands for earlier ones that have failed in the same way.
	Repeats *Repeats `json:"repeats,omitempty"`
}

// GivenToken returns the fencing token that the process got, or 0.
func (r *Run) GivenToken() uint64 {
	if r.Preparation {
		return 0
	}
	return r.Token
}

// RunState is the part of a Run that its Placement keeps while the run lasts.
type RunState struct {
	// Version is the owner's label "version" at the time of the grant.
	Version string `json:"version,omitempty"`
	// StartedAt is when the owner's process started. It is set only if Version is "".
	StartedAt time.Time `json:"started_at,omitzero"`
	GrantedAt time.Time `json:"granted_at,omitzero"`
	// ReadyAt is when the owner first reported the subscription as running, or zero.
	ReadyAt time.Time `json:"ready_at,omitzero"`
	// End is set as soon as the owner is told to stop, or is lost.
	End model.RunEnd `json:"end,omitempty"`
	// Detail is the handler's error, or the cause of a move.
	Detail string `json:"detail,omitempty"`
	// Ending is set if the worker went stale in a crashed run, or crashed in a drained one. Read it with WorkerEnding.
	Ending model.Ending `json:"ending,omitempty"`
}

// WorkerEnding says how the worker's process ended, if that is what ended the run. Otherwise it returns "".
func (r *RunState) WorkerEnding() model.Ending {
	switch r.End { //nolint:exhaustive // the worker outlives the other ends
	case model.RunCrashed:
		return cmp.Or(r.Ending, model.Crashed)
	case model.RunDrained:
		return cmp.Or(r.Ending, model.Stopped)
	}
	return ""
}

// UnlabelledStart returns when the worker's process started if it has no version label, and otherwise zero. The start
// time then tells old workers from new ones.
func (p *Peer) UnlabelledStart() time.Time {
	if p.Version() != "" {
		return time.Time{}
	}
	return p.StartedAt
}

// hasRun reports whether the run has done the work for any time.
func (r *Run) hasRun() bool { return !r.ReadyAt.IsZero() && !r.Fruitless }

// Worked reports whether the run has shown that its worker can do the work. One that failed or crashed soon after its
// start has not, and neither has a fruitless one.
func (r *Run) Worked() bool {
	return r.hasRun() && (!r.End.Bad() || r.EndedAt.Sub(r.ReadyAt) >= failures.MinHealthyRun)
}

// LeavesGap reports whether the time after the run counts as a gap. It does not after a pause, or if the worker was
// only cut off and worked on.
func (r *Run) LeavesGap() bool { return r.End != model.RunPaused && r.End != model.RunCutOff }

// CurrentRun returns the run of the placement's owner.
func (x *Placement) CurrentRun() Run {
	return Run{Group: x.Group, Subscription: x.Subscription, Process: x.Owner, Token: x.Token, RunState: x.Run}
}

// EntryRuns holds all runs that ended in one ledger entry. An entry can hold only a limited number of records. So the
// runs share one record, which leaves the others for placements.
type EntryRuns struct {
	Runs []Run `json:"runs"`
}

// afterLoad saves memory in a decoded record. Most of its runs have the same worker, and can share their strings.
func (r *EntryRuns) afterLoad() {
	r.Runs = slices.Clone(r.Runs) // drop the spare capacity
	for i := 1; i < len(r.Runs); i++ {
		run := &r.Runs[i]
		previous := &r.Runs[i-1]
		intern(&run.Group, previous.Group)
		intern(&run.Process, previous.Process)
		intern(&run.Version, previous.Version)
		intern(&run.End, previous.End)
		intern(&run.Detail, previous.Detail)
	}
}

func intern[T comparable](own *T, other T) {
	if *own == other {
		*own = other
	}
}

// Runs is the history: the table of ended runs, keyed by ledger entry number. A correction writes a run again. If a run
// appears in several records, the newest record applies.
type Runs struct {
	Table[*EntryRuns]

	// bySubscription sorts a subscription's runs, the newest first.
	bySubscription table.Index
	byGroup        table.Index
}

// RunsKept is how many ended runs of one subscription the history keeps.
const RunsKept = 20

func newRuns() Runs {
	t := Runs{Table: newTable[EntryRuns](extensionPrefix+"runs", timesStay)}
	t.bySubscription = addIndex(&t.Table, func(r *EntryRuns, keys *table.Keys) {
		for i := range r.Runs {
			run := &r.Runs[i]
			keys.Add(run.Group, run.Subscription, descending(run.place()))
		}
	})
	t.byGroup = addIndex(&t.Table, func(r *EntryRuns, keys *table.Keys) {
		for i := range r.Runs {
			keys.Add(r.Runs[i].Group)
		}
	})
	return t
}

// ByAge returns a view of the table by age and group, which is used to delete the oldest runs.
func (t *Runs) ByAge() History { return History{rows: &t.Rows, byGroup: t.byGroup} }

// Newest yields the ended runs of a subscription, the newest first.
func (t *Runs) Newest(group, sub string) iter.Seq[Run] {
	return func(yield func(Run) bool) {
		left := RunsKept
		for key := range t.Span(t.bySubscription, group, sub).Parts() {
			run, _ := t.Find(group, sub, fromDescending(key))
			left--
			if !yield(run) || left == 0 {
				return
			}
		}
	}
}

// Last returns the run that has ended last in a group, or nil.
func (t *Runs) Last(group string) *Run {
	if name, found := t.Span(t.byGroup, group).Last("\xff"); found {
		runs := t.Get(name).Runs
		for i := range slices.Backward(runs) {
			if runs[i].Group == group {
				return &runs[i]
			}
		}
	}
	return nil
}

// Of returns the runs that Newest yields.
func (t *Runs) Of(group, sub string) []Run { return slices.Collect(t.Newest(group, sub)) }

// Find looks up an ended run by its token, or by that of the first run that it stands for.
func (t *Runs) Find(group, sub string, token uint64) (_ Run, found bool) {
	if name, stored := t.recordOf(group, sub, token); stored {
		runs := t.Get(name).Runs
		for i := range slices.Backward(runs) {
			if runs[i].place() == token && runs[i].Subscription == sub && runs[i].Group == group {
				return runs[i], true
			}
		}
	}
	return Run{}, false
}

// recordOf returns the name of the newest record with a run.
func (t *Runs) recordOf(group, sub string, token uint64) (name string, found bool) {
	return t.Span(t.bySubscription, group, sub, descending(token)).Last("\xff")
}

// newestSuperseded returns the token of a subscription's newest run that is beyond the RunsKept most recent ones, or 0.
func (t *Runs) newestSuperseded(group, sub string) uint64 {
	newer := 0
	for key := range t.Span(t.bySubscription, group, sub).Parts() {
		if newer == RunsKept {
			return fromDescending(key)
		}
		newer++
	}
	return 0
}

// Superseded reports whether a record exists, but is in no subscription's history: each of its runs was written again,
// or is beyond the RunsKept most recent runs of its subscription.
func (t *Runs) Superseded(name string) bool {
	r := t.Get(name)
	return r != nil && !slices.ContainsFunc(r.Runs, func(run Run) bool {
		newest, _ := t.recordOf(run.Group, run.Subscription, run.place())
		return newest == name && run.place() > t.newestSuperseded(run.Group, run.Subscription)
	})
}

// EndRun adds a run to the history, or corrects one that is there.
func (d *Draft) EndRun(run *Run) {
	const fixedBytes, repeatsBytes = 250, 110
	d.endedRuns = append(d.endedRuns, *run)
	d.runBytes += fixedBytes + len(run.Group) + len(run.Subscription) + len(run.ID) + len(run.Incarnation) +
		len(run.Version) + len(run.Detail)
	if run.Repeats != nil {
		d.runBytes += repeatsBytes + len(run.Repeats.Detail)
	}
}

// EndedRuns returns the runs that the ledger entry adds to the history.
func (d *Draft) EndedRuns() []Run { return d.endedRuns }

// recordRuns writes the ended runs as one record. It queues the older records that they may have superseded.
func (d *Draft) recordRuns() {
	if len(d.endedRuns) == 0 {
		return
	}
	put(d, &d.Runs.Table, SortableUint(d.Number), &EntryRuns{slices.Clone(d.endedRuns)})
	for i := range d.endedRuns {
		run := &d.endedRuns[i]
		for _, token := range []uint64{d.Runs.newestSuperseded(run.Group, run.Subscription), run.place()} {
			for name := range d.Runs.KeysUnder(d.Runs.bySubscription, run.Group, run.Subscription, descending(token)) {
				if name != SortableUint(d.Number) {
					d.dirtyRuns.Insert(name)
				}
			}
		}
	}
}

// DirtyRuns pops and yields the names of the history's records that may be superseded.
func (d *Draft) DirtyRuns() iter.Seq[string] { return popAll(&d.dirtyRuns) }

// ForgetRuns deletes runs from the history.
func (d *Draft) ForgetRuns(c Trim) {
	rest := &EntryRuns{}
	for _, run := range d.Runs.Get(c.Record).Runs {
		if !c.covers(run.Group) {
			rest.Runs = append(rest.Runs, run)
		}
	}
	if len(rest.Runs) == 0 {
		rest = nil
	}
	put(d, &d.Runs.Table, c.Record, rest)
}

// Repetitive marks the record for compression at any size.
func (*EntryRuns) Repetitive() {}
