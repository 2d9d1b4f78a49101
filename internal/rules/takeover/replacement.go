package takeover

import (
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A replacement asks for all of its subscriptions at once, and gets nothing until all that need it may start. So
// duplicates cannot split the work, and one that dies while it waits blocks nobody. It gets no fencing token, because a
// token would lock out the ordinary worker that returns with the token 0. The first row that applies wins:
//
//	the subscription's former worker                                       a replacement starts
//	---------------------------------------------------------------------  ------------------------------
//	left no open orphan, or the work is placed, paused or claimed          never
//	was a run of a job                                                     never
//	was a replacement whose program has ended by itself (graceful)         never
//	was a replacement that failed, or the second in a row to crash early   after the alarm
//	crashed, failed or was preempted, as a replacement that hands back is  as soon as it has stopped
//	was a replacement that was asked to stop                               after the alarm
//	left in order or dropped the work, in a group with dismiss_after       never
//	left in order or dropped the work                                      after the alarm
//
// After all workers have fallen silent together, they first get time to be heard again: see rules/peers/cut.go.

// afterAlarm is how long a replacement waits beyond alert_after, so that the alarm is sent before its cause ends.
const afterAlarm = 2 * time.Second

// Replace lets a replacement start, if decideReplacement does. Repeating the call returns the same subscriptions.
func (r Rules) Replace(d *state.Draft, k model.PeerKey, subs []string) (model.ReplacementDecision, error) {
	decision, err := r.decideReplacement(d, k, subs)
	if err != nil || decision.Outcome != model.ReplacementStarts || d.Peers.Get(state.PeerName(k)) != nil {
		return decision, err
	}
	former := d.Peers.OrphanOwner(k.Group, decision.Subscriptions[0])
	lost := lostWorkersOf(d, k.Group, decision.Subscriptions)
	as := state.Replacement{
		For: lost[0], AlsoFor: lost[1:], Number: d.Number,
		AfterFailure: former.IsReplacement() && (former.AnnouncedFailure() || crashedEarly(former)),
	}
	return decision, r.peers().StartReplacement(d, k, decision.Subscriptions, as)
}

// lostWorkersOf returns the first few ordinary workers that had some orphaned subscriptions last.
func lostWorkersOf(d *state.Draft, group string, subs []string) (ids []string) {
	const named = 10
	for _, sub := range subs {
		former := d.Peers.OrphanOwner(group, sub)
		if former.IsReplacement() {
			ids = append(ids, state.Without(former.Replacement.Workers(), ids)...)
		} else if !slices.Contains(ids, former.ID) {
			ids = append(ids, former.ID)
		}
		if len(ids) >= named {
			return ids[:named]
		}
	}
	return ids
}

// decideReplacement says what a replacement should do about some subscriptions.
func (r Rules) decideReplacement(d *state.Draft, k model.PeerKey, subs []string) (model.ReplacementDecision, error) {
	switch p := d.Peers.Get(state.PeerName(k)); {
	case p == nil:
	case !p.IsReplacement():
		return model.ReplacementDecision{}, fmt.Errorf(
			"%w: %s is the id of an ordinary worker; give each replacement a new id", model.ErrClaimantUnfit, p.ID)
	case p.Gone(), len(p.Serves) == 0: // its timeout has caused a new orphan.detected
		return notNeeded("its earlier grant has ended"), nil
	default:
		return model.ReplacementDecision{Outcome: model.ReplacementStarts, Subscriptions: p.Serves}, nil
	}
	var granted []string
	var refusal model.ReplacementDecision
	for _, sub := range subs {
		wanted := model.SubscriptionKey{Group: k.Group, Subscription: sub}
		one := decideSubscription(d, wanted)
		if one.Outcome != model.ReplacementNotNeeded &&
			d.Now.Before(r.peers().AwaitReturnOrSuccessor(d, peers.PeerWithOrphan(d, wanted))) {
			one = mustWait("may have a worker that has not been heard since all workers fell silent")
		}
		one.Detail = sub + " " + one.Detail
		switch one.Outcome {
		case model.ReplacementWaits:
			return one, nil
		case model.ReplacementStarts:
			granted = append(granted, sub)
		case model.ReplacementNotNeeded:
			if refusal.Outcome == "" {
				refusal = one
			}
		}
	}
	if granted == nil {
		return refusal, nil
	}
	return model.ReplacementDecision{Outcome: model.ReplacementStarts, Subscriptions: granted}, nil
}

func notNeeded(why string) model.ReplacementDecision {
	return model.ReplacementDecision{Outcome: model.ReplacementNotNeeded, Detail: why}
}

func mustWait(why string) model.ReplacementDecision {
	return model.ReplacementDecision{Outcome: model.ReplacementWaits, Detail: why}
}

// decideSubscription applies the table above. The detail continues a sentence that begins with the subscription's name.
func decideSubscription(d *state.Draft, k model.SubscriptionKey) model.ReplacementDecision {
	former := peers.PeerWithOrphan(d, k)
	// An orphan is resolved only at the end of the entry in which another worker gets its work.
	if by := peers.ServingIDs(d, k.Group, k.Subscription, ""); len(by) > 0 {
		return notNeeded("runs on " + by[0])
	}
	if former == nil || former.Episode.Find(k.Subscription).State != model.OrphanOpen {
		return notNeeded("is not an open orphan of the group " + k.Group)
	}
	o := former.RefTo(former.Episode.Find(k.Subscription))
	settings := d.Workloads.Of(k.Group)
	// Many programs exit with an error when they are asked to stop, which is still a part of a deploy.
	failed := former.AnnouncedFailure() && !former.Drain.FailedLater
	lost := !o.Dropped && (former.TimedOut() || failed || leftWith(former, model.IntentPreemption))
	failedReplacement := former.IsReplacement() &&
		(former.AnnouncedFailure() || former.Replacement.AfterFailure && crashedEarly(former))
	detected := &model.Event{
		Data: model.EventData{Group: k.Group, InstanceID: former.ID, Subscriptions: []string{k.Subscription}},
	}
	switch claim := d.Claims.Get(state.Name(k.Group, k.Subscription)); {
	case claim.Active():
		return notNeeded("is claimed by " + claim.Holder)
	case !former.IsWatched(), peers.IsOffered(&d.State, k.Group, k.Subscription), claimObstacle(&d.State, k) != nil:
		return notNeeded("is placed by coordsvc, or paused")
	case former.IsReplacement() && !lost && leftWith(former, model.IntentGraceful):
		return notNeeded("had a replacement whose program has finished")
	case !lost && !former.IsReplacement() && settings.DismissAfter > 0:
		return notNeeded("was left in order, and the workload has dismiss_after")
	case !isReady(d, k):
		return mustWait("may still run on its former worker")
	case (!lost || failedReplacement) && d.Now.Before(alarmTime(d, o).Add(afterAlarm)):
		return mustWait(fmt.Sprintf("is left to an ordinary worker for alert_after (%s)", settings.AlertAfter))
	case d.Now.Before(notify.SilencedUntil(&d.State, detected)):
		return mustWait("is covered by a silence")
	case d.Now.Before(d.QuietUntil), former.OverBus && d.BusOutages.Current() != nil:
		return mustWait("may have a worker that has not reached coordsvc since an outage")
	}
	return model.ReplacementDecision{Outcome: model.ReplacementStarts}
}

func alarmTime(d *state.Draft, o state.OrphanRef) time.Time {
	return model.Later(o.StoppedAt().Add(d.Workloads.Of(o.Group).AlertAfter), d.QuietUntil)
}

func leftWith(p *state.Peer, intent model.Intent) bool {
	return p.Drain != nil && p.Drain.Intent == intent
}

// crashedEarly reports whether a process has timed out within its first minute, as one does that keeps running out of
// memory. If each were replaced at once, the work would never be orphaned for long enough to raise an alarm.
func crashedEarly(p *state.Peer) bool {
	return p.TimedOut() && p.LastSeen.Sub(p.FirstSeen) < state.SteadyAfter
}
