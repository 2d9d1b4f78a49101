package peers

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// StandsStill reports whether a subscription has a backlog, and has not advanced from the given position.
func StandsStill(w model.Work, position int64) bool {
	return w.HasPosition && w.Position == position && w.BehindSeconds > 0
}

// StallLasts reports whether a subscription's newest report leaves its stall as it is.
func StallLasts(s *state.Stall, w model.Work) bool {
	if s.Reports != 0 {
		return w.Reports == s.Reports
	}
	return StandsStill(w, s.Position)
}

func mayStall(p *state.Peer, sub string) bool {
	return p != nil && (!p.Gone() || p.Leaving()) && slices.Contains(p.Reported, sub)
}

// MarkStalled records that a subscription has not advanced or reported for too long, and emits subscription.stalled.
func MarkStalled(d *state.Draft, s *state.Stall, behindSeconds float64) {
	if d.Stalls.Get(s.Name()) != nil || !mayStall(d.Peers.Get(state.Name(s.Group, s.InstanceID)), s.Subscription) {
		return
	}
	if x := d.Placements.Get(state.Name(s.Group, s.Subscription)); x != nil && x.Pause != nil {
		return // a worker that chose the subscription itself runs it during a pause
	}
	d.PutStall(s.Name(), s)
	reason := "not_moving"
	if s.Reports != 0 {
		reason = "not_reporting"
	}
	d.Emit(model.EventSubscriptionStalled, model.EventData{
		Group: s.Group, InstanceID: s.InstanceID, Subscription: s.Subscription, Position: &s.Position,
		ProgressAt: model.OptionalTime(s.Since), BehindSeconds: behindSeconds, Reason: reason,
	})
}

// StallsBySubscription returns the names of a group's stalls, by their subscription.
func StallsBySubscription(d *state.Draft, group string) map[string][]string {
	names := map[string][]string{}
	for name, s := range d.Stalls.All(group) {
		names[s.Subscription] = append(names[s.Subscription], name)
	}
	return names
}

// EndStalls ends the named stalls. It returns the names that did not fit into the current ledger entry.
func EndStalls(d *state.Draft, names []string) (rest []string) {
	for i, name := range names {
		if d.Full() {
			return names[i:]
		}
		if s := d.Stalls.Get(name); s != nil {
			d.PutStall(name, nil)
			d.Emit(model.EventSubscriptionStallEnded, model.EventData{
				Group: s.Group, InstanceID: s.InstanceID, Subscription: s.Subscription,
			})
		}
	}
	return nil
}

// EndLeftStalls clears the "stalled" mark of each subscription that the peer no longer runs. p is nil if the peer was
// removed.
func EndLeftStalls(d *state.Draft, name string, p *state.Peer) {
	var over []string
	for key, s := range d.Stalls.All(name) {
		if !mayStall(p, s.Subscription) {
			over = append(over, key)
		}
	}
	if len(EndStalls(d, over)) > 0 {
		d.MarkPeer(name, nil) // continue in the next entry
	}
}
