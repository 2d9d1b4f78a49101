package placement

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A stale worker may only be cut off, and still be working. If a whole group falls silent, that is even likely. So its
// work stays where it is:
//
//	when                                              a subscription whose owner went stale
//	------------------------------------------------  -----------------------------------------------------------
//	the group's other workers are silent too          waits, because a new token would only end the owner's run
//	the first worker of a silent group has returned   waits one heartbeat timeout for its own owner
//	its owner returns, and nobody has had it since    keeps its run and its token

// awaitsCutOffOwner reports whether a free subscription waits for its stale owner, and schedules the end of that wait.
func (o *placementUpdate) awaitsCutOffOwner() bool {
	const then = "Another worker gets it, unless its cut-off owner is back."
	last, fleet := o.peer(o.Last), o.d.Fleets.Get(o.Group)
	if !o.Crashed || last == nil || last.Status != model.StatusStale || fleet == nil {
		return false
	}
	// Poll, because an unchanged heartbeat triggers no evaluation.
	return o.waitsUntil(fleet.ReturnsUntil, then) ||
		o.isGroupSilent() && o.waitsUntil(o.d.Now.Truncate(time.Second).Add(time.Second), then)
}

// isGroupSilent reports whether every one of a sample of the group's healthy workers has missed a heartbeat or lost
// its connection. Workers that are cut off together time out one by one.
func (o *placementUpdate) isGroupSilent() bool {
	const sampled = 20
	limit := o.r.Timeout(o.d, o.Group) / 2
	silent := 0
	for p := range o.d.WorkersByLoad(o.Group) {
		isDisconnected := o.d.Disconnected != nil && o.d.Disconnected(p.Name())
		if !isDisconnected && o.d.Now.Sub(o.d.LastHeard(p)) <= limit {
			return false
		}
		silent++
		if silent == sampled {
			break
		}
	}
	return silent > 0
}

// endsSilence reports whether a worker is back whose group may only have been cut off. That includes a worker that was
// restarted meanwhile, unless its connection had closed, as it does in a crash.
func endsSilence(c state.FleetChange) bool {
	if c.Before == nil || c.After == nil || !c.Before.TimedOut() {
		return false
	}
	return c.Before.Process() == c.After.Process() || c.Before.DisconnectedAt.Before(c.Before.LastSeen)
}

// resumeRun gives the subscription back to a returned owner that never stopped it, under its old token. It reports
// whether that was possible.
func (o *placementUpdate) resumeRun(p *state.Peer) bool {
	run, found := o.d.Runs.Find(o.Group, o.Subscription, o.Token)
	if !found || run.Process != p.Process() || run.End != model.RunCrashed && run.End != model.RunCutOff {
		return false
	}
	// A worker that has seen a list since its loss has been told to stop.
	seen := p.Placement.SeenRevision
	neverStopped := seen >= o.ListRevision && seen < o.LostIn && slices.Contains(p.Reported, o.Subscription)
	checkpoint := o.d.Checkpoints.Get(o.Name())
	isOutdated := o.Token < takeover.HighestToken(&o.d.State, o.Name()) || o.Token <= o.d.LastVoidToken(o.Group) ||
		o.Token < o.ConfigRevision || o.Token == o.RemovedToken || checkpoint != nil && o.Token < checkpoint.Token
	if !neverStopped || isOutdated {
		return false
	}
	o.enterPhase(model.PhaseServing)
	o.Owner = run.Process
	o.Run = state.RunState{
		Version: run.Version, StartedAt: run.StartedAt, GrantedAt: run.GrantedAt, ReadyAt: cmp.Or(run.ReadyAt, o.Since),
	}
	o.Since = o.Run.ReadyAt
	o.NotBefore = time.Time{}
	o.AwaitsReturn = false
	o.Crashed = false
	return true
}
