package query

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// HeartbeatView is a peer's newest heartbeat, with the fields that workers send.
type HeartbeatView struct {
	Timestamp     time.Time
	ReceivedAt    time.Time
	Subscriptions []string
	InFlightCount int64
	IsLeader      bool
	LoadFactor    float64
	// Progress is nil if the peer sends no progress count.
	Progress *int64
}

// ShutdownView is the shutdown notification of a draining or terminated peer.
type ShutdownView struct {
	Group                string
	InstanceID           string
	Intent               model.Intent
	HandsBack            bool
	InitiatedAt          time.Time
	ExpectedCompletionAt time.Time
	// Deadline is ExpectedCompletionAt converted to the service's clock, and capped by --max-drain.
	Deadline time.Time
	// FinishedAt is when the peer reported that it had stopped; zero if it did not.
	FinishedAt    time.Time
	ReceivedAt    time.Time
	Subscriptions []string
	InFlightCount int64
	// Metadata is a JSON object.
	Metadata    []byte
	Incarnation string
}

// Peer is a peer's stored record combined with its newest heartbeat, in the form that readers see.
type Peer struct {
	Group      string
	InstanceID string
	Status     model.Status
	Overdue    bool
	// EndUncertain is true if a terminated peer may still be working, although it is not known to be overdue.
	EndUncertain bool
	// Vanished is true if its heartbeats stopped before its drain had finished.
	Vanished bool
	// Capacity is 0 unless the peer takes placed work, and has set a limit.
	Capacity int
	// Placed is true if the service chooses the peer's subscriptions.
	Placed bool
	Cordon *Cordon
	// Replacement is nil for an ordinary worker.
	Replacement *state.Replacement
	// Waits is true if it has not started its work, because a replacement still has some of it.
	Waits bool
	// CanTakeOver is true if plans may give it an orphan.
	CanTakeOver bool
	// OverdueSince is the drain deadline that has passed. It is zero unless Overdue is true.
	OverdueSince time.Time
	// LastSeen is the arrival of the newest heartbeat. It is zero if the peer never sent one, or if coordsvc knows only
	// that it came before SilentSince.
	LastSeen, SilentSince time.Time
	LastHeartbeat         *HeartbeatView
	Shutdown              *ShutdownView
	// TimeRemaining is the time until the drain deadline, and 0 after it. It is nil without a drain.
	TimeRemaining *time.Duration
	Subscriptions []string
	// ClockSkew is how far the sender's clock is ahead of the service's, estimated from recent heartbeats. It is nil if
	// they have no timestamps.
	ClockSkew   *time.Duration
	Labels      map[string]string
	Incarnation string
	FirstSeen   time.Time
	// Intervals are the newest heartbeat intervals, oldest first (at most 32), for sparklines.
	Intervals []time.Duration
	// HeartbeatTimeout is the timeout of the peer's group.
	HeartbeatTimeout time.Duration
	// CrashDetection is zero for a peer that is gone.
	CrashDetection monitor.Detection
	// IDConflict is true if two processes send heartbeats under this instance id.
	IDConflict bool
	// Stuck is true if the peer has had work in flight without progress for the group's StuckAfter.
	Stuck bool
	// ProgressAt is when the peer's progress count last changed, or its work began. It is zero if the peer has no work
	// in flight or sends no count.
	ProgressAt time.Time
	// Flapping is true if the peer turned stale and recovered three times within ten minutes. That ends at
	// FlappingUntil, unless it happens again.
	Flapping      bool
	FlappingUntil time.Time
	// OpenOrphans counts this peer's open orphans.
	OpenOrphans int
	Directives  []state.Directive
	// Assigned counts the peer's open assignments.
	Assigned int
	// Typos has the warnings about mistyped keys in its recent heartbeats, and in its shutdown notification.
	Typos []string
	// Refusals say why its recent heartbeats, or its shutdown notification, were refused.
	Refusals []*state.RefusedMessage
}

// Cordon is a worker's cordon. Remaining counts the subscriptions that the worker still owns.
type Cordon struct {
	state.Cordon

	Remaining int
}

// DescribeCordon returns a worker's cordon, or nil if it is not cordoned.
func DescribeCordon(v *state.State, p *state.Peer) *Cordon {
	if p.Cordon == nil {
		return nil
	}
	return &Cordon{*p.Cordon, len(v.Placements.OwnedBy(p.Group, p.ID))}
}

// describePeer combines a peer's stored record with its newest heartbeat.
func (rd *Reader) describePeer(v *state.State, r *state.Peer) Peer {
	now := rd.now()
	seen := rd.monitor.Presence.Info(r.Name())
	p := Peer{
		Group: r.Group, InstanceID: r.ID, Status: r.Status, Overdue: r.Overdue,
		LastSeen: model.Later(r.KnownLastSeen(), seen.LastSeen), SilentSince: r.SilentSince,
		Subscriptions: r.Serves, Labels: r.Labels, Incarnation: r.Incarnation, FirstSeen: r.FirstSeen,
		Intervals: seen.Intervals, Stuck: r.Stuck != nil, Flapping: r.Flapping, Replacement: r.Replacement,
		Waits: r.Waits && r.MayHaveRuns(), CanTakeOver: takeover.CanTakeOver(v, r),
		Placed: r.Placement != nil && !v.Workloads.Of(r.Group).WatchOnly, Cordon: DescribeCordon(v, r),
		Capacity: rd.ownCapacityOf(r), EndUncertain: r.EndUncertain(), Vanished: r.Vanished(),
		Assigned:         v.Assignments.CountFor(r.Group, r.ID),
		HeartbeatTimeout: rd.rules.Peers().TimeoutOf(v, r), Directives: rd.Directives(v, r.Group, r.ID),
		IDConflict: peers.HasIDConflict(r, now, rd.rules.Timeout(v, r.Group)) && r.IDConflict.Confirmed,
	}
	if !seen.ReceivedAt.IsZero() {
		p.LastHeartbeat = &HeartbeatView{
			Timestamp: seen.Timestamp, ReceivedAt: seen.ReceivedAt, Subscriptions: r.Reported,
			InFlightCount: seen.InFlightCount, IsLeader: seen.IsLeader, LoadFactor: seen.LoadFactor,
		}
		if seen.HasProgress {
			p.LastHeartbeat.Progress = &seen.Progress
			if seen.InFlightCount > 0 {
				p.ProgressAt = seen.ProgressAt
			}
		}
	}
	if seen.Known {
		skew := -seen.Offset
		p.ClockSkew = &skew
	}
	if r.Flapping {
		p.FlappingUntil = r.RecoveryTimes[len(r.RecoveryTimes)-1].Add(model.FlappingWindow)
	}
	for range r.Episode.Open() {
		p.OpenOrphans++
	}
	recent := p.LastSeen.Add(-p.HeartbeatTimeout)
	if r.Drain != nil {
		recent = model.Earlier(recent, r.Drain.ReceivedAt)
		left := time.Duration(0)
		if r.Status == model.StatusDraining {
			left = max(r.Drain.Deadline.Sub(now), 0)
		}
		p.Shutdown = DescribeShutdown(r)
		p.TimeRemaining = &left
		if r.Overdue {
			p.OverdueSince = r.Drain.Deadline
		}
	}
	p.CrashDetection = rd.monitor.DetectionOf(v, r, seen.Connected)
	p.Typos = rd.monitor.Typos(r.Name(), recent)
	p.Refusals = refusalsOf(v, r.Key())
	return p
}

// Peer returns one peer, or ErrNotFound.
func (rd *Reader) Peer(k model.PeerKey) (Peer, error) {
	v := rd.view()
	if r := v.Peers.LookUp(k.Group, v.Peers.RecordID(k, "", false)); r != nil {
		return rd.describePeer(v, r), nil
	}
	return Peer{}, model.NotFound("worker", k.Group+"/"+k.InstanceID)
}

// Pinned names the subscriptions that an operator has moved to a worker, and that balancing therefore leaves there.
func (rd *Reader) Pinned(k model.PeerKey) (names []string) {
	for _, x := range rd.view().Placements.OwnedBy(k.Group, k.InstanceID) {
		if x.PinnedTo == k.InstanceID {
			names = append(names, x.Subscription)
		}
	}
	return names
}

// DescribeShutdown returns the shutdown notification of a peer, which must have a drain.
func DescribeShutdown(p *state.Peer) *ShutdownView {
	n := p.Drain
	return &ShutdownView{
		Group: p.Group, InstanceID: p.InstanceID(), Intent: n.Intent, InitiatedAt: n.InitiatedAt,
		ExpectedCompletionAt: n.ExpectedCompletionAt, Deadline: n.Deadline, ReceivedAt: n.ReceivedAt,
		Subscriptions: p.Serves, InFlightCount: n.InFlightCount, Metadata: n.Metadata, Incarnation: n.Incarnation,
		FinishedAt: n.FinishedAt, HandsBack: p.HandsBack(),
	}
}

// Directives returns a peer's directives that have not expired.
func (rd *Reader) Directives(v *state.State, group, id string) []state.Directive {
	if v.Directives.Len() == 0 {
		return nil
	}
	var list []state.Directive
	for _, r := range v.Directives.All(group, id) {
		if rd.now().Before(r.ExpiresAt) {
			list = append(list, *r)
		}
	}
	return list
}
