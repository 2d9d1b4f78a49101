package rules

import (
	"fmt"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// keptEnded is how many ended claims, ended assignments and past episodes are kept, each.
const keptEnded = 1000

// keptNames bounds the subscriptions in all ended assignments, and those in all past episodes.
const keptNames = 50_000

// byteBudget is the size allowed to a list of at most so many events. One event can name a thousand subscriptions, so a
// count alone does not bound memory.
func byteBudget(events int) int { return max(events*4<<10, 4<<20) }

// forget removes what nobody needs any more: peers that have been gone for the retention and left nothing open, and the
// oldest of what ended.
func (r *Rules) forget(d *state.Draft) {
	for p := range state.Consume(d, func() *state.Peer { return d.Peers.LongestGone("") }) {
		if d.Now.Sub(p.Since) <= r.PeerRetention {
			break
		}
		r.Remove(d, p.Name(), "retention")
	}
	for c := range state.Consume(d, d.Claims.OldestEnded) {
		// The next claim's token must be larger than the one that nobody remembers.
		if d.Claims.Ended() <= keptEnded || c.Token >= d.Number {
			break
		}
		d.ForgetClaim(c.Name())
	}
	for a := range state.Consume(d, d.Assignments.OldestEnded) {
		if d.Assignments.Ended() <= keptEnded && d.Assignments.EndedSubscriptions() <= keptNames {
			break
		}
		d.ForgetAssignment(a.ID)
	}
	for name := range state.Consume(d, d.Past.Oldest) {
		if d.Past.Len() <= keptEnded && d.Past.Orphans() <= keptNames {
			break
		}
		d.ForgetPast(name)
	}
}

// admit makes room for one more peer of a group: who has been gone for longest and left nothing open goes. Who
// lives never does. Where a limit was lowered below what there is, each new peer still takes the place of one.
func (r *Rules) admit(d *state.Draft, group string) error {
	of, setting, most := "", "max-peers", r.MaxPeers
	switch {
	case d.Peers.In(group) >= r.MaxPeersPerGroup:
		of, setting, most = group, "max-peers-per-group", r.MaxPeersPerGroup
	case d.Peers.Len() < r.MaxPeers:
		return nil
	}
	p := d.Peers.LongestGone(of)
	if p == nil {
		return fmt.Errorf("%w: --%s is %d, and every peer is alive or has open orphans", model.ErrLimit,
			setting, most)
	}
	r.Remove(d, p.Name(), "limit")
	return nil
}
