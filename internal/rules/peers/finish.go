package peers

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// provesFinished reports whether a shutdown notification proves that the peer has stopped all its work.
func provesFinished(p *state.Peer, n *model.Shutdown, drain *state.Drain) bool {
	if !p.WorkFinished && p.Status != model.StatusStale && p.Incarnation != "" && drain.Incarnation != p.Incarnation {
		return false // the notification is from a different process than the heartbeats
	}
	if drain.Unconfirmed && !p.Gone() && len(p.Earlier) > 0 {
		return false // the notification may be from the previous process
	}
	return n.Finished
}

// markFinished records that the process has stopped all its work, so other peers need not wait any longer. It modifies
// p.Drain in place, so that must be the caller's own copy.
func markFinished(d *state.Draft, p *state.Peer) {
	p.Drain.FinishedAt = d.Now.UTC()
	p.Drain.InFlightCount = 0
	p.Drain.Final = true
	p.Reported = nil
	p.Pending = nil
	addDrops(d, p, forgetDrops(p, func(state.Drop) bool { return true }), d.Now)
}

// followsFinished reports whether a shutdown notification arrives after the same process has already reported the end
// of its work. Such a notification must not start a second drain, which would delay the next owner.
func (r Rules) followsFinished(d *state.Draft, p *state.Peer, n *model.Shutdown) bool {
	done := p.Drain.FinishedAt
	return !done.IsZero() && len(p.Reported) == 0 && (n.Incarnation != "" || d.Now.Sub(done) < r.Timeout(d, p.Group))
}

// mergeFinal merges a process's final shutdown notification into its running drain. The drain keeps its original
// deadline.
func mergeFinal(live, last *state.Drain) *state.Drain {
	drain := *live
	merged := mergeDrains(live, last)
	drain.Intent = merged.Intent
	drain.FailedLater = merged.FailedLater
	if last.Metadata != nil {
		drain.Metadata = last.Metadata
	}
	return &drain
}

// predatesProcess reports whether a shutdown notification was sent before the peer's current process started. It is
// always false if the notification has an incarnation, because that already identifies the process.
func predatesProcess(p *state.Peer, n *model.Shutdown, clock model.Clock) bool {
	sent := n.ReceivedAt
	if !n.InitiatedAt.IsZero() {
		sent = n.InitiatedAt.Add(clock.Offset)
		if n.InitiatedAt.Nanosecond() == 0 { // the sender may have truncated it to whole seconds
			sent = sent.Add(time.Second - 1)
		}
	}
	return n.Incarnation == "" && !sent.IsZero() && sent.Before(p.StartedAt)
}

// isLateHeartbeat reports whether a terminated process sent this heartbeat before its last shutdown notification, which
// can overtake it on a bus. The check ends after one timeout, so that a wrong clock cannot keep a peer terminated.
func (r Rules) isLateHeartbeat(d *state.Draft, p *state.Peer, hb *model.Heartbeat, sentAt time.Time) bool {
	if p.Status != model.StatusTerminated || p.Drain.Unconfirmed || isFromAnotherProcess(p.Drain, hb) ||
		hb.Timestamp.IsZero() {
		return false
	}
	if d.Now.Sub(model.Later(p.Drain.ReceivedAt, p.Drain.FinishedAt)) >= r.Timeout(d, p.Group) {
		return false
	}
	sentInDrain := p.Drain.Final && !sentAt.IsZero() && sentAt.Before(p.Drain.FinishedAt)
	return sentInDrain || hb.Timestamp.Before(p.Drain.InitiatedAt)
}
