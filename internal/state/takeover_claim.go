package state

import (
	"iter"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Claim is a peer's exclusive right to take over a subscription. Only a subscription's newest claim is stored.
type Claim struct {
	Group        string           `json:"group"`
	Subscription string           `json:"subscription"`
	ID           string           `json:"id"`
	Holder       string           `json:"holder"`
	Token        uint64           `json:"token"`
	State        model.ClaimState `json:"state"`
	// Ready is true once every previous owner of the subscription has stopped. The holder must not start before that.
	Ready     bool      `json:"ready,omitempty"`
	ClaimedAt time.Time `json:"claimed_at"`
	EndedAt   time.Time `json:"ended_at,omitzero"`
	// ReadyAt is when the claim became ready. It is zero if the claim was ready from the start.
	ReadyAt time.Time `json:"ready_at,omitzero"`
	// OrphanID is the id of the claimed orphan, or "" if the subscription was not an orphan.
	OrphanID string `json:"orphan_id,omitempty"`
	// HeartbeatDeadline is set if the holder made this claim before it had ever sent a heartbeat. If no heartbeat
	// arrives by this time, the claim expires.
	HeartbeatDeadline time.Time `json:"until,omitzero"`
}

// Name returns the key of the record in its table.
func (c *Claim) Name() string { return Name(c.Group, c.Subscription) }

// Active reports whether the claim is still valid, so that no other peer can claim the subscription.
func (c *Claim) Active() bool { return c != nil && c.State == model.ClaimActive }

// Claims is the table of each subscription's newest claim, keyed by group and subscription.
type Claims struct {
	Table[*Claim]

	byHolder, byDeadline, byEnd, byScope table.Index
	activeCounts                         table.Tally
}

func newClaims() Claims {
	t := Claims{Table: newTable[Claim]("claim", timesMove)}
	t.byHolder = addIndex(&t.Table, func(c *Claim, keys *table.Keys) {
		if c.Active() {
			keys.Add(c.Group, c.Holder)
		}
	})
	t.byDeadline = addIndex(&t.Table, func(c *Claim, keys *table.Keys) {
		if c.Active() && !c.HeartbeatDeadline.IsZero() {
			keys.Add(timeKey(c.HeartbeatDeadline))
		}
	})
	t.byEnd = addIndex(&t.Table, func(c *Claim, keys *table.Keys) {
		if !c.Active() {
			keys.Add(timeKey(c.EndedAt))
		}
	})
	t.byScope = addIndex(&t.Table, func(c *Claim, keys *table.Keys) {
		for _, scope := range scopes(c.Group, c.Holder, c.Subscription) {
			keys.Add(string(scope), string(c.State), SortKey(c.ID))
		}
	})
	t.activeCounts = addTally(&t.Table, func(c *Claim, keys *table.Keys) {
		if c.Active() {
			keys.Count(1)
			keys.Count(1, c.Group)
		}
	})
	afterWrite(&t.Table, (*State).indexClaim)
	return t
}

// OwnedBy yields the names of a peer's active claims.
func (t *Claims) OwnedBy(group, id string) iter.Seq[string] {
	return t.KeysUnder(t.byHolder, group, id)
}

// CountOwnedBy counts a peer's active claims.
func (t *Claims) CountOwnedBy(group, id string) int { return t.Span(t.byHolder, group, id).Count() }

// Newest lists the claims in the given scope and states, newest first. If no state is given, any state matches.
func (t *Claims) Newest(scope Scope, states ...model.ClaimState) List[*Claim] {
	return inStates(t.Span(t.byScope, string(scope)), states, t.ReadSortKey)
}

// ByID looks up a claim by its id. It returns nil if the id is unknown, or a newer claim has replaced that claim.
func (t *Claims) ByID(id string) *Claim {
	for _, in := range t.Span(t.byScope, "").Branches() {
		if name, found := in.Under(SortKey(id)).First(""); found && t.Get(name).ID == id {
			return t.Get(name)
		}
	}
	return nil
}

// Active counts the active claims.
func (t *Claims) Active() int { return t.Counter(t.activeCounts) }

// ActiveIn counts the active claims of a group ("" for all).
func (t *Claims) ActiveIn(group string) int { return t.Counter(t.activeCounts, group) }

// Ended counts the claims that are no longer active.
func (t *Claims) Ended() int { return t.Len() - t.Active() }

// OldestEnded returns the claim that ended first, or nil.
func (t *Claims) OldestEnded() *Claim { return firstRecord(&t.Table, t.byEnd) }

// ForgetClaim removes a claim's record.
func (d *Draft) ForgetClaim(name string) { put(d, &d.Claims.Table, name, nil) }

// Expired yields the claims whose HeartbeatDeadline has passed.
func (t *Claims) Expired(now time.Time) iter.Seq[*Claim] { return due(&t.Table, t.byDeadline, now) }

// PutClaim writes a claim's record.
func (d *Draft) PutClaim(c *Claim) {
	put(d, &d.Claims.Table, c.Name(), c)
	d.dirtyClaims.Insert(c.Name())
	d.takeoverGroups = append(d.takeoverGroups, c.Group)
	d.changedReplies = append(d.changedReplies, Name(c.Group, c.Holder))
	if d.Placements.Get(c.Name()) != nil {
		d.dirtyPlacements.Insert(c.Name())
	}
}
