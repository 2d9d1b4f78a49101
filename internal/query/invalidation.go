package query

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// Invalidation tells a live page which kinds of records have changed. It has no data, so the page must read them again.
type Invalidation struct {
	// Scopes names the changed kinds: peers, workloads, orphans, claims, assignments, events, audit, leader, health,
	// elections and webhooks.
	Scopes []string
	// Revision grows with every change. This notice and the earlier ones cover all changes up to it.
	Revision uint64
}

// feedEvery is the shortest interval between two notices to a live page.
const feedEvery = 100 * time.Millisecond

// changeCounters is a snapshot of the counters that show whether anything has changed.
type changeCounters struct {
	// revision is the sum of the counters, so it grows with every change while this process runs.
	revision   uint64
	entry      uint64
	heartbeats uint64
	renewals   uint64
	leader     Leader
	ready      []bool
}

// replicaStatus counts the changes of the leader and of the parts' readiness, which no stored ledger entry records.
type replicaStatus struct {
	mu      sync.Mutex
	leader  Leader
	ready   []bool
	changes uint64
}

// Invalidations calls deliver once at the start, and then after changes, at most every 100 ms. It returns when ctx ends
// or deliver fails.
func (rd *Reader) Invalidations(ctx context.Context, deliver func(Invalidation) error) error {
	_, known := rd.readChangeCounters()
	if err := deliver(Invalidation{Revision: known.revision}); err != nil {
		return err
	}
	poll := time.NewTicker(feedEvery)
	defer poll.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-poll.C:
		}
		v, now := rd.readChangeCounters()
		if scopes := changedScopes(v, &known, &now); len(scopes) > 0 {
			if err := deliver(Invalidation{Scopes: scopes, Revision: now.revision}); err != nil {
				return err
			}
		}
		known = now
	}
}

func (rd *Reader) readChangeCounters() (*state.State, changeCounters) {
	now := changeCounters{leader: rd.replica.Leader()}
	now.heartbeats, now.renewals = rd.monitor.Activity()
	for _, p := range rd.replica.Health() {
		now.ready = append(now.ready, p.Ready)
	}
	status := &rd.replicaStatus
	status.mu.Lock()
	defer status.mu.Unlock()
	if now.leader != status.leader || !slices.Equal(now.ready, status.ready) {
		status.leader = now.leader
		status.ready = now.ready
		status.changes++
	}
	v := rd.view()
	now.entry = v.Number
	now.revision = now.entry + now.heartbeats + now.renewals + status.changes
	return v, now
}

// changedScopes returns the kinds of records that have changed between two snapshots of the counters.
func changedScopes(v *state.State, known, now *changeCounters) (scopes []string) {
	alarms := max(v.Stalls.Changed(), v.PeerAlarms.Changed(), v.Outages.Changed(),
		v.CheckpointAlarms.Changed(), v.BusOutages.Changed(),
		v.Crashes.Changed(), v.Rollouts.Changed(), v.WatchedRollouts.Changed(), v.RolloutLogs.Changed(),
		v.Suspensions.Changed(), v.BusAlarms.Changed(), v.Cuts.Changed(), v.Incidents.Changed())
	for _, s := range []struct {
		name    string
		changed bool
	}{
		{"peers", now.heartbeats != known.heartbeats || max(v.Peers.Changed(), v.Refusals.Changed()) > known.entry},
		{"workloads", max(v.Placements.Changed(), alarms) > known.entry},
		{"orphans", v.Peers.Changed() > known.entry || v.Past.Changed() > known.entry},
		{"claims", v.Claims.Changed() > known.entry},
		{"assignments", v.Assignments.Changed() > known.entry || v.Plans.Changed() > known.entry},
		{"events", v.Events.Changed() > known.entry},
		{"audit", v.Audit.Changed() > known.entry},
		{"leader", now.leader != known.leader},
		{"health", !slices.Equal(now.ready, known.ready)},
		{"elections", v.Elections.Changed() > known.entry || now.renewals != known.renewals},
		{
			"webhooks", max(v.Webhooks.Changed(), v.Unsent.Changed(), v.Deliveries.Changed(),
				v.Silences.Changed()) > known.entry,
		},
	} {
		if s.changed {
			scopes = append(scopes, s.name)
		}
	}
	return scopes
}
