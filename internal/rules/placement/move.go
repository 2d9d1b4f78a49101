package placement

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/choice"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Move begins an operator's move of a subscription, and pins it to its next owner. If to is "", the rules choose that
// worker. It returns the changed record.
func (r Rules) Move(d *state.Draft, k model.SubscriptionKey, to string) (*state.Placement, error) {
	old := placementOf(d, k.Group, k.Subscription)
	if old == nil || old.Retired {
		return nil, model.NotFound("declared or offered subscription", k.Group+"/"+k.Subscription)
	}
	o := placementUpdate{Placement: new(*old), r: r, d: d}
	target, obstacle := o.moveTarget(to)
	if obstacle != "" {
		return nil, model.UnmovableError(obstacle)
	}
	o.recordChoice(target, state.ForOperator)
	o.PinnedTo = target.ID
	o.PrepareAfter = time.Time{}
	switch {
	case !o.Running():
		o.endBackoff()
		o.AwaitsReturn = false
		o.setNext(target.ID)
	case target.ID == o.Owner.ID:
		o.cancelPreparation()
	case target.ID != o.Preparer():
		o.moveTo(target, "by "+cmp.Or(d.Actor, "an operator"))
	}
	d.PutPlacement(o.Name(), o.Placement)
	return o.Placement, nil
}

// moveTarget returns the target worker of an operator's move, or else the reason why the move is impossible.
func (o *placementUpdate) moveTarget(id string) (to *state.Peer, obstacle string) {
	s := &o.d.State
	switch {
	case o.Pause != nil:
		return nil, "it is paused; resume it first"
	case s.Workloads.Of(o.Group).WatchOnly:
		return nil, "its workload has placement turned off"
	case !o.Owned() && (len(runnersOf(s, o.Placement)) > 0 || takeover.HeldByClaim(s, o.Name())):
		return nil, "a worker runs or has claimed it, and did not get it from coordsvc"
	case id != "":
		return o.peer(id), o.obstacleOn(id)
	case o.Next != "" && o.Next != o.Owner.ID && o.obstacleOn(o.Next) == "": // it is moving already
		return o.peer(o.Next), ""
	}
	to = o.newChoice(choice.ToMove).Best()
	if to == nil {
		return nil, "no other healthy worker offers it and has room"
	}
	return to, ""
}

// obstacleOn returns why a worker cannot take the subscription, or "".
func (o *placementUpdate) obstacleOn(id string) string {
	p := o.peer(id)
	if p == nil {
		return fmt.Sprintf("the group has no worker %q", id)
	}
	if words := o.newChoice(choice.ToObey).Refusal(p); words != "" {
		return fmt.Sprintf("%q %s", id, words)
	}
	return ""
}

// MoveTargets returns up to limit other workers that can take a subscription, the least loaded first.
func (r Rules) MoveTargets(d *state.Draft, k model.SubscriptionKey, limit int) (ids []string) {
	o := placementUpdate{Placement: placementOf(d, k.Group, k.Subscription), r: r, d: d}
	if o.Placement == nil {
		return nil
	}
	for _, p := range slices.Backward(slices.Collect(d.WorkersByLoad(k.Group))) {
		if len(ids) < limit && p.ID != o.Owner.ID && o.obstacleOn(p.ID) == "" {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// checkPin ends a pin once the subscription is neither on its worker nor on the way there.
func (o *placementUpdate) checkPin() {
	if o.PinnedTo != o.CountsAgainst() {
		o.PinnedTo = ""
	}
}
