package rules

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// finishes reports whether a notification proves that the peer runs nothing any more.
func finishes(p *state.Peer, n *model.Shutdown, drain *state.Drain) bool {
	if !p.WorkFinished && p.Status != model.StatusStale && p.Incarnation != "" && drain.Incarnation != p.Incarnation {
		return false // it says nothing about the process that the heartbeats came from
	}
	if drain.Unconfirmed && !p.Gone() && len(p.Earlier) > 0 {
		return false // it may be the previous process's
	}
	// Workers that do not know "finished" send an empty heartbeat, then a notification without a window.
	emptied := !p.Gone() && len(p.Serves) == 0 && len(p.Drops) > 0 && n.InFlightCount == 0
	return n.Finished || emptied && n.HasDrainTimeout && n.DrainTimeout == 0
}

// markFinished records that the process has stopped, and makes its drops due. p.Drain must not be stored yet.
func markFinished(d *state.Draft, p *state.Peer) {
	p.Drain.FinishedAt, p.Drain.InFlightCount, p.Drain.Final = d.Now.UTC(), 0, true
	p.Reported, p.Pending = nil, nil
	drop(d, p, forgetDrops(p, func(state.Drop) bool { return true }), d.Now)
}

// overtaken reports whether a notification comes from a process that has finished already. It must not begin a second
// drain, for which the next owner would wait.
func (r *Rules) overtaken(d *state.Draft, p *state.Peer, n *model.Shutdown) bool {
	done := p.Drain.FinishedAt
	return !done.IsZero() && len(p.Reported) == 0 && (n.Incarnation != "" || d.Now.Sub(done) < r.Timeout(p.Group))
}

// closing folds a process's last notification into its drain. The window stays as announced.
func closing(live, last *state.Drain) *state.Drain {
	drain := *live
	drain.Intent = merged(live, last).Intent
	if last.Metadata != nil {
		drain.Metadata = last.Metadata
	}
	return &drain
}

// predates reports whether a notification without an incarnation was sent before the peer's process started.
func predates(p *state.Peer, n *model.Shutdown, clock model.Clock) bool {
	sent := n.ReceivedAt
	if !n.InitiatedAt.IsZero() {
		sent = n.InitiatedAt.Add(clock.Offset)
		if n.InitiatedAt.Nanosecond() == 0 { // the sender may have cut the fraction off
			sent = sent.Add(time.Second - 1)
		}
	}
	return n.Incarnation == "" && !sent.IsZero() && sent.Before(p.StartedAt)
}
