package web

import (
	"cmp"
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

// team is the Reader of a token that is bound to groups. For it, no other group exists. It embeds nothing, so a new
// read does not compile until it is restricted here.
type team struct {
	all    Reader
	groups model.Team
}

// noGroup is no valid name, so it has no records.
const noGroup = "\x01"

// own replaces another group by one without records. A list of all groups becomes that of the first.
func (t team) own(group string) string {
	group = cmp.Or(group, t.groups.Names()[0])
	return pick(t.groups.Has(group), group, noGroup)
}

func (t team) peer(k model.PeerKey) model.PeerKey {
	k.Group = t.own(k.Group)
	return k
}

func (t team) subscription(k model.SubscriptionKey) model.SubscriptionKey {
	k.Group = t.own(k.Group)
	return k
}

// ifOwn hides a record that was found by its id. An unknown id has no group, so both get the same answer.
func ifOwn[R any](t team, group string, record R, err error) (R, error) {
	if !t.groups.Has(group) {
		return *new(R), model.ErrNotFound
	}
	return record, err
}

func (t team) Glance(string) query.Summary { return t.SummaryOf(t.groups) }

func (t team) SummaryOf(model.Team) query.Summary { return t.all.SummaryOf(t.groups) }

// Shares are for the page of the system, which no team gets.
func (team) Shares(model.Team, int) []query.Share { return nil }

func (t team) Peers(q query.PeerQuery) (model.List[query.Peer], error) {
	q.Group = t.own(q.Group)
	return t.all.Peers(q)
}

func (t team) Subscriptions(q query.SubscriptionQuery) (model.List[query.Subscription], error) {
	q.Group = t.own(q.Group)
	return t.all.Subscriptions(q)
}

func (t team) Orphans(q query.OrphanQuery) (model.List[query.Orphan], error) {
	q.Group = t.own(q.Group)
	return t.all.Orphans(q)
}

func (t team) Claims(q query.ClaimQuery) (model.List[query.Claim], error) {
	q.Group = t.own(q.Group)
	return t.all.Claims(q)
}

func (t team) Assignments(q query.AssignmentQuery) (model.List[state.Assignment], error) {
	q.Group = t.own(q.Group)
	return t.all.Assignments(q)
}

func (t team) Elections(q query.ElectionQuery) (model.List[query.Election], error) {
	q.Group = t.own(q.Group)
	return t.all.Elections(q)
}

func (t team) Events(q query.EventQuery) (model.List[query.JournalEntry], error) {
	q.Group = t.own(q.Group)
	return t.all.Events(q)
}

func (t team) Audit(q query.AuditQuery) (model.List[state.AuditRecord], error) {
	q.Group = t.own(q.Group)
	return t.all.Audit(q)
}

func (t team) Orphan(id string) (query.Orphan, error) {
	o, err := t.all.Orphan(id)
	return ifOwn(t, o.Group, o, err)
}

func (t team) ClaimByID(id string) (query.Claim, error) {
	c, err := t.all.ClaimByID(id)
	return ifOwn(t, c.Group, c, err)
}

func (t team) PlanByID(id string) (state.Plan, error) {
	p, err := t.all.PlanByID(id)
	return ifOwn(t, p.Group, p, err)
}

func (t team) LabelCounts(group, label string, limit int) ([]query.LabelCount, int) {
	return t.all.LabelCounts(t.own(group), label, limit)
}

func (t team) Lags(group string, most int) []query.Lag     { return t.all.Lags(t.own(group), most) }
func (t team) Names(group string) ([]string, error)        { return t.all.Names(t.own(group)) }
func (t team) LastHour(group string) query.Hour            { return t.all.LastHour(t.own(group)) }
func (t team) Troubles(group string) []query.Trouble       { return t.all.Troubles(t.own(group)) }
func (t team) Versions(group string) []query.VersionReport { return t.all.Versions(t.own(group)) }
func (t team) Plans(group string) []state.Plan             { return t.all.Plans(t.own(group)) }

func (t team) Peer(k model.PeerKey) (query.Peer, error)   { return t.all.Peer(t.peer(k)) }
func (t team) Lag(k model.PeerKey, sub string) *query.Lag { return t.all.Lag(t.peer(k), sub) }
func (t team) Successors(k model.PeerKey) []query.Move    { return t.all.Successors(t.peer(k)) }
func (t team) Pinned(k model.PeerKey) []string            { return t.all.Pinned(t.peer(k)) }

func (t team) PeerOrphans(k model.PeerKey, limit int) model.List[query.Orphan] {
	return t.all.PeerOrphans(t.peer(k), limit)
}

func (t team) Subscription(k model.SubscriptionKey) (query.Subscription, error) {
	return t.all.Subscription(t.subscription(k))
}

func (t team) Placement(k model.SubscriptionKey) (query.Placement, error) {
	return t.all.Placement(t.subscription(k))
}

func (t team) Explain(k model.SubscriptionKey) (query.Explanation, error) {
	return t.all.Explain(t.subscription(k))
}

func (t team) Runs(k model.SubscriptionKey) []query.Run { return t.all.Runs(t.subscription(k)) }

func (t team) Board(group string, period query.Period) (query.Board, error) {
	return t.all.Board(t.own(group), period)
}

func (t team) Timeline(k model.SubscriptionKey, period query.Period) query.Timeline {
	return t.all.Timeline(t.subscription(k), period)
}

func (t team) MoveTargets(k model.SubscriptionKey, most int) []string {
	return t.all.MoveTargets(t.subscription(k), most)
}

// Invalidations do not say what kind of record has changed, because it may be another group's.
func (t team) Invalidations(ctx context.Context, deliver func(query.Invalidation) error) error {
	return t.all.Invalidations(ctx, func(i query.Invalidation) error {
		i.Scopes = pick(len(i.Scopes) > 0, []string{"page"}, nil)
		return deliver(i)
	})
}
