package takeover

import (
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxOpen limits the active claims and the open assignments of one peer, because every heartbeat reply lists them all.
func (r Rules) maxOpen() int { return max(r.MaxSubscriptions, 1000) }

// Claim gives a peer the exclusive right to take over a subscription, with a fencing token above all earlier ones.
// created is false if the peer already has the claim.
func (r Rules) Claim(
	d *state.Draft, k model.SubscriptionKey, id string,
) (claim *state.Claim, created bool, err error) {
	on := state.Name(k.Group, k.Subscription)
	old := d.Claims.Get(on)
	claimant := r.peers().CurrentPeer(d, state.Name(k.Group, id))
	switch {
	case claimant != nil && claimant.Gone():
		return nil, false, fmt.Errorf("%w: %s is %s, and only a healthy worker can claim", model.ErrClaimantUnfit, id,
			claimant.Status)
	case claimant.IsReplacement():
		return nil, false, fmt.Errorf("%w: %s is a replacement, and takes no other work", model.ErrClaimantUnfit, id)
	case old.Active() && old.Holder == id:
		return old, false, nil
	case old.Active():
		return nil, false, &model.ClaimRefusedError{Reason: model.ErrClaimTaken, Holder: old.Holder}
	}
	if by := d.Peers.OrdinaryOwner(k.Group, k.Subscription); by != nil {
		return nil, false, &model.ClaimRefusedError{Reason: model.ErrServed, Holder: by.ID}
	}
	if err := claimObstacle(&d.State, k); err != nil {
		return nil, false, err
	}
	orphan := peers.PeerWithOrphan(d, k)
	if orphan != nil && orphan.Episode.Find(k.Subscription).State == model.OrphanDelayed {
		return nil, false, &model.ClaimRefusedError{
			Reason: model.ErrClaimDelayed, RetryAfter: max(orphan.Episode.DelayedUntil.Sub(d.Now), time.Second),
		}
	}
	if wait := r.untilReturnIsDue(d, k); wait > 0 {
		return nil, false, &model.ClaimRefusedError{Reason: model.ErrClaimDelayed, RetryAfter: max(wait, time.Second)}
	}
	if d.Claims.CountOwnedBy(k.Group, id) >= r.maxOpen() {
		return nil, false, fmt.Errorf("%w: %s has %d active claims; it must run or release some first",
			model.ErrLimit, id, r.maxOpen())
	}
	c := &state.Claim{
		Group: k.Group, Subscription: k.Subscription, Holder: id, Token: d.Number, State: model.ClaimActive,
		ClaimedAt: d.Now.UTC(), Ready: isReady(d, k),
	}
	if old != nil {
		// The token must grow even if the previous claim was made and released within this same ledger entry.
		c.Token = max(c.Token, old.Token+1)
	}
	if x := d.Placements.Get(on); x != nil {
		c.Token = max(c.Token, x.Token+1)
	}
	c.ID = d.ID("clm")
	if claimant == nil {
		c.HeartbeatDeadline = d.Now.Add(r.Timeout(d, k.Group)).UTC()
	}
	data := model.EventData{
		Group: k.Group, Claimant: id, Subscriptions: []string{k.Subscription}, Uncovered: []string{k.Subscription},
		ClaimID: c.ID, FencingToken: c.Token,
	}
	if orphan != nil {
		o := orphan.Episode.Find(k.Subscription)
		c.OrphanID = o.ID
		a := orphan.Episode
		data.InstanceID = orphan.ID
		data.Cause = a.CauseOf(o)
		data.OrphanIDs = []string{o.ID}
		data.LastSeen = model.OptionalTime(a.LastSeen)
		data.Intent = a.Intent
		data.Deadline = model.OptionalTime(a.Deadline)
	}
	d.PutClaim(c)
	d.Emit(model.EventOrphanClaimed, data)
	return c, true, nil
}

// untilReturnIsDue returns for how long an orphan that somebody wants to take still waits for a worker that may only
// be cut off, or 0.
func (r Rules) untilReturnIsDue(d *state.Draft, k model.SubscriptionKey) time.Duration {
	return model.Later(r.peers().AwaitReturn(d, peers.PeerWithOrphan(d, k)), d.Now).Sub(d.Now)
}

// isReady reports whether every former owner of the subscription has stopped.
func isReady(d *state.Draft, k model.SubscriptionKey) bool {
	return !d.Placements.Get(state.Name(k.Group, k.Subscription)).Owned() &&
		!d.Peers.HasReplacement(k.Group, k.Subscription) &&
		d.Peers.LastToLeave(k.Group, k.Subscription, model.StatusDraining) == nil &&
		d.Peers.LastToLeave(k.Group, k.Subscription, model.StatusTerminated) == nil
}

// ReadyAt estimates when a claim becomes ready. It returns the zero time if the claim is ready, or if no estimate is
// possible.
func (r Rules) ReadyAt(s *state.State, c *state.Claim) (at time.Time) {
	if c.Ready || !c.Active() {
		return at
	}
	if p := s.Peers.LastToLeave(c.Group, c.Subscription, model.StatusTerminated); p != nil {
		if p.Overdue {
			return at
		}
		at = p.Since.Add(r.Timeout(s, p.Group))
	}
	if p := s.Peers.LastToLeave(c.Group, c.Subscription, model.StatusDraining); p != nil {
		at = model.Later(at, p.Drain.Deadline)
	}
	return at
}

// ReleaseClaim ends a claim at its holder's request. Repeating the call changes nothing.
func (r Rules) ReleaseClaim(d *state.Draft, name, id string) (*state.Claim, error) {
	c := d.Claims.Get(name)
	switch {
	case c == nil || c.ID != id:
		return nil, model.ErrNotFound
	case c.State == model.ClaimReleased:
		return c, nil
	case !c.Active():
		return nil, model.ErrEnded
	}
	if holder := d.Peers.Get(state.Name(c.Group, c.Holder)); holder != nil && c.OrphanID == "" {
		r.peers().RecordDrop(d, holder, c.Subscription)
	}
	return endClaim(d, c, model.ClaimReleased), nil
}

func endClaim(d *state.Draft, c *state.Claim, how model.ClaimState) *state.Claim {
	ended := *c
	ended.State = how
	ended.EndedAt = d.Now.UTC()
	ended.Ready = false
	ended.HeartbeatDeadline = time.Time{}
	d.PutClaim(&ended)
	return &ended
}

// ReconcileClaims evaluates the claims whose circumstances have changed. It ends those that no longer apply. If a
// claim's previous owner has stopped, it marks the claim as ready.
func ReconcileClaims(d *state.Draft) {
	for name := range d.DirtyClaims() {
		if c := d.Claims.Get(name); c.Active() {
			reconcileClaim(d, c)
		}
		if d.Full() {
			return
		}
	}
}

func reconcileClaim(d *state.Draft, c *state.Claim) {
	k := model.SubscriptionKey{Group: c.Group, Subscription: c.Subscription}
	holder := d.Peers.Get(state.Name(c.Group, c.Holder))
	switch {
	case holder != nil && holder.Gone(), holder == nil && c.HeartbeatDeadline.IsZero(): // it left, or was removed
		expireClaim(d, c)
	case peers.Serves(holder, c.Subscription):
		endClaim(d, c, model.ClaimDone)
	case d.Peers.OrdinaryOwner(c.Group, c.Subscription) != nil, c.OrphanID != "" && peers.PeerWithOrphan(d, k) == nil:
		endClaim(d, c, model.ClaimRevoked)
	case holder != nil && !c.HeartbeatDeadline.IsZero(), !c.Ready && isReady(d, k):
		next := *c
		next.Ready = c.Ready || isReady(d, k)
		if next.Ready != c.Ready {
			next.ReadyAt = d.Now.UTC()
		}
		if holder != nil {
			next.HeartbeatDeadline = time.Time{}
		}
		d.PutClaim(&next)
	}
}

// expireClaim ends a claim whose holder has left. It emits orphan.detected again, so that other workers know that they
// can claim the orphan now.
func expireClaim(d *state.Draft, c *state.Claim) {
	endClaim(d, c, model.ClaimExpired)
	p := peers.PeerWithOrphan(d, model.SubscriptionKey{Group: c.Group, Subscription: c.Subscription})
	if p == nil {
		return
	}
	o := p.Episode.Find(c.Subscription)
	if o.State == model.OrphanOpen && (o.ID == c.OrphanID || o.OpenedAt.Before(d.Now)) {
		peers.RepeatOrphanDetected(d, p, c.Subscription)
	}
}

// ExpireClaims ends the claims whose holders never sent a heartbeat. An unknown holder is first recorded as a stale
// peer, so that its subscription becomes an orphan and raises an alarm.
func (r Rules) ExpireClaims(d *state.Draft) {
	for c := range state.WhileRoom(d, d.Claims.Expired(d.Now)) {
		if c.OrphanID == "" {
			r.peers().RecordAsStale(d, model.PeerKey{Group: c.Group, InstanceID: c.Holder}, c.ClaimedAt)
		}
		expireClaim(d, c)
	}
}

// ReplaceInheritedToken gives a claim a new fencing token if its current token is from before the last failover.
func ReplaceInheritedToken(d *state.Draft, c *state.Claim) *state.Claim {
	if !d.Terms.IsFromEarlierTerm(c.Token) {
		return c
	}
	renewed := *c
	renewed.Token = d.Number
	d.PutClaim(&renewed)
	return &renewed
}

// claimObstacle returns an error if a claim would interfere with the service's own placement. A subscription cannot be
// claimed while it is paused, is on hold after crashes, has a healthy owner, or is being handed over.
func claimObstacle(s *state.State, k model.SubscriptionKey) error {
	x := s.Placements.Get(state.Name(k.Group, k.Subscription))
	switch {
	case x == nil:
		return nil
	case x.Pause != nil || x.Resting:
		return &model.ClaimRefusedError{Reason: model.ErrClaimDelayed, RetryAfter: 30 * time.Second}
	case x.Next != "":
		return &model.ClaimRefusedError{Reason: model.ErrClaimTaken, Holder: x.Next}
	}
	if p := s.Peers.Get(state.Name(k.Group, x.Owner.ID)); x.Owned() && p != nil && !p.Gone() {
		return &model.ClaimRefusedError{Reason: model.ErrClaimTaken, Holder: p.ID}
	}
	return nil
}
