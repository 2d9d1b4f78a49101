package choice

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Offers reports whether a worker may get more work, lists a subscription in can_serve, and has not refused it.
// p may be nil.
func Offers(s *state.State, p *state.Peer, x *state.Placement) bool {
	c := Choice{State: s, x: x}
	return p.Eligible() && !lacksOffer(&c, p) && !refuses(&c, p)
}

// Fits reports whether a worker offers a subscription, and has room for it.
func Fits(s *state.State, p *state.Peer, x *state.Placement) bool {
	return Offers(s, p, x) && !isFull(&Choice{State: s, x: x}, p)
}

// MayKeep is like Fits, for a worker that already runs the subscription. It ignores a cordon, because that does not
// stop work which has nowhere else to go.
func MayKeep(s *state.State, p *state.Peer, x *state.Placement) bool {
	uncordoned := *p
	uncordoned.Cordon = nil
	return Fits(s, &uncordoned, x)
}

func lacksOffer(c *Choice, p *state.Peer) bool {
	return p.Placement == nil || !c.Offered(p.Group, p.Placement.OfferID, c.x.Subscription)
}

func refuses(c *Choice, p *state.Peer) bool {
	_, found := p.Placement.Refusals[c.x.Subscription]
	return found
}

func refusalDetail(c *Choice, p *state.Peer) string {
	return ": " + p.Placement.Refusals[c.x.Subscription]
}

// isFull reports whether a worker has no room for the subscription. Subscriptions that the worker is still stopping
// count too, and its list must stay within the size limit of a heartbeat.
func isFull(c *Choice, p *state.Peer) bool {
	if p == c.roomOn || c.purpose == ToObey && isOwner(c, p) {
		return false
	}
	count := c.Placements.Count(p.Group, p.ID)
	if c.x.Next == p.ID {
		count-- // the count already includes this subscription
	}
	names, bytes := c.Placements.ListSize(p.Group, p.ID)
	if c.x.Preparer() == p.ID { // the list already includes this subscription
		names--
		bytes -= len(c.x.Subscription)
	}
	return count >= p.Placement.Capacity || names >= p.Placement.Capacity ||
		bytes+len(c.x.Subscription) > model.DefaultLimits().SubscriptionsBytes
}
