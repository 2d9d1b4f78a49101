package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// ShutdownReply is the response to a shutdown notification.
type ShutdownReply struct {
	Notification  query.ShutdownView
	Status        model.Status
	Outcome       model.Outcome
	TimeRemaining time.Duration
	// NeverSeen is true if the service has no heartbeat from the peer.
	NeverSeen bool
	// Warnings point out mistyped keys in the notification, a group that looks wrong, and masked metadata.
	Warnings []string
}

// defaultDrain is the drain timeout of a notification that gives no deadline.
const defaultDrain = 30 * time.Second

// HandleShutdown stores a shutdown notification from HTTP, and then publishes it on the bus.
func (c *Coordinator) HandleShutdown(ctx context.Context, n model.Shutdown) (ShutdownReply, error) {
	n.Group = cmp.Or(n.Group, model.DefaultGroup)
	n.Subscriptions = model.RemoveDuplicates(n.Subscriptions)
	if n.Finished && n.ExpectedCompletionAt.IsZero() {
		n.HasDrainTimeout = true
	}
	if !n.HasDrainTimeout && n.ExpectedCompletionAt.IsZero() {
		n.DrainTimeout = defaultDrain
		n.HasDrainTimeout = true
	}
	if err := c.opts.Limits.CheckShutdown(&n); err != nil {
		return ShutdownReply{}, err
	}
	if err := refuseForgottenGroup(c.View(), &n); err != nil {
		return ShutdownReply{}, err
	}
	ctx = context.WithoutCancel(ctx) // a worker that is exiting may not wait for the response
	reply, err := c.storeShutdown(ctx, &n)
	if err != nil || reply.Outcome == model.OutcomeIgnoredStale {
		return reply, err
	}
	// Publish the notification with the values that the service filled in, because other workers on the bus cannot
	// derive them.
	known := &reply.Notification
	n.InitiatedAt = known.InitiatedAt
	n.ExpectedCompletionAt = known.ExpectedCompletionAt
	n.Subscriptions = known.Subscriptions
	n.HasSubscriptions = true
	n.InFlightCount = known.InFlightCount
	n.HasInFlight = true
	n.DrainTimeout = 0
	n.HasDrainTimeout = false
	// Workers of eventsource-py ignore the field "finished". A deadline in the past tells them the same thing.
	if n.Finished {
		n.ExpectedCompletionAt = n.InitiatedAt
	}
	if err := c.opts.Bus.PublishShutdown(ctx, n); err != nil {
		c.opts.Logger.Warn("shutdown notification not published", "group", n.Group, "instance_id", n.InstanceID,
			"error", err)
	}
	return reply, nil
}

// storeShutdown stores a shutdown notification that came over HTTP or the bus, and builds the reply.
func (c *Coordinator) storeShutdown(ctx context.Context, n *model.Shutdown) (reply ShutdownReply, err error) {
	type result struct {
		outcome model.Outcome
		peer    *state.Peer
	}
	// A later heartbeat must not be merged into an earlier one, and so overtake the notification.
	c.reports.stopMerging(repeatKey{n.Group, n.InstanceID, n.Incarnation})
	metadata, masked := model.MaskSecretsInJSON(n.Metadata)
	done, err := commitDetached(ctx, c, n.Group, func(d *state.Draft) (result, error) {
		notice := *n
		notice.Metadata = metadata
		notice.InstanceID = d.Peers.RecordID(n.Key(), n.Incarnation, n.NextRunWithin > 0)
		name := state.Name(n.Group, notice.InstanceID)
		if !notice.HasInFlight {
			notice.InFlightCount = c.monitor.Presence.Newest(name).InFlightCount
		}
		alive, clock := c.monitor.Presence.SenderClock(name, c.monitor.TimeoutOf(d, name))
		outcome, refused := c.rules.Peers().ApplyShutdown(d, &notice, alive, clock)
		peers.EndRefusal(d, n.Key(), model.MessageShutdown)
		return result{outcome, d.Peers.Get(name)}, refused
	})
	if err != nil {
		return reply, err
	}
	c.opts.Metrics.Shutdown(done.outcome)
	c.monitor.RecordTypos(n.Key(), n.Typos)
	p := done.peer
	now := c.opts.Now()
	reply.Outcome = done.outcome
	reply.Status = model.StatusUnknown
	if p != nil {
		reply.Status = p.Status
	}
	reply.NeverSeen = p == nil || p.LastSeen.IsZero()
	reply.Warnings = n.Typos
	if reply.NeverSeen {
		reply.Warnings = slices.Concat(n.Typos, c.warnOfWrongGroup(n))
	}
	for _, pointer := range masked {
		reply.Warnings = append(slices.Clip(reply.Warnings),
			"/metadata"+pointer+" seems to have a secret, so it was masked. Webhooks and viewers get asterisks instead.")
	}
	if p != nil && p.Drain != nil {
		reply.Notification = *query.DescribeShutdown(p)
	} else { // the notification was obsolete, so the reply only echoes it
		end := n.ExpectedCompletionAt
		if n.HasDrainTimeout {
			end = model.Representable(cmp.Or(n.InitiatedAt, now).Add(n.DrainTimeout))
		}
		reply.Notification = query.ShutdownView{
			Group: n.Group, InstanceID: n.InstanceID, Intent: n.Intent, InitiatedAt: n.InitiatedAt, ReceivedAt: now,
			ExpectedCompletionAt: end, Deadline: end,
			Subscriptions: n.Subscriptions, InFlightCount: n.InFlightCount, Metadata: n.Metadata,
			Incarnation: n.Incarnation,
		}
	}
	if reply.Status == model.StatusDraining {
		reply.TimeRemaining = max(reply.Notification.Deadline.Sub(now), 0)
	}
	c.opts.Logger.Info("shutdown notification", "group", n.Group, "instance_id", n.InstanceID, "intent", n.Intent,
		"outcome", reply.Outcome, "status", reply.Status, "time_remaining_seconds", reply.TimeRemaining.Seconds())
	return reply, nil
}

// CancelDrain makes a draining peer healthy again. It fails once the drain has ended.
func (c *Coordinator) CancelDrain(ctx context.Context, k model.PeerKey) (query.Peer, error) {
	if err := c.changeIn(ctx, k.Group, func(d *state.Draft) error {
		return c.rules.Peers().CancelDrain(d, state.Name(k.Group, k.InstanceID))
	}); err != nil {
		return query.Peer{}, err
	}
	c.opts.Logger.Info("drain cancelled", "group", k.Group, "instance_id", k.InstanceID)
	return c.reader.Peer(k)
}

// RemovePeer deletes a peer's record at once, and resolves its orphans. Its placed subscriptions wait until it has
// stopped them, or has timed out.
func (c *Coordinator) RemovePeer(ctx context.Context, k model.PeerKey) error {
	return c.changeIn(ctx, k.Group, func(d *state.Draft) error {
		c.monitor.RecordTimeoutOfRemoved(d, state.PeerName(k))
		if !peers.Remove(d, state.Name(k.Group, k.InstanceID), "removed") {
			return model.NotFound("worker", k.Group+"/"+k.InstanceID)
		}
		return nil
	})
}

// maxReason is the size limit in bytes of a reason that an operator gives.
const maxReason = 1024

func checkReason(reason string) error {
	if len(reason) > maxReason {
		return model.Invalid("/reason", fmt.Sprintf("is %d bytes; at most %d are kept", len(reason), maxReason))
	}
	return nil
}

// RequestDrain asks a peer to drain, in its next heartbeat reply. created is false if that request is already open.
func (c *Coordinator) RequestDrain(
	ctx context.Context, k model.PeerKey, reason string,
) (asked state.Directive, created bool, err error) {
	if err := checkReason(reason); err != nil {
		return asked, false, err
	}
	k.InstanceID = c.View().Peers.RecordID(k, "", false)
	done, err := commit(ctx, c, k.Group, func(d *state.Draft) (createResult[*state.Directive], error) {
		ask, is, refused := c.rules.Peers().RequestDirective(d,
			model.DirectiveKey{PeerKey: k, Type: model.DirectiveDrain},
			reason)
		return createResult[*state.Directive]{ask, is}, refused
	})
	if err != nil {
		return asked, false, err
	}
	return *done.record, done.created, nil
}

// WithdrawDrain cancels an operator's open request for a peer to drain.
func (c *Coordinator) WithdrawDrain(ctx context.Context, k model.PeerKey) error {
	return c.changeIn(ctx, k.Group, func(d *state.Draft) error {
		k.InstanceID = d.Peers.RecordID(k, "", false)
		return peers.WithdrawDirective(d, model.DirectiveKey{PeerKey: k, Type: model.DirectiveDrain})
	})
}
