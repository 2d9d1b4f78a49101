package coordinator

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Heartbeat takes in one that came over HTTP. It costs no write unless it brings something new.
func (c *Coordinator) Heartbeat(ctx context.Context, hb model.Heartbeat) (HeartbeatReply, error) {
	reply, err := c.receiveOverHTTP(ctx, &hb)
	if err == nil {
		c.addOrders(&reply, &hb)
	}
	return reply, err
}

// receiveOverHTTP also mirrors the heartbeat to the bus. The reply has no orders yet.
func (c *Coordinator) receiveOverHTTP(ctx context.Context, hb *model.Heartbeat) (HeartbeatReply, error) {
	reply, err := c.receive(ctx, *hb, model.EntranceHTTP)
	if err == nil && c.opts.PublishHeartbeats {
		if hb.Timestamp.IsZero() {
			hb.Timestamp = reply.ReceivedAt
		}
		c.opts.Bus.PublishHeartbeat(ctx, *hb)
	}
	return reply, err
}

func groupOf(hb *model.Heartbeat) string { return cmp.Or(hb.Group, model.DefaultGroup) }

// addOrders adds what the sender of a heartbeat is to do.
func (c *Coordinator) addOrders(reply *HeartbeatReply, hb *model.Heartbeat) {
	group := groupOf(hb)
	reply.Claims, reply.Assignments = c.activeClaimsOf(group, hb.InstanceID), c.handOut(group, hb.InstanceID)
	reply.Directives = c.directives(c.View(), group, hb.InstanceID)
	reply.List = nil
	// A held heartbeat can outlast a reload of the store. After a restore, the peer's record is then older than it.
	if v := c.View(); hb.CanServe != nil && v.Terms.Began() == reply.term {
		who := model.PeerKey{Group: group, InstanceID: hb.InstanceID}
		reply.List = c.rules.Serve(v, c.opts.Now(), who, hb.Incarnation)
	}
}

// HeartbeatBatch takes in many; each stands for itself.
func (c *Coordinator) HeartbeatBatch(ctx context.Context, hbs []model.Heartbeat) []BatchItem {
	items := make([]BatchItem, len(hbs))
	var together errgroup.Group
	together.SetLimit(batchCommands)
	under := map[string]bool{}
	for i := range hbs {
		name := state.Name(groupOf(&hbs[i]), hbs[i].InstanceID)
		if under[name] { // what one peer says stays in its order
			_ = together.Wait()
			clear(under)
		}
		under[name] = true
		together.Go(func() error {
			items[i].Reply, items[i].Err = c.Heartbeat(ctx, hbs[i])
			return nil
		})
	}
	_ = together.Wait() // each has its own error
	return items
}

// batchCommands is how many heartbeats of a batch are taken in at a time: those that bring something new
// share an entry.
const batchCommands = 50

// receive is the one way in for heartbeats.
func (c *Coordinator) receive(
	ctx context.Context, hb model.Heartbeat, from model.Entrance,
) (reply HeartbeatReply, err error) {
	hb.Group = groupOf(&hb)
	hb.Subscriptions = model.FoldDuplicates(hb.Subscriptions)
	if err := c.opts.Limits.CheckHeartbeat(&hb); err != nil {
		c.opts.Metrics.Heartbeat(model.OutcomeRejected, from)
		return reply, err
	}
	if hb.CanServe != nil {
		hb.HasSubscriptions, hb.HasPending = true, true // such a worker lists all that it runs
		if uint64(hb.Follows) > c.View().Number {       // a list of another cluster confirms nothing
			hb.Follows = 0
		}
	}
	now, timeout := c.opts.Now(), c.rules.Timeout(hb.Group)
	reply = HeartbeatReply{
		ReceivedAt: now, HeartbeatTimeout: timeout, NextHeartbeat: c.nextHeartbeat(timeout),
		Leader: c.opts.Elector.CurrentLeader(), term: c.View().Terms.Began(),
	}
	name := state.Name(hb.Group, hb.InstanceID)
	p := c.term.peers.get(name)
	if p == nil || rules.IsEarlierIncarnation(p, hb.Incarnation) {
		// Presence hears of it once it is recorded: it remembers nobody for whom there is no room, and an earlier
		// process says nothing about whether the present one lives, unless it turns out to be that itself.
		if err = c.storeHeartbeat(ctx, hb, model.Seen{Newest: true}, &reply); err == nil &&
			reply.Outcome != model.OutcomeIgnoredStale {
			c.record(now, name, &hb, timeout, from)
		}
		p = c.term.peers.get(name)
	} else if seen, known := c.answerKnown(now, name, p, &hb, from, &reply); !known {
		err = c.storeHeartbeat(ctx, hb, seen, &reply)
		p = c.term.peers.get(name)
	}
	reply.Lost = c.rules.Lost(c.View(), p, &hb)
	if err != nil {
		reply.Outcome = model.OutcomeRejected
	}
	if errors.Is(err, model.ErrLimit) {
		c.opts.Metrics.Dropped(ports.DroppedPeerLimit, 1)
	}
	c.intake.beats.Add(1)
	c.opts.Metrics.Heartbeat(reply.Outcome, from)
	return reply, err
}

// record passes a heartbeat to presence, and watches its sender's progress.
func (c *Coordinator) record(
	now time.Time, name string, hb *model.Heartbeat, timeout time.Duration, from model.Entrance,
) (seen model.Seen, expected, waited bool) {
	seen, expected, waited = c.presence.Record(now, name, hb, timeout, from == model.EntranceBus)
	if !waited && seen.Newest {
		c.watchProgress(name, hb, seen.Progressed)
		c.recordWork(now, hb)
	}
	return seen, expected, waited
}

// answerKnown answers a heartbeat that brings nothing that lasts. known is false where the writer has to do with it.
func (c *Coordinator) answerKnown(
	now time.Time, name string, p *state.Peer, hb *model.Heartbeat, from model.Entrance,
	reply *HeartbeatReply,
) (seen model.Seen, known bool) {
	reply.Status = p.Status
	seen, expected, waited := c.record(now, name, hb, reply.HeartbeatTimeout, from)
	switch {
	case waited:
		reply.Outcome = model.OutcomeIgnoredStale
	case !rules.Unchanged(p, hb) || !c.rules.OfferUnchanged(c.View(), p, hb) ||
		!expected && p.Status != model.StatusDraining || !c.opts.Elector.IsLeader():
		return seen, false
	case !seen.Newest:
		reply.Outcome = model.OutcomeIgnoredOlder
	default:
		reply.Outcome = model.OutcomeAccepted
	}
	return seen, true
}

// storeHeartbeat records what a heartbeat brings.
func (c *Coordinator) storeHeartbeat(
	ctx context.Context, hb model.Heartbeat, seen model.Seen, reply *HeartbeatReply,
) error {
	type result struct {
		status  model.Status
		outcome model.Outcome
	}
	// The closure must not capture reply: that would put it on the heap for every heartbeat.
	name, timeout := state.Name(hb.Group, hb.InstanceID), reply.HeartbeatTimeout
	done, err := do(ctx, c, hb.Group, func(d *state.Draft) (result, error) {
		// Only now: a term that just begins expects everybody by the time that its writer works.
		lives, _ := c.presence.Clock(name, timeout)
		outcome, refused := c.rules.Heartbeat(d, &hb, lives, seen)
		if refused != nil {
			return result{}, refused
		}
		return result{d.Peers.Get(name).Status, outcome}, nil
	})
	if err == nil {
		reply.Status, reply.Outcome = done.status, done.outcome
	}
	return err
}

// watchProgress counts the time without progress anew with each other count, and when work begins; it ends where there
// is no work, or no count to judge by.
func (c *Coordinator) watchProgress(name string, hb *model.Heartbeat, progressed bool) {
	after := c.rules.StuckAfter(hb.Group)
	switch {
	case !hb.HasProgress || hb.InFlightCount == 0 || after <= 0:
		c.progress.Remove(name)
	case progressed:
		c.progress.Remove(name)
		c.progress.Expect(name, after)
	}
}

// nextHeartbeat is a third of the timeout, up to a tenth earlier, so that a fleet that started together spreads.
func (c *Coordinator) nextHeartbeat(timeout time.Duration) time.Duration {
	third := timeout / 3
	return third - time.Duration(float64(third)*0.1*c.opts.Jitter())
}

// activeClaimsOf are the claims of a worker.
func (c *Coordinator) activeClaimsOf(group, id string) []Claim {
	v := c.View()
	if v.Claims.Active() == 0 {
		return nil
	}
	var claims []Claim
	for name := range v.Claims.OwnedBy(group, id) {
		claims = append(claims, c.claim(v, v.Claims.Get(name)))
	}
	return claims
}

// handOut tells a worker what it was assigned and may yet take, the most urgent first.
func (c *Coordinator) handOut(group, id string) []state.Assignment {
	v := c.View()
	if v.Assignments.Open() == 0 {
		return nil
	}
	var assigned []state.Assignment
	for name := range v.Assignments.For(group, id) {
		a := v.Assignments.Get(name)
		if assigned = append(assigned, *a); a.State == model.AssignmentPending {
			c.delivered.add(a.ID)
		}
	}
	slices.SortStableFunc(assigned, func(a, b state.Assignment) int {
		return cmp.Or(cmp.Compare(b.Priority, a.Priority), a.AssignedAt.Compare(b.AssignedAt))
	})
	return assigned
}
