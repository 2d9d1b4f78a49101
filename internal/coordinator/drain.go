package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// defaultDrain is the window of a notification that names none.
const defaultDrain = 30 * time.Second

// Shutdown takes a notification in that came over HTTP; it is durable when it returns.
func (c *Coordinator) Shutdown(ctx context.Context, n model.Shutdown) (ShutdownReply, error) {
	n.Group = cmp.Or(n.Group, model.DefaultGroup)
	n.Subscriptions = model.FoldDuplicates(n.Subscriptions)
	if n.Finished && n.ExpectedCompletionAt.IsZero() {
		n.HasDrainTimeout = true
	}
	if !n.HasDrainTimeout && n.ExpectedCompletionAt.IsZero() {
		n.DrainTimeout, n.HasDrainTimeout = defaultDrain, true
	}
	if err := c.opts.Limits.CheckShutdown(&n); err != nil {
		return ShutdownReply{}, err
	}
	reply, err := c.announce(ctx, &n)
	if err != nil || reply.Outcome == model.OutcomeIgnoredStale {
		return reply, err
	}
	known := &reply.Notification // what arrival and the peer's heartbeats added: others who hear of it know neither
	n.InitiatedAt, n.ExpectedCompletionAt, n.Subscriptions, n.HasSubscriptions = known.InitiatedAt,
		known.ExpectedCompletionAt, known.Subscriptions, true
	n.InFlightCount, n.HasInFlight = known.InFlightCount, true
	n.DrainTimeout, n.HasDrainTimeout = 0, false
	if n.Finished { // readers of the original protocol know only the window
		n.ExpectedCompletionAt = n.InitiatedAt
	}
	if err := c.opts.Bus.PublishShutdown(ctx, n); err != nil {
		c.opts.Logger.Warn("shutdown notification not published", "group", n.Group, "instance_id", n.InstanceID,
			"error", err)
	}
	return reply, nil
}

// announce is the one way in for shutdown notifications.
func (c *Coordinator) announce(ctx context.Context, n *model.Shutdown) (reply ShutdownReply, err error) {
	type result struct {
		outcome model.Outcome
		peer    *state.Peer
	}
	name := state.Name(n.Group, n.InstanceID)
	done, err := do(ctx, c, n.Group, func(d *state.Draft) (result, error) {
		notice := *n
		if !notice.HasInFlight {
			notice.InFlightCount = c.presence.Newest(name).InFlightCount
		}
		lives, clock := c.presence.Clock(name, c.rules.Timeout(n.Group))
		outcome, refused := c.rules.Shutdown(d, &notice, lives, clock)
		return result{outcome, d.Peers.Get(name)}, refused
	})
	if err != nil {
		return reply, err
	}
	c.opts.Metrics.Shutdown(done.outcome)
	p, now := done.peer, c.opts.Now()
	reply.Outcome, reply.Status = done.outcome, model.StatusUnknown
	if p != nil {
		reply.Status = p.Status
	}
	if p != nil && p.Drain != nil {
		reply.Notification = *shutdown(p)
	} else { // it belongs to the past
		end := n.ExpectedCompletionAt
		if n.HasDrainTimeout {
			end = model.Representable(cmp.Or(n.InitiatedAt, now).Add(n.DrainTimeout))
		}
		reply.Notification = ShutdownView{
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

// shutdown is the notification that a peer leaves by.
func shutdown(p *state.Peer) *ShutdownView {
	n := p.Drain
	return &ShutdownView{
		Group: p.Group, InstanceID: p.ID, Intent: n.Intent, InitiatedAt: n.InitiatedAt,
		ExpectedCompletionAt: n.ExpectedCompletionAt, Deadline: n.Deadline, ReceivedAt: n.ReceivedAt,
		Subscriptions: p.Serves, InFlightCount: n.InFlightCount, Metadata: n.Metadata, Incarnation: n.Incarnation,
		FinishedAt: n.FinishedAt,
	}
}

// CancelDrain takes a drain back that is not over.
func (c *Coordinator) CancelDrain(ctx context.Context, k model.PeerKey) (Peer, error) {
	if err := c.changeIn(ctx, k.Group, func(d *state.Draft) error {
		return c.rules.Cancel(d, state.Name(k.Group, k.InstanceID))
	}); err != nil {
		return Peer{}, err
	}
	c.opts.Logger.Info("drain cancelled", "group", k.Group, "instance_id", k.InstanceID)
	return c.Peer(k)
}

// RemovePeer forgets a peer at once.
func (c *Coordinator) RemovePeer(ctx context.Context, k model.PeerKey) error {
	err := c.changeIn(ctx, k.Group, func(d *state.Draft) error {
		if !c.rules.Remove(d, state.Name(k.Group, k.InstanceID), "removed") {
			return model.NotFound("peer", k.Group+"/"+k.InstanceID)
		}
		return nil
	})
	if err == nil {
		c.opts.Logger.Info("peer removed", "group", k.Group, "instance_id", k.InstanceID)
	}
	return err
}

// maxReason bounds what a person writes, in bytes.
const maxReason = 1024

func checkReason(reason string) error {
	if len(reason) > maxReason {
		return model.Invalid("/reason", fmt.Sprintf("is %d bytes; at most %d are kept", len(reason), maxReason))
	}
	return nil
}

// RequestDrain asks a peer to drain; created is false when it is asked already.
func (c *Coordinator) RequestDrain(
	ctx context.Context, k model.PeerKey, reason string,
) (asked state.Directive, created bool, err error) {
	if err := checkReason(reason); err != nil {
		return asked, false, err
	}
	done, err := do(ctx, c, k.Group, func(d *state.Draft) (made[*state.Directive], error) {
		ask, is, refused := c.rules.RequestDirective(d, model.DirectiveKey{PeerKey: k, Type: model.DirectiveDrain},
			reason)
		return made[*state.Directive]{ask, is}, refused
	})
	if err != nil {
		return asked, false, err
	}
	if done.created {
		c.opts.Logger.Info("drain requested", "group", k.Group, "instance_id", k.InstanceID, "reason", reason,
			"expires_at", done.record.ExpiresAt)
	}
	return *done.record, done.created, nil
}

// WithdrawDrain takes back that a peer was asked to drain.
func (c *Coordinator) WithdrawDrain(ctx context.Context, k model.PeerKey) error {
	err := c.changeIn(ctx, k.Group, func(d *state.Draft) error {
		return c.rules.WithdrawDirective(d, model.DirectiveKey{PeerKey: k, Type: model.DirectiveDrain})
	})
	if err == nil {
		c.opts.Logger.Info("request to drain withdrawn", "group", k.Group, "instance_id", k.InstanceID)
	}
	return err
}

// directives are what a peer is asked to do.
func (c *Coordinator) directives(v *state.State, group, id string) []state.Directive {
	if v.Directives.Len() == 0 {
		return nil
	}
	var list []state.Directive
	for _, r := range v.Directives.All(group, id) {
		if c.opts.Now().Before(r.ExpiresAt) {
			list = append(list, *r)
		}
	}
	return list
}
