package coordinator

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/presence"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Lag is how far a peer is behind with a subscription.
type Lag struct {
	presence.Lag
	Stalled bool
}

// recordWork keeps a heartbeat's work for the subscriptions that it reports, and ends the stalls that it disproves.
func (c *Coordinator) recordWork(now time.Time, hb *model.Heartbeat) {
	var work map[string]model.Work
	if len(hb.Work) > 0 {
		work = make(map[string]model.Work, len(hb.Work))
		for _, sub := range hb.Subscriptions {
			if w, given := hb.Work[sub]; given {
				w.BehindSeconds = max(w.BehindSeconds, 0) // the clocks of a producer and a consumer may differ
				work[sub] = w
			}
		}
	}
	c.timeStalls(now, hb.Key(), work)
	if stalls := &c.View().Stalls; stalls.Len() > 0 {
		for name, s := range stalls.All(hb.Group, hb.InstanceID) {
			if !rules.StandsStill(work[s.Subscription], s.Position) {
				c.moving.add(name)
			}
		}
	}
}

func (c *Coordinator) timeStalls(now time.Time, peer model.PeerKey, work map[string]model.Work) {
	for _, sub := range c.lags.Record(now, peer, work) {
		name := state.Name(peer.Group, peer.InstanceID, sub)
		c.stalls.Remove(name)
		if after := c.rules.StuckAfter(peer.Group); after > 0 && rules.StandsStill(work[sub], work[sub].Position) {
			c.stalls.Expect(name, after)
		}
	}
}

func (c *Coordinator) concludeStalls(d *state.Draft) {
	c.moving.add(c.rules.EndStalls(d, c.moving.take())...)
	if d.Full() {
		return
	}
	for name := range c.stalls.PopExpired() {
		key := state.Parts(name)
		lag, known := c.lags.Of(model.PeerKey{Group: key[0], InstanceID: key[1]}, key[2])
		if known && d.Now.Sub(lag.AdvancedAt) >= c.rules.StuckAfter(lag.Group)/2 { // else it moved just now
			c.rules.MarkStalled(d, &state.Stall{
				Group: lag.Group, InstanceID: lag.InstanceID, Subscription: lag.Subscription, Position: lag.Position,
				Since: lag.AdvancedAt.UTC(),
			}, lag.BehindSeconds)
		}
		if d.Full() {
			return
		}
	}
}

func lagIn(v *state.State, lag *presence.Lag) Lag {
	return Lag{*lag, v.Stalls.Get(state.Name(lag.Group, lag.InstanceID, lag.Subscription)) != nil}
}

// Lags lists up to most of a group ("" for all), the furthest behind first.
func (c *Coordinator) Lags(group string, most int) (lags []Lag) {
	v := c.View()
	for _, lag := range c.lags.Furthest(group, most) {
		lags = append(lags, lagIn(v, &lag))
	}
	return lags
}

// Lag is how far behind a peer says that it is on one subscription; nil if it does not say.
func (c *Coordinator) Lag(peer model.PeerKey, subscription string) *Lag {
	lag, known := c.lags.Of(peer, subscription)
	if !known {
		return nil
	}
	return new(lagIn(c.View(), &lag))
}

// DeclaredLags is Lags of all groups, for the subscriptions that should run, each once. It reads at most ten times
// as many as it returns.
func (c *Coordinator) DeclaredLags(most int) (lags []Lag) {
	v, seen := c.View(), map[string]bool{}
	for _, lag := range c.Lags("", 10*most) {
		name := state.Name(lag.Group, lag.Subscription)
		if len(lags) < most && !seen[name] && v.Placements.Get(name) != nil {
			lags, seen[name] = append(lags, lag), true
		}
	}
	return lags
}
