package rules

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// keptEnded is how many records are kept of each kind: ended claims, ended assignments and past episodes.
const keptEnded = 1000

// keptNames limits the subscription names that are kept for ended assignments. The same limit applies separately to
// resolved orphans.
const keptNames = 50_000

// byteBudget converts a limit on the number of events into a limit in bytes. One event can name a thousand
// subscriptions, so a count alone does not bound memory.
func byteBudget(events int) int { return max(events*4<<10, 4<<20) }

// forget deletes old records. A departed peer is deleted after the retention time, unless it has an unresolved orphan.
// Ended claims, assignments and episodes are deleted oldest first, once there are too many.
func (r *Rules) forget(d *state.Draft) {
	for p := range state.Consume(d, func() *state.Peer { return d.Peers.OldestRemovable("") }) {
		reason := r.removalReason(d.Now.Sub(p.Since))
		if reason == "" {
			break
		}
		Remove(d, p.Name(), reason)
	}
	for c := range state.Consume(d, d.Claims.OldestEnded) {
		// The next claim gets at least d.Number as its token. If this claim's token is that high already, keep the
		// claim, so that the next token can be made higher.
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

// leastRetention is how long a departed peer is kept while memory is short. Its last messages may still arrive.
const leastRetention = time.Minute

// removalReason returns why a peer that left so long ago must be deleted, or "".
func (r *Rules) removalReason(age time.Duration) string {
	switch {
	case age > r.PeerRetention:
		return "retention"
	case age > leastRetention && r.CheckMemory() != nil:
		return "limit"
	}
	return ""
}

// admit makes room for a new peer. If a limit of peers is reached, it removes one peer that has left and has no
// unresolved orphan. If there is none, or no memory, it returns ErrLimit.
func (r *Rules) admit(d *state.Draft, group string) error {
	if err := r.CheckMemory(); err != nil {
		return err
	}
	of := ""
	setting := "max-peers"
	most := r.MaxPeers
	switch {
	case d.Peers.In(group) >= r.MaxPeersPerGroup:
		of = group
		setting = "max-peers-per-group"
		most = r.MaxPeersPerGroup
	case d.Peers.Len() < r.MaxPeers:
		return nil
	}
	p := d.Peers.OldestRemovable(of)
	if p == nil {
		return fmt.Errorf("%w: --%s is %d, and every peer is alive or has open orphans", model.ErrLimit,
			setting, most)
	}
	Remove(d, p.Name(), "limit")
	return nil
}
