package query

import (
	"context"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Claim is a stored claim with the times that are derived from the state of its peers.
type Claim struct {
	state.Claim

	// NotBefore estimates when the claim becomes ready. It is zero if the claim is ready, or if no estimate is
	// possible.
	NotBefore time.Time
	// IdleAt is when the holder of a ready claim should have started the subscription. It is zero while the holder is
	// starting it.
	IdleAt time.Time
	// Inherited is true if the claim is active, and an earlier leader issued its token.
	Inherited bool
}

// ClaimQuery filters and pages claims.
type ClaimQuery struct {
	model.Page
	Team         model.Team
	Group        string
	InstanceID   string
	Subscription string
	State        []model.ClaimState
}

// DescribeClaim converts a stored claim into the form that readers see.
func (rd *Reader) DescribeClaim(v *state.State, r *state.Claim) Claim {
	return Claim{
		Claim:     *r,
		NotBefore: rd.rules.Takeover().ReadyAt(v, r),
		Inherited: r.Active() && v.Terms.IsFromEarlierTerm(r.Token),
	}
}

// claimWithTimes is like DescribeClaim, and also sets ReadyAt and IdleAt for the dashboard. A holder has two timeouts
// to start.
func (rd *Reader) claimWithTimes(v *state.State, r *state.Claim) Claim {
	claim := rd.DescribeClaim(v, r)
	holder := v.Peers.Get(state.Name(r.Group, r.Holder))
	if r.Ready && (holder == nil || !slices.Contains(holder.Pending, r.Subscription)) {
		claim.ReadyAt = model.Later(r.ClaimedAt, r.ReadyAt)
		claim.IdleAt = claim.ReadyAt.Add(2 * rd.rules.Timeout(v, r.Group))
	}
	return claim
}

// ClaimByID returns a claim, or ErrNotFound if the id is unknown or a newer claim has replaced it.
func (rd *Reader) ClaimByID(id string) (Claim, error) {
	v := rd.view()
	if r := v.Claims.ByID(id); r != nil {
		return rd.DescribeClaim(v, r), nil
	}
	return Claim{}, model.NotFound("claim", id)
}

// Claims returns one page of claims, newest first.
func (rd *Reader) Claims(q ClaimQuery) (model.List[Claim], error) {
	v := rd.view()
	ofGroup := func(group string) state.List[*state.Claim] {
		return v.Claims.Newest(state.NarrowestScope(group, "", ""), q.State...)
	}
	list := listing[*state.Claim, Claim]{
		kind: "c",
		show: func(r *state.Claim) Claim { return rd.claimWithTimes(v, r) },
	}
	if q.InstanceID != "" || q.Subscription != "" {
		list.of = v.Claims.Newest(state.NarrowestScope("", q.InstanceID, q.Subscription), q.State...)
		list.matches = func(r *state.Claim) bool { return matchesClaim(&q, r) }
	} else {
		list.of = mergeTeamLists(v, q.Team, q.Group, ofGroup)
	}
	return list.page(q.Page)
}

// AwaitClaims is like Claims, but first waits until a matching active claim is ready or has ended, or until ctx ends.
func (rd *Reader) AwaitClaims(ctx context.Context, q ClaimQuery) (model.List[Claim], error) {
	if _, _, err := q.Parse("c"); err != nil {
		return model.List[Claim]{}, err
	}
	var waiting []*state.Claim
	for ctx.Err() == nil {
		changed := rd.signals.takeovers.on(q.Group)
		v := rd.view()
		if slices.ContainsFunc(waiting, func(r *state.Claim) bool {
			now := v.Claims.Get(r.Name())
			return !now.Active() || now.ID != r.ID
		}) {
			break
		}
		// A claim that the query names may have ended just before the request.
		if r := v.Claims.Get(state.Name(q.Group, q.Subscription)); r != nil && r.Holder == q.InstanceID && !r.Active() {
			break
		}
		waiting = activeClaims(v, &q)
		if slices.ContainsFunc(waiting, func(r *state.Claim) bool { return r.Ready }) {
			break
		}
		awaitChange(ctx, changed)
	}
	return rd.Claims(q)
}

// activeClaims returns the active claims that match a query.
func activeClaims(v *state.State, q *ClaimQuery) (claims []*state.Claim) {
	scope := state.NarrowestScope(q.Group, q.InstanceID, q.Subscription)
	for _, r := range v.Claims.Newest(scope, model.ClaimActive).From("") {
		if matchesClaim(q, r) {
			claims = append(claims, r)
		}
	}
	return claims
}

func matchesClaim(q *ClaimQuery, r *state.Claim) bool {
	return (q.Group == "" || q.Group == r.Group) && (q.InstanceID == "" || q.InstanceID == r.Holder) &&
		(q.Subscription == "" || q.Subscription == r.Subscription) && q.Team.Has(r.Group) &&
		(len(q.State) == 0 || slices.Contains(q.State, r.State))
}
