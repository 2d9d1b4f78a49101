package peers

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// keptEpisodes and keptOrphans limit the history of ended episodes, and the orphans in it.
const keptEpisodes, keptOrphans = 1000, 50_000

// ForgetDeparted deletes a departed peer after the retention time, unless it has an unresolved orphan or was the last
// of its group. It does so earlier for lack of memory.
func (r Rules) ForgetDeparted(d *state.Draft) {
	for p := range state.Consume(d, func() *state.Peer { return d.OldestRemovable("") }) {
		if d.Now.Sub(p.Since) <= r.PeerRetention {
			break
		}
		Remove(d, p.Name(), "retention")
	}
	for p := range state.Consume(d, func() *state.Peer { return r.peerToEvictForMemory(d) }) {
		evictPeer(d, p)
	}
}

// ForgetEpisodes deletes old ended episodes, once there are too many.
func ForgetEpisodes(d *state.Draft) {
	episodes := quota.Limit{Resource: model.ResourceEpisodes, Most: keptEpisodes}
	orphans := quota.Limit{Resource: model.ResourcePastOrphans, Most: keptOrphans}
	for cut := range quota.Trim(d, d.Past.ByAge(), episodes, orphans) {
		d.ForgetPast(cut.Record)
	}
}

// minRetention is how long a departed peer is kept while memory is short. Its last messages may still arrive.
const minRetention = time.Minute

// criticalMemoryFill is the memory fill ratio at which half of the reserve above the limit is used up.
const criticalMemoryFill = 1.5

// peerToEvictForMemory returns a departed peer to delete early because the service or the peer's group is short of
// memory, or nil.
func (r Rules) peerToEvictForMemory(d *state.Draft) *state.Peer {
	var spares []*state.Peer
	for key := range r.Quotas {
		if key.Resource == model.ResourceMemory && quota.AtQuota(&d.State, r.Quotas, key) {
			spares = append(spares, d.OldestRemovable(key.Group))
		}
	}
	use := r.MemoryUse()
	if use.IsLow() {
		largest, _ := d.Usage.Largest(model.ResourceEndedPeers)
		spares = append(spares, d.OldestRemovable(largest))
	}
	for _, p := range spares {
		if p != nil && d.Now.Sub(p.Since) > minRetention {
			return p
		}
	}
	// A peer's orphans take more memory than its admission allowed for. So a group in a crash loop keeps growing even
	// after new workers are refused, and would exceed the limit within minRetention. A small group cannot be the cause,
	// even if it is the largest.
	largest, bytes := d.Usage.Largest(model.ResourceMemory)
	if use.Fill > criticalMemoryFill && int64(bytes) > use.Limit/10 {
		// The first watched worker stays, so that its orphans keep the group's alarm open.
		kept := oldestCrashed(d, largest, (*state.Peer).IsWatched)
		return oldestCrashed(d, largest, func(p *state.Peer) bool {
			mayBeLate := p.Placement != nil || p.LastSeen.Sub(p.FirstSeen) > r.Timeout(d, p.Group)/2
			return p != kept && (!mayBeLate || d.Now.Sub(p.Since) > minRetention)
		})
	}
	return nil
}

// oldestCrashed returns the first of a group's departed peers with orphans for which fits returns true, or nil. It
// checks only the 100 oldest.
func oldestCrashed(d *state.Draft, group string, fits func(*state.Peer) bool) *state.Peer {
	crashed := func(p *state.Peer) bool { return p.Gone() && !p.Leaving() && p.HasOrphans() }
	left := 100
	for _, p := range d.Peers.MostUrgent(group, crashed).From("") {
		if fits(p) {
			return p
		}
		left--
		if left == 0 {
			break
		}
	}
	return nil
}

// admit makes room for a new peer. If a limit of peers is reached, it removes one that has left.
// It returns ErrLimit if the group gets no room.
func (r Rules) admit(d *state.Draft, group string) error {
	if err := quota.AdmitMemory(&d.State, r.Config, group); err != nil {
		return evictCrashedWorker(d, group, err)
	}
	key := model.UsageKey{Group: group, Resource: model.ResourcePeers}
	limit := quota.Limit{Resource: key.Resource, Most: r.MaxPeers, Setting: "--max-peers"}
	most, hasQuota := r.Quotas[key]
	groupFull := d.Peers.CountIn(group) >= cmp.Or(most, r.MaxPeersPerGroup)
	var spare *state.Peer
	if groupFull {
		spare = d.OldestRemovable(group)
	} else if limit.Full(&d.State) {
		largest, _ := d.Usage.Largest(model.ResourceEndedPeers)
		spare = d.OldestRemovable(largest)
	}
	refusal := limit.Admit(&d.State, r.Quotas, group, 1)
	if groupFull && !hasQuota {
		refusal = quota.Refuse(&d.State, key, "--max-peers-per-group is %d", r.MaxPeersPerGroup)
	}
	if spare == nil && refusal != nil {
		return evictCrashedWorker(d, group, refusal)
	}
	if spare != nil {
		evictPeer(d, spare)
	}
	return nil
}

// evictCrashedWorker makes room by removing a departed worker whose orphans only wait for a new worker, and otherwise
// returns the given error. Placement does not need such orphans, and dismiss_after would end them.
func evictCrashedWorker(d *state.Draft, group string, refusal error) error {
	after := d.Workloads.Of(group).DismissAfter
	spare := oldestCrashed(d, group, func(p *state.Peer) bool {
		return p.Placement != nil || after > 0 && d.Now.Sub(p.Since) >= after
	})
	if spare == nil {
		return refusal
	}
	evictPeer(d, spare)
	return nil
}

func evictPeer(d *state.Draft, p *state.Peer) {
	key := model.UsageKey{Group: p.Group, Resource: model.ResourcePeers}
	quota.MakeRoom(d, key, func() { Remove(d, p.Name(), "limit") })
}

// Remove deletes a peer's record, and resolves its orphans as removed. It returns false if the peer is unknown.
func Remove(d *state.Draft, name, reason string) bool {
	old := d.Peers.Get(name)
	if old == nil {
		return false
	}
	endAlarmsOf(d, old)
	if !old.IsJobRun() {
		d.Emit(model.EventPeerRemoved, model.EventData{
			Group: old.Group, InstanceID: old.ID, PreviousStatus: old.Status, Reason: reason,
		})
	}
	forgetPeer(d, name)
	return true
}

// endAlarmsOf ends the open alarms of a peer whose record is about to go.
func endAlarmsOf(d *state.Draft, old *state.Peer) {
	p := *old
	endStuck(d, &p, nil)
	closeEpisode(d, &p, model.ResolvedRemoved)
}

// keptRuns limits the history of all watched subscriptions together.
const keptRuns = 200_000

// ForgetRuns deletes superseded records of watched runs, and the oldest while there are more than keptRuns runs.
func ForgetRuns(d *state.Draft) {
	limit := quota.Limit{Resource: model.ResourceWatchedRuns, Most: keptRuns}
	for cut := range quota.Trim(d, d.WatchedRuns.ByAge(), limit) {
		d.ForgetWatchedRuns(cut)
	}
	for name := range state.WhileRoom(d, d.DirtyWatchedRuns()) {
		if d.WatchedRuns.Superseded(name) {
			d.ForgetWatchedRuns(state.Trim{Record: name, Whole: true})
		}
	}
}
