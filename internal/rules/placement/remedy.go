package placement

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxAbandoned limits the length of Placement.Abandoned. Each forced handover adds one process to that list.
const maxAbandoned = 10

// maxPastPauses limits the length of Placement.PastPauses.
const maxPastPauses = 3

// hasEffect reports whether an operator's action, such as a pause, would change a subscription in its current state.
func hasEffect(d *state.Draft, m model.Remedy, until time.Time, x *state.Placement) bool {
	switch m.Kind {
	case model.RemedyPause:
		return !m.InBulk || x.Pause == nil || x.Pause.EndsBefore(until)
	case model.RemedyResume:
		return !m.InBulk || x.Pause != nil
	case model.RemedyRetry:
		return x.Pause == nil && (x.Resting || !x.NotBefore.IsZero())
	case model.RemedyRestart:
		return x.Running() || x.IsWorking()
	case model.RemedyRun:
		return x.Pause == nil && d.StepOf(x, d.Now) != nil
	case model.RemedyUnpin:
		return x.PinnedTo != ""
	case model.RemedyForce:
		return x.Phase == model.PhaseStopping
	}
	return false
}

// ApplyRemedy applies an operator's order to a group's subscriptions. It skips those that are unknown, or to which the
// remedy does not apply. It returns the names that it changed, and those that did not fit into the ledger entry.
func (r Rules) ApplyRemedy(d *state.Draft, group string, names []string, m model.Remedy) (changed, rest []string) {
	var until time.Time
	if m.Length > 0 {
		until = d.Now.Add(m.Length).UTC()
	}
	var resumed []string
	stalls := peers.StallsBySubscription(d, group)
	for i, name := range names {
		if len(changed) > 0 && d.HalfFull() {
			rest = names[i:]
			break
		}
		old := placementOf(d, group, name)
		if old == nil || !hasEffect(d, m, until, old) {
			continue
		}
		o := placementUpdate{Placement: new(*old), r: r, d: d}
		o.applyRemedy(m, until)
		d.PutPlacement(o.Name(), o.Placement)
		changed = append(changed, name)
		if m.Kind == model.RemedyPause {
			peers.EndStalls(d, stalls[name])
		}
		if m.Kind == model.RemedyResume && (old.Pause != nil || old.Resting) {
			resumed = append(resumed, name)
		}
	}
	if m.Kind == model.RemedyPause && len(changed) > 0 {
		d.Emit(model.EventSubscriptionPaused, model.EventData{
			Group: group, Subscriptions: changed, Reason: m.Reason, Deadline: model.OptionalTime(until),
		})
	}
	if len(resumed) > 0 {
		d.Emit(model.EventSubscriptionResumed,
			model.EventData{Group: group, Subscriptions: resumed, Reason: "operator"})
	}
	return changed, rest
}

func (o *placementUpdate) applyRemedy(m model.Remedy, until time.Time) {
	switch m.Kind {
	case model.RemedyPause:
		o.pause(m.Reason, until)
	case model.RemedyResume:
		o.endPause()
		if !m.InBulk {
			o.forgetBadRuns()
			o.PinnedTo = ""
		}
	case model.RemedyRetry:
		o.endBackoff()
		o.AwaitsReturn = false
	case model.RemedyRestart:
		o.restart()
	case model.RemedyRun:
		o.ExtraStep = o.d.Number
		o.applyRemedy(model.Remedy{Kind: model.RemedyRetry}, until)
	case model.RemedyUnpin:
		o.PinnedTo = ""
	case model.RemedyForce:
		o.forceHandover()
	}
}

func (o *placementUpdate) pause(reason string, until time.Time) {
	since := o.d.Now.UTC()
	if o.Pause != nil {
		since = o.Pause.Since
	}
	o.Pause = &state.Pause{Reason: reason, Since: since, Until: until}
	o.ExtraStep = 0
	o.overrideMoveReason(model.RunPaused, reason)
}

func (o *placementUpdate) endPause() {
	if o.Pause == nil {
		return
	}
	earlier := o.PastPauses[max(0, len(o.PastPauses)-maxPastPauses+1):]
	o.PastPauses = append(slices.Clone(earlier), state.Period{From: o.Pause.Since, To: o.d.Now.UTC()})
	o.Pause = nil
}

// forgetBadRuns forgets a subscription's bad runs, and ends its waits.
func (o *placementUpdate) forgetBadRuns() {
	o.Reset()
	o.endBackoff()
	o.AwaitsReturn = false
}

// restart stops the subscription, and moves it to another worker if there is one. It chooses that worker before the
// stop, because afterwards the old owner would have the lowest load, and be chosen again.
func (o *placementUpdate) restart() {
	next := ""
	if to := o.bestWorker(choice.ToMove); to != nil {
		next = to.ID
	}
	if step := o.d.Checkpoints.Get(o.Name()).Step(); step.IsDueImplausiblyLate(o.d.Now) {
		o.OversleptToken = o.Token
	}
	by := "by " + cmp.Or(o.d.Actor, "an operator")
	o.overrideMoveReason(model.RunRestarted, by)
	o.revoke(next, model.RunRestarted, by)
}

// forceHandover frees a subscription whose owner does not stop. Only the fencing token then protects the data from that
// owner.
func (o *placementUpdate) forceHandover() {
	earlier := o.Abandoned[max(0, len(o.Abandoned)-maxAbandoned+1):]
	o.Abandoned = append(slices.Clone(earlier), o.Owner)
	if !o.Run.End.Bad() {
		o.Run.End = model.RunForced
		o.Run.Detail = o.d.Actor
	}
	o.makeFree()
}
