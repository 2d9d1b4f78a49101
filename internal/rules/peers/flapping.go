package peers

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// countRecovery records that a stale peer has recovered. After three recoveries within ten minutes, it marks the peer
// as flapping.
func countRecovery(d *state.Draft, p *state.Peer) {
	p.RecoveryTimes = append(slices.Clone(p.RecoveryTimes), d.Now.UTC())
	if n := len(p.RecoveryTimes); n > model.FlappingSwings {
		p.RecoveryTimes = p.RecoveryTimes[n-model.FlappingSwings:]
	}
	if p.Flapping || len(p.RecoveryTimes) < model.FlappingSwings ||
		d.Now.Sub(p.RecoveryTimes[0]) > model.FlappingWindow {
		return
	}
	p.Flapping = true
	p.DelayCount = 0
	d.Emit(model.EventPeerFlapping, model.EventData{
		Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation, Swings: len(p.RecoveryTimes),
	})
}

// countOutage records for how long the work of a stale watched worker has had no worker, when that process returns.
func countOutage(d *state.Draft, p *state.Peer) {
	if !p.IsWatched() {
		return
	}
	outages := append(slices.Clone(p.Outages), currentOutage(p, d.Now))
	if len(outages) > model.FlappingSwings {
		if p.Flapping {
			outages[1] += outages[0]
		}
		outages = outages[1:]
	}
	p.Outages = outages
}

// currentOutage returns for how long any work of a stale peer has had no worker, and 0 for another peer.
func currentOutage(p *state.Peer, now time.Time) (longest time.Duration) {
	if p.Status != model.StatusStale {
		return 0
	}
	for i := range p.Episode.Orphans {
		if o := &p.Episode.Orphans[i]; !o.Dropped {
			longest = max(longest, cmp.Or(o.ResolvedAt, now).Sub(p.Since))
		}
	}
	return longest
}

// findFlapping raises the alarm for the work of a flapping worker, once its outages add up to alert_after. The alarm
// stays until the flapping ends, or a steady worker has the work.
func (a *alarmBuilder) findFlapping(p *state.Peer) {
	if !p.Flapping || p.Downtime() == 0 {
		return
	}
	left := a.d.Workloads.Of(p.Group).AlertAfter - p.Downtime()
	if currentOutage(p, a.d.Now) < left {
		if p.Status == model.StatusStale && p.HasOrphans() {
			a.checkAgainAt(p.Since.Add(left))
		}
		return
	}
	since := p.RecoveryTimes[0]
	if a.old.Raised() {
		since = a.old.Since
	}
	for _, sub := range p.Serves {
		if dependsOnFlapping(&a.d.State, p, sub) {
			a.flaps = true
			a.raise(since, sub)
		}
	}
}

// dependsOnFlapping reports whether a subscription is still wanted, and has no steady worker or alarm of its own.
func dependsOnFlapping(s *state.State, p *state.Peer, sub string) bool {
	o := p.Episode.Find(sub)
	unwanted := p.Gone() && o != nil && o.State == model.OrphanResolved && o.Resolution != model.ResolvedTakenOver
	isSteady := func(other *state.Peer) bool { return !other.Flapping }
	return !unwanted && !isPaused(s, p.Group, sub) && !hasOwnAlarm(s, p.Group, sub) &&
		!slices.ContainsFunc(ordinaryOwners(s, p.Group, sub, maxNamed), isSteady)
}

// DescribeFlapping says how much a flapping worker has cost, as a phrase that follows its name.
func DescribeFlapping(p *state.Peer, now time.Time) string {
	return "flaps: it keeps timing out and coming back, which has left its work without a worker for " +
		spelling.Age(p.Downtime()+currentOutage(p, now)) + " in all"
}

// orphanDelay returns the time until which orphan.detected is postponed for a newly stale peer, or zero. A flapping
// peer will probably be back soon, so the delay doubles every time that it turns stale.
func (r Rules) orphanDelay(d *state.Draft, p *state.Peer) (until time.Time) {
	if w := d.StaleGroups.Get(p.Group); w != nil {
		until = w.DelayedUntil
	}
	if !p.Flapping {
		return until
	}
	times := min(model.MaxFlappingDelay, 1<<min(p.DelayCount, 8))
	p.DelayCount++
	return model.Later(until, d.Now.Add(time.Duration(times)*r.Timeout(d, p.Group)).UTC())
}

// EndFlapping clears the flapping mark of peers that have had no recovery for ten minutes.
func EndFlapping(d *state.Draft) {
	for old := range state.WhileRoom(d, d.Peers.NoLongerFlapping(d.Now)) {
		p := *old
		p.Flapping = false
		p.RecoveryTimes = nil
		p.Outages = nil
		p.DelayCount = 0
		putPeer(d, &p)
		d.Emit(model.EventPeerFlappingEnded, model.EventData{
			Group: p.Group, InstanceID: p.ID, Status: p.Status, Incarnation: p.Incarnation,
		})
	}
}
