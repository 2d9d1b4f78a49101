package peers

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// clockTolerance is the largest clock skew that is ignored. Beyond it, a sender's deadline is converted to the
// service's clock.
const clockTolerance = 2 * time.Second

// skewOf returns how far the sender's clock is behind the service's, or 0 if the difference is within clockTolerance.
func skewOf(c *model.Clock) time.Duration {
	if c.Offset <= clockTolerance && c.Offset >= -clockTolerance {
		return 0
	}
	return c.Offset
}

// ApplyShutdown applies a shutdown notification, unless it is obsolete. The flag alive is true if the peer has sent a
// heartbeat within its timeout.
func (r Rules) ApplyShutdown(
	d *state.Draft, n *model.Shutdown, alive bool, clock model.Clock,
) (model.Outcome, error) {
	old := r.CurrentPeer(d, state.Name(n.Group, n.InstanceID))
	if old == nil {
		if err := r.admit(d, n.Group); err != nil {
			return "", err
		}
		old = &state.Peer{
			Group: n.Group, ID: n.InstanceID, FirstSeen: d.Now, Status: model.StatusUnknown,
			Reported: n.Subscriptions, Transient: n.Transient,
		}
	}
	if isRepeat(old, n) {
		return model.OutcomeAccepted, nil
	}
	p := *old
	drain := newDrain(d, &p, n, clock)
	if r.isObsolete(d, &p, n, drain, alive, clock) {
		recordReplacedShutdown(d, n)
		return model.OutcomeIgnoredStale, nil
	}
	if isUnheardRun(old, n) {
		old = r.beginUnheardRun(d, old, n)
		p = *old
	}
	// Cap the deadline at --max-drain from now. The request's validation checks only the drain's length, not when it
	// starts.
	drain.Deadline = model.Representable(model.Earlier(deadline(d, n, drain, clock), r.latestDeadline(d))).UTC()
	// If the peer has just restarted, a notification without an incarnation may come from its previous process.
	drain.Unconfirmed = n.OnBehalf || n.Incarnation == "" && d.Now.Sub(p.StartedAt) < r.Timeout(d, p.Group)
	finished := provesFinished(&p, n, drain)
	outcome := model.OutcomeMerged
	switch live := p.Drain; {
	case live != nil && sameProcess(live, drain) && (n.Finished || r.followsFinished(d, &p, n)):
		drain = mergeFinal(live, drain)
	case live != nil && sameProcess(live, drain) && p.Status == model.StatusDraining:
		drain = mergeDrains(live, drain)
	default:
		outcome = model.OutcomeAccepted
		p.Drains++
	}
	p.LastSeen = model.Later(p.LastSeen, clock.LastSeen.UTC())
	if n.HasSubscriptions && (len(n.Subscriptions) > 0 || !n.Finished) {
		// The peer has dropped each subscription that it served, but that this notification omits. Those become orphans
		// after one heartbeat timeout. If the notification lists nothing at all, they become orphans when the peer has
		// finished.
		var due time.Time
		p.Serves = withinGrant(old, n.Subscriptions)
		if len(p.Serves) > 0 {
			due = d.Now.Add(r.Timeout(d, p.Group))
		}
		if !old.Gone() {
			addDrops(d, &p, state.Without(old.Serves, p.Serves), due)
		}
	}
	if p.Incarnation == "" {
		p.Incarnation = n.Incarnation
	}
	drain.AfterTimeout = old.TimedOut() && !old.LastSeen.IsZero()
	drain.StoppedAt = stoppedBefore(old, n)
	drain.HandsBack = old.HandsBack() || old.Drain == nil && isWantedBack(&d.State, old)
	p.Drain = drain
	recordJobEnd(d, old, &p, n, outcome)
	if finished {
		markFinished(d, &p)
	}
	p.WorkFinished = !drain.FinishedAt.IsZero()
	p.Overdue = false
	// Hand over no subscription early until the next heartbeat arrives. The last heartbeat predates the drain, and the
	// peer may have started more subscriptions since.
	p.HandsOver = false
	if outcome == model.OutcomeMerged { // peer.draining was already emitted
		reviseEpisode(d, &p, p.Serves)
	} else {
		r.markDeparted(d, &p, model.StatusDraining, model.EventPeerDraining)
	}
	r.endDrain(d, p.Name())
	return outcome, nil
}

// isRepeat reports whether the notification is a retry of one that was already applied.
func isRepeat(p *state.Peer, n *model.Shutdown) bool {
	return !n.ReceivedAt.IsZero() &&
		slices.ContainsFunc([]*state.Drain{p.Drain, p.UndoneDrain}, func(known *state.Drain) bool {
			return known != nil && known.ReceivedAt.Equal(n.ReceivedAt)
		})
}

func newDrain(d *state.Draft, p *state.Peer, n *model.Shutdown, clock model.Clock) *state.Drain {
	drain := &state.Drain{
		Intent: n.Intent, InitiatedAt: n.InitiatedAt, ExpectedCompletionAt: n.ExpectedCompletionAt,
		ReceivedAt: d.Now.UTC(), InFlightCount: n.InFlightCount, Metadata: n.Metadata, Incarnation: n.Incarnation,
	}
	if !n.ReceivedAt.IsZero() {
		drain.ReceivedAt = n.ReceivedAt
	}
	if drain.InitiatedAt.IsZero() {
		drain.InitiatedAt = d.Now.Add(-skewOf(&clock)).UTC() // now, by the sender's clock
	}
	if n.HasDrainTimeout {
		drain.ExpectedCompletionAt = model.Representable(drain.InitiatedAt.Add(n.DrainTimeout))
	}
	if drain.Incarnation == "" {
		drain.Incarnation = p.Incarnation
	}
	return drain
}

// isObsolete reports whether a shutdown notification must be ignored. Duplicates are ignored, and so are notifications
// from a replaced process. A notification is also ignored if the peer was still sending heartbeats long after the
// announced end of the drain.
func (r Rules) isObsolete(
	d *state.Draft, p *state.Peer, n *model.Shutdown, drain *state.Drain, alive bool, clock model.Clock,
) bool {
	if isSuperseded(p, n.Incarnation, n.InitiatedAt, alive) || predatesProcess(p, n, clock) {
		return true
	}
	// A final notification repeats the initiated_at of the notification that began the drain. Do not mistake it for a
	// duplicate.
	latest := cmp.Or(p.Drain, p.UndoneDrain)
	open := latest != nil && (latest == p.Drain || latest.FinishedAt.IsZero())
	if n.Finished && open && latest.Incarnation == p.Incarnation && latest.InitiatedAt.Equal(n.InitiatedAt) {
		return false
	}
	if live := p.Drain; live != nil && !n.InitiatedAt.IsZero() && live.InitiatedAt.Equal(n.InitiatedAt) &&
		sameProcess(live, drain) {
		return true
	}
	if undone := p.UndoneDrain; undone != nil && !n.InitiatedAt.IsZero() && !n.InitiatedAt.After(undone.InitiatedAt) &&
		(n.Incarnation == "" || n.Incarnation == undone.Incarnation) {
		return true
	}
	return !n.HasDrainTimeout && !clock.Newest.IsZero() &&
		clock.Newest.Sub(drain.ExpectedCompletionAt) > r.Timeout(d, p.Group)
}

func sameProcess(a, b *state.Drain) bool {
	return a.Incarnation == b.Incarnation || a.Incarnation == "" || b.Incarnation == ""
}

// deadline returns the end of a drain by the service's clock.
func deadline(d *state.Draft, n *model.Shutdown, drain *state.Drain, clock model.Clock) time.Time {
	switch {
	case n.Finished:
		return d.Now
	case n.HasDrainTimeout:
		return d.Now.Add(n.DrainTimeout)
	case !drain.ExpectedCompletionAt.After(drain.InitiatedAt):
		return d.Now
	case clock.Known:
		return drain.ExpectedCompletionAt.Add(skewOf(&clock))
	}
	return drain.ExpectedCompletionAt
}

// latestDeadline is the end of the longest drain that could begin now.
func (r Rules) latestDeadline(d *state.Draft) time.Time {
	return d.Now.Add(cmp.Or(r.MaxDrain, model.DefaultLimits().MaxDrain)).UTC()
}

// mergeDrains combines two shutdown notifications of one process. The newer one's values win, except that the more
// urgent reason is kept.
func mergeDrains(live, drain *state.Drain) *state.Drain {
	newest := *drain
	if drain.InitiatedAt.Before(live.InitiatedAt) {
		newest = *live
	}
	for _, other := range []*state.Drain{live, drain} {
		if other.Intent.Urgency() > newest.Intent.Urgency() {
			newest.Intent = other.Intent
		}
	}
	beganInOrder := live.Intent == model.IntentGraceful || live.Intent == model.IntentMaintenance
	newest.FailedLater = live.FailedLater || beganInOrder && newest.Intent == model.IntentHealthFailure
	newest.Unconfirmed = live.Unconfirmed && drain.Unconfirmed
	return &newest
}
