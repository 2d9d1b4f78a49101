package peers

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// This file alone decides how a process has ended. Its runs, the crash loops and the rollout all use that result.
//
//	the process                                                       has
//	----------------------------------------------------------------  --------------
//	announces its shutdown                                            ended in order
//	announces it with the intent health_failure, as the agent does    crashed
//	times out, even if a notification about it follows                crashed
//	is replaced under its id without a notification                   crashed
//	is heard again after its timeout                                  come back

// putPeer writes a peer's record, and records the runs that the change starts or ends. If the process has ended, it
// also updates the crash streaks, the rollout and its jobs.
func putPeer(d *state.Draft, p *state.Peer) {
	old := d.Peers.Get(p.Name())
	trackProcessEnd(d, old, p)
	tellJobs(d, old, p)
	d.PutPeer(p)
}

// forgetPeer deletes a peer's record, and ends its runs.
func forgetPeer(d *state.Draft, name string) {
	trackProcessEnd(d, d.Peers.Get(name), nil)
	d.ForgetPeer(name)
}

func trackProcessEnd(d *state.Draft, old, p *state.Peer) {
	if old == p {
		return
	}
	end := processEndBetween(d, old, p)
	updateRuns(d, old, p, &end)
	if old.Placed() && isReplaced(old, p) {
		if d.LastSignsOfReplaced == nil {
			d.LastSignsOfReplaced = map[string]time.Time{}
		}
		d.LastSignsOfReplaced[p.Name()] = model.Later(end.EndedAt, old.DisconnectedAt)
	}
	if end.How != 0 && end.How != exitKindOf(old) { // a drain causes many writes, but its end must be counted only once
		queueExitForStreaks(d, old, p, new(end))
		d.EnqueueExit(state.Exit{Old: old, Next: p, End: &end})
	}
}

// processEndBetween returns how a peer's process has ended when its record changes from old to p. Either may be nil.
func processEndBetween(d *state.Draft, old, p *state.Peer) state.ProcessEnd {
	if old == nil || p == nil {
		return state.ProcessEnd{}
	}
	replaced := isReplaced(old, p)
	lastHeard := cmp.Or(d.PreviousHeartbeat, d.Now)
	switch {
	case old.Status == model.StatusStale && p.Status == model.StatusHealthy && !replaced:
		return processEnd(old, state.CameBack, old.LastSeen, d.Now)
	case replaced:
		return processEnd(old, cmp.Or(exitKindOf(old), state.Crashed), lastHeard, d.Now)
	case p.Status == model.StatusStale:
		lastHeard = model.Later(p.LastSeen, d.PreviousHeartbeat)
		return processEnd(old, state.Crashed, lastHeard, lastHeard)
	case p.Drain != nil:
		end := processEnd(old, exitKindOf(p), d.Now, d.Now)
		end.Announced = p.AnnouncedFailure()
		return end
	}
	return state.ProcessEnd{How: exitKindOf(old)} // it runs, or has restarted without an incarnation
}

// exitKindOf returns how the peer's process has ended according to its record alone, or 0 if it is still running.
func exitKindOf(p *state.Peer) state.ExitKind {
	switch {
	case p.TimedOut(), p.AnnouncedFailure():
		return state.Crashed
	case p.Drain != nil:
		return state.EndedInOrder
	}
	return 0
}

// endOfStale returns the crash of a stale peer, or nil if the peer is not stale. If it crashed during a failover, its
// LastSeen may be hours too early, so its lifetime is estimated from the timeout.
func (r Rules) endOfStale(d *state.Draft, p *state.Peer) *state.ProcessEnd {
	if p.Status != model.StatusStale {
		return nil
	}
	return new(processEnd(p, exitKindOf(p), p.LastSeen, model.Later(p.LastSeen, p.Since.Add(-r.Timeout(d, p.Group)))))
}

// processEnd describes the end of a peer's process, which may have lived until some time after it was last heard.
func processEnd(p *state.Peer, how state.ExitKind, lastHeard, livedUntil time.Time) state.ProcessEnd {
	return state.ProcessEnd{
		Crash: state.Crash{
			Process: model.Process{ID: p.InstanceID(), Incarnation: p.Incarnation}, Version: p.Version(),
			OfReplacement: p.IsReplacement(), SharedID: p.IDConflict != nil && p.IDConflict.Confirmed,
			BeganAt: p.ProcessStart().UTC(), EndedAt: model.Later(p.ProcessStart(), lastHeard).UTC(),
		},
		How: how, Lasted: livedUntil.Sub(p.ProcessStart()),
	}
}

func isReplaced(old, p *state.Peer) bool {
	return old != nil && p != nil && old.Incarnation != p.Incarnation && (old.Incarnation != "" || old.Drain != nil)
}
