package monitor

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// recordWork stores the lags that a heartbeat reports for its subscriptions, and queues the end of the stalls that
// these reports no longer show.
func (m *Monitor) recordWork(v *state.State, now time.Time, hb *model.Heartbeat) {
	within := v.Workloads.Of(hb.Group).ReportWithin
	work := workOf(v, hb, within > 0)
	if len(work) > 0 || m.Lags.InUse() {
		m.restartStallTimeouts(v, now, hb.Key(), work)
	}
	if len(work) > 0 && (within > 0 || v.Checkpoints.Len() > 0) {
		m.findSilent(v, hb.Key(), cmp.Or(within, m.rules.Settings(v, hb.Group).StuckAfter))
	}
	if v.Stalls.CountIn(hb.Group) > 0 {
		m.queueEndedStalls(v, now, hb.Key(), hb.Subscriptions, work)
	}
}

// queueEndedStalls does not take the heartbeat, because its loop would move every heartbeat to the heap.
func (m *Monitor) queueEndedStalls(
	v *state.State, now time.Time, peer model.PeerKey, running []string, work map[string]model.Work,
) {
	for name, s := range v.Stalls.All(peer.Group, peer.InstanceID) {
		runs := !s.RunEnded && s.Reason == "" && slices.Contains(running, s.Subscription)
		if runs && !peers.StallLasts(s, work[s.Subscription]) {
			m.endedStalls.add(name)
		}
	}
	for _, sub := range running {
		if s := v.Stalls.FromEndedRun(peer.Group, sub); s != nil {
			x := v.Placements.Get(state.Name(peer.Group, sub))
			young := x != nil && now.Sub(x.Since) < m.rules.Settings(v, peer.Group).StuckAfter
			if !peers.EarlierStallLasts(s, work[sub], young) && !stepIsStillStalled(v, now, x, s, work[sub]) {
				m.endedStalls.add(s.Name())
			}
		}
	}
}

// stepIsStillStalled reports whether a stalled step is under way again in a new run, so far without a result.
func stepIsStillStalled(v *state.State, now time.Time, x *state.Placement, s *state.Stall, w model.Work) bool {
	if x == nil || s.Reports == 0 || w.HasPosition {
		return false
	}
	step := v.StepOf(x, now)
	return step.Periodic() && step.DueAt.Before(now) && !step.SucceededAt.After(s.Since)
}

func stepOf(v *state.State, group, sub string) *state.Step {
	return v.StepOfRun(v.Placements.LookUp(group, sub))
}

// workOf returns the progress reports for the subscriptions that a heartbeat lists. If reports are expected, a missing
// one is filled in as NoReport, except for a step that is waiting for its next run.
func workOf(v *state.State, hb *model.Heartbeat, expected bool) map[string]model.Work {
	if len(hb.Work) == 0 && !expected {
		return nil
	}
	work := make(map[string]model.Work, len(hb.Work))
	for _, sub := range hb.Subscriptions {
		if w, given := hb.Work[sub]; given {
			w.BehindSeconds = max(w.BehindSeconds, 0) // the clocks of a producer and a consumer may differ
			work[sub] = w
		} else if expected && stepOf(v, hb.Group, sub) == nil {
			work[sub] = model.Work{Reports: model.NoReport}
		}
	}
	return work
}

// findSilent queues a stall for each of a peer's handlers that may have been silent for too long.
func (m *Monitor) findSilent(v *state.State, peer model.PeerKey, shortestLimit time.Duration) {
	for _, sub := range m.Lags.Silent(peer, shortestLimit) {
		if name := state.Name(peer.Group, peer.InstanceID, sub); v.Stalls.Get(name) == nil {
			m.silent.add(name)
		}
	}
}

// markSilent records the stalls that findSilent has queued. Those that do not fit into the ledger entry are queued
// again by a later heartbeat.
func (m *Monitor) markSilent(d *state.Draft) {
	for _, name := range m.silent.take() {
		lag, known := m.Lags.Of(state.PeerKeyOf(name), state.LastPart(name))
		limit := m.rules.Placement().StallLimit(&d.State, lag.Group, stepOf(&d.State, lag.Group, lag.Subscription))
		if known && !d.Full() && lag.Silent(limit) {
			peers.MarkStalled(d, &state.Stall{
				Group: lag.Group, InstanceID: lag.InstanceID, Subscription: lag.Subscription, Position: lag.Position,
				Since: onWallClock(d, lag.SilentSince), Reports: lag.Reports, BehindSeconds: lag.BehindSeconds,
			})
		}
	}
}

// restartStallTimeouts records a peer's lags, and restarts the stall timeout of each subscription that has advanced.
func (m *Monitor) restartStallTimeouts(
	v *state.State, now time.Time, peer model.PeerKey, work map[string]model.Work,
) {
	for _, sub := range m.Lags.Record(now, peer, work) {
		name := state.Name(peer.Group, peer.InstanceID, sub)
		m.stalls.Remove(name)
		after := m.rules.Settings(v, peer.Group).StuckAfter
		if after > 0 && peers.StandsStill(work[sub], work[sub].Position) {
			m.stalls.Start(name, after)
		}
	}
}

func (m *Monitor) reconcileStalls(d *state.Draft) {
	m.endedStalls.add(peers.EndStalls(d, m.endedStalls.take())...)
	m.markSilent(d)
	if d.Full() {
		return
	}
	for name := range m.stalls.PopExpired() {
		lag, known := m.Lags.Of(state.PeerKeyOf(name), state.LastPart(name))
		// Skip a position that advanced just after the timeout expired.
		if known && d.Now.Sub(lag.AdvancedAt) >= m.rules.Settings(d, lag.Group).StuckAfter/2 {
			peers.MarkStalled(d, &state.Stall{
				Group: lag.Group, InstanceID: lag.InstanceID, Subscription: lag.Subscription, Position: lag.Position,
				Since: onWallClock(d, lag.AdvancedAt), BehindSeconds: lag.BehindSeconds,
			})
			// Check again later, because a pause ends the stall without removing its cause.
			m.stalls.Start(name, m.rules.Settings(d, lag.Group).StuckAfter)
		}
		if d.Full() {
			return
		}
	}
}
