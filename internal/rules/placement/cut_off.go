package placement

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A stale worker may only be cut off, and still be working. If a whole group falls silent, that is even likely. So its
// work stays where it is:
//
//	when                                              a subscription whose owner went stale
//	------------------------------------------------  -----------------------------------------------------------
//	the group's other workers are silent too          waits, because a new token would only end the owner's run
//	a silent group or transport is heard again        waits one heartbeat timeout: see rules/peers/cut.go
//	its owner returns, and nobody has had it since    keeps its run and its token

// awaitsCutOffOwner reports whether a free subscription waits for its stale owner, and schedules the end of that wait.
func (o *placementUpdate) awaitsCutOffOwner() bool {
	const then = "Another worker gets it, unless its cut-off owner is back."
	last := o.peer(o.Last)
	switch {
	case !o.Crashed || last == nil || last.Status != model.StatusStale:
		return false
	case o.isGroupSilent(): // poll, because an unchanged heartbeat triggers no evaluation
		return o.waitsUntil(o.d.Now.Truncate(time.Second).Add(time.Second), then)
	}
	return o.d.Peers.CountWithStatus(o.Group, model.StatusHealthy) > 0 &&
		o.waitsUntil(peers.Rules{Config: o.r.Config}.AwaitReturn(o.d, last), then)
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

// doubtLifelines records a cut if the first worker of a lost group is a process whose lifeline had closed. Something in
// between has closed it then, and probably those of the others too.
func (r Rules) doubtLifelines(d *state.Draft, c state.FleetChange) {
	if c.Before != nil && c.After != nil && c.Before.LifelineClosed && c.Before.Process() == c.After.Process() {
		peers.RecordCut(d, state.Cut{
			Scope: state.CutScope{Group: c.Group}, Since: c.Before.LastSeen, HeardAt: d.Now.UTC(),
			Timeout: r.Timeout(d, c.Group),
		})
	}
}

// isAwaitingCutOffOwner reports whether a subscription's group is heard again, and its own owner may still return.
func isAwaitingCutOffOwner(s *state.State, x *state.Placement) bool {
	return x.Crashed && s.Cuts.Explain(s.Peers.LookUp(x.Group, x.Last)) && s.Peers.Workers(x.Group) > 0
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
