package coordinator

import (
	"context"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxHold is the longest time for which the reply to a long-polling heartbeat is delayed. Many proxies close a request
// after a minute.
const maxHold = 50 * time.Second

// HeldHeartbeat handles a heartbeat as a long poll. It replies once the reply's ETag differs from the one that the
// worker last saw, or when the next heartbeat is due. Closing the release channel also ends the wait. ctx must end when
// the sender's connection closes.
func (c *Coordinator) HeldHeartbeat(
	ctx context.Context, release <-chan struct{}, hb model.Heartbeat, seen string,
) (HeartbeatReply, error) {
	if reply, cutOff := c.answerIfCutOff(&hb, seen); cutOff {
		return reply, nil
	}
	reply, err := c.receiveOverHTTP(ctx, &hb)
	if err != nil {
		return reply, err
	}
	// Thousands of long polls may be open at once. To save memory, keep only the heartbeat's fields that the reply
	// needs.
	hb = model.Heartbeat{
		Group: groupOf(&hb), InstanceID: hb.InstanceID, Incarnation: hb.Incarnation, Subscriptions: hb.Subscriptions,
		CanServe: slices.Clone(hb.CanServe[:0]),
	}
	name := state.Name(hb.Group, hb.InstanceID)
	h := c.monitor.Held.Add(name, hb.Incarnation)
	defer c.monitor.Held.Remove(name, h)
	if reply.Outcome != model.OutcomeIgnoredStale { // a replaced process says nothing about the current one
		c.monitor.NoteReconnect(name)
	}
	reply.DisconnectTimeout = c.rules.DisconnectTimeout(hb.Group)
	due := time.NewTimer(min(reply.NextHeartbeat, maxHold))
	defer due.Stop()
	waiting := true
	for {
		v := c.View()
		p := v.Peers.Get(name)
		if p != nil {
			reply.Status = p.Status
			reply.Lost = c.rules.LostSubscriptions(v, p, &hb)
		}
		if rules.IsEarlierIncarnation(p, hb.Incarnation) {
			reply.Outcome = model.OutcomeIgnoredStale
		}
		c.addOrders(&reply, &hb)
		reply.ETag = etag(&reply)
		if seen == "" {
			c.expectConfirmation(&hb, &reply)
		}
		if reply.ETag != seen || !waiting {
			return reply, nil
		}
		select {
		case _, open := <-h.Changed:
			waiting = open // a newer heartbeat of this process closes the channel
		case <-due.C:
			waiting = false
		case <-release:
			return reply, nil
		case <-ctx.Done():
			if c.monitor.Held.Remove(name, h) {
				c.noteBreak(context.WithoutCancel(ctx), hb.Key(), hb.Incarnation, reply.ReceivedAt)
			}
			return reply, ctx.Err()
		}
	}
}

// noteBreak handles a long poll whose connection closed. received is when its heartbeat arrived.
func (c *Coordinator) noteBreak(ctx context.Context, who model.PeerKey, incarnation string, received time.Time) {
	name := state.PeerName(who)
	c.monitor.NoteBreak(name, incarnation, received)
	if c.View().Peers.Get(name).FindReplaced(incarnation) == nil {
		return
	}
	_ = c.changeIn(ctx, who.Group, func(d *state.Draft) error { // if it fails, the heartbeat timeout applies
		c.rules.NoteReplacedBreak(d, who, incarnation)
		return nil
	})
}
