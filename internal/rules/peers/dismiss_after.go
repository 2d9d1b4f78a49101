package peers

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A workload's dismiss_after says that its subscriptions may come and go. It does not say that the whole group may
// stop, so it dismisses nothing while the group has no work. With min_workers: 0, the orphans of a group's last workers
// are dismissed too, but their alarm stays if they have crashed:
//
//	LastOfGroup is  when
//	--------------  ----------------------------------------------------------------------------------------
//	set             a crashed peer's orphans are dismissed while its group has no healthy peer
//	set             an idle peer crashes, and leaves its group without a healthy peer or declared work
//	cleared         a peer of the group becomes healthy
//	gone            an operator forgets the peer, or a limit needs its room; the retention time does not

// DismissalTime returns when the workload's dismiss_after ends an unresolved orphan, or zero if it does not. After an
// outage of the service, the workers first get time to report.
func DismissalTime(d *state.Draft, o state.OrphanRef) time.Time {
	after := d.Workloads.Of(o.Group).DismissAfter
	if after == 0 || o.Covered() || hasOtherAlarm(&d.State, o.Group, o.Subscription) ||
		o.Peer.IsWatched() && HasLostItsWork(&d.State, o.Group) {
		return time.Time{}
	}
	return model.Later(o.StoppedAt().Add(after), d.QuietUntil).UTC()
}

// HasLostItsWork reports whether dismiss_after is suspended, because a group that does not scale to zero has no work.
func HasLostItsWork(s *state.State, group string) bool {
	w := s.Workloads.Of(group)
	return w.DismissAfter > 0 && !w.ScalesToZero() && s.Peers.Orphaned(group) > 0 && !s.HasWork(group)
}

// missedSince returns from when alert_after counts for an orphan. One that dismiss_after would have ended without an
// alarm counts only from when the group lost its last work, because that may be the short gap of a deploy.
func missedSince(d *state.Draft, o state.OrphanRef) time.Time {
	if w := d.Workloads.Of(o.Group); w.DismissAfter <= w.AlertAfter && HasLostItsWork(&d.State, o.Group) {
		return model.Later(o.StoppedAt(), cmp.Or(d.Staffings.Of(o.Group).EmptySince, d.Now))
	}
	return o.StoppedAt()
}

// dismissExpired applies dismiss_after to a peer's orphans.
func dismissExpired(d *state.Draft, name string) {
	old := d.Peers.Get(name)
	if old == nil || old.Episode == nil {
		return
	}
	p := *old
	expired := func(o *state.Orphan) bool {
		if at := DismissalTime(d, old.RefTo(o)); at.IsZero() || at.After(d.Now) {
			return false
		}
		o.Reason = "the workload's dismiss_after has passed"
		o.Expired = true
		return true
	}
	if resolve(d, &p, model.ResolvedDismissed, "", expired) {
		// A replacement is there only because of a crash, unless it has finished the work.
		crashed := p.TimedOut() || p.AnnouncedFailure() ||
			p.IsReplacement() && p.Drain != nil && p.Drain.Intent != model.IntentGraceful
		p.LastOfGroup = crashed && !hasHealthyPeer(d, p.Group)
		putPeer(d, &p)
	}
}

// flagIdleLastOfGroup sets LastOfGroup if an idle peer has crashed, and its group has no healthy peer left. Such a
// peer, for example a standby, leaves no orphan whose dismissal would set the flag. It applies only to a watched worker
// whose workload sets dismiss_after and declares no subscriptions. Call it after the peer has departed.
func flagIdleLastOfGroup(d *state.Draft, p *state.Peer) {
	if d.Workloads.Of(p.Group).DismissAfter == 0 || !p.IsWatched() || len(p.Episode.Orphans) > 0 ||
		!p.TimedOut() && !p.AnnouncedFailure() ||
		hasHealthyPeer(d, p.Group) || len(d.Workloads.Of(p.Group).Subscriptions) > 0 {
		return
	}
	last := *p
	last.LastOfGroup = true
	putPeer(d, &last)
	d.EnqueueAlarms(p.Name())
}

func hasHealthyPeer(d *state.Draft, group string) bool {
	return d.Peers.CountWithStatus(group, model.StatusHealthy) > 0
}

// enqueueLastOfGroup queues the peers with LastOfGroup, so that their alarms end. Call it before a peer becomes
// healthy. A queue is needed, because they may not all fit into one ledger entry.
func enqueueLastOfGroup(d *state.Draft, group string) {
	if hasHealthyPeer(d, group) {
		return
	}
	for _, p := range d.Peers.LastOfGroup(group).From("") {
		d.EnqueueAlarms(p.Name())
	}
}

// endLastOfGroup clears a peer's LastOfGroup flag once its group has a healthy worker again. It returns the peer's
// current record.
func endLastOfGroup(d *state.Draft, old *state.Peer) *state.Peer {
	if old == nil || !old.LastOfGroup || !hasHealthyPeer(d, old.Group) {
		return old
	}
	p := *old
	p.LastOfGroup = false
	putPeer(d, &p)
	return &p
}

// findLostGroup keeps the alarm open for a group's last crashed worker, even though dismiss_after has dismissed its
// orphans.
func (a *alarmBuilder) findLostGroup(p *state.Peer) {
	if !p.LastOfGroup || p.Episode == nil {
		return
	}
	if len(p.Episode.Orphans) == 0 && a.checkDue(model.Later(p.Since, p.Episode.DelayedUntil), a.old.Covers("")) {
		a.Unnamed = true
		a.raise(p.Since)
	}
	for i := range p.Episode.Orphans {
		o := p.RefTo(&p.Episode.Orphans[i])
		if o.Expired && a.checkDue(o.StoppedAt(), a.old.Covers(o.Subscription)) {
			a.raise(o.StoppedAt(), o.Subscription)
		}
	}
}
