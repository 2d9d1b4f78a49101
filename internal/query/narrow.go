package query

import (
	"cmp"
	"context"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Source has the reads of a Reader that can be narrowed to a team.
type Source interface {
	Peer(key model.PeerKey) (Peer, error)
	Peers(q PeerQuery) (model.List[Peer], error)
	LabelCounts(group, label string, limit int) (counts []LabelCount, others int)
	Subscription(key model.SubscriptionKey) (Subscription, error)
	Subscriptions(q SubscriptionQuery) (model.List[Subscription], error)
	Orphan(id string) (Orphan, error)
	Lags(group string, most int) []Lag
	Lag(peer model.PeerKey, subscription string) *Lag
	Placement(k model.SubscriptionKey) (Placement, error)
	Names(group string) ([]string, error)
	Runs(k model.SubscriptionKey) []Run
	Timeline(k model.SubscriptionKey, period Period) Timeline
	Board(group string, period Period) (Board, error)
	Causes(group string) []Cause
	LastHour(group string) Hour
	Progress(group string) Progress
	Rollouts(group string) ([]RolloutRecord, error)
	LeftBehind(group string, workers int) []LeftBehind
	Successors(key model.PeerKey) []Move
	Explain(k model.SubscriptionKey) (Explanation, error)
	Pinned(key model.PeerKey) []string
	MoveTargets(k model.SubscriptionKey, most int) []string
	Orphans(q OrphanQuery) (model.List[Orphan], error)
	PeerOrphans(key model.PeerKey, limit int) model.List[Orphan]
	ClaimByID(id string) (Claim, error)
	Claims(q ClaimQuery) (model.List[Claim], error)
	Assignments(q AssignmentQuery) (model.List[state.Assignment], error)
	PlanByID(id string) (state.Plan, error)
	Plans(group string) []state.Plan
	Elections(q ElectionQuery) (model.List[Election], error)
	Usages(team model.Team, most int) []Usage
	Glance(group string) Summary
	Summary() Summary
	SummaryOf(team model.Team) Summary
	Groups(q GroupQuery) (model.List[GroupSummary], error)
	StreamFilter(q EventQuery) EventQuery
	Events(q EventQuery) (model.List[JournalEntry], error)
	Audit(q AuditQuery) (model.List[state.AuditRecord], error)
	AwaitClaims(ctx context.Context, q ClaimQuery) (model.List[Claim], error)
	AwaitOrphans(ctx context.Context, q OrphanQuery) (model.List[Orphan], error)
	Invalidations(ctx context.Context, deliver func(Invalidation) error) error
}

// Narrow returns the reads of a team, for the pages and the API alike.
func Narrow(all Source, groups model.Team) Source {
	if !groups.Bound() {
		return all
	}
	return team{all, groups}
}

// team is the Source of a token that is bound to groups. For it, no other group exists. It embeds nothing, so a new
// read does not compile until it is restricted here.
type team struct {
	all    Source
	groups model.Team
}

// own replaces another group by one without records. No group stands for the team's first.
func (t team) own(group string) string {
	group = cmp.Or(group, t.groups.Names()[0])
	if !t.groups.Has(group) {
		return model.NoGroup
	}
	return group
}

// list narrows a query that can join the lists of several groups.
func (t team) list(group string) (string, model.Team) {
	if group == "" {
		return "", t.groups
	}
	return t.own(group), t.groups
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

func (t team) Glance(string) Summary        { return t.Summary() }
func (t team) SummaryOf(model.Team) Summary { return t.Summary() }
func (t team) Summary() Summary             { return t.all.SummaryOf(t.groups) }

func (t team) Groups(q GroupQuery) (model.List[GroupSummary], error) {
	q.Group, q.Team = t.list(q.Group)
	return t.all.Groups(q)
}

func (t team) StreamFilter(q EventQuery) EventQuery {
	q.Group, q.Team = t.list(q.Group)
	return q
}

// Usages are for the page of the system, which no team gets.
func (team) Usages(model.Team, int) []Usage { return nil }

func (t team) Peers(q PeerQuery) (model.List[Peer], error) {
	q.Group, q.Team = t.list(q.Group)
	return t.all.Peers(q)
}

func (t team) Subscriptions(q SubscriptionQuery) (model.List[Subscription], error) {
	q.Group = t.own(q.Group)
	return t.all.Subscriptions(q)
}

func (t team) Orphans(q OrphanQuery) (model.List[Orphan], error) {
	q.Group, q.Team = t.list(q.Group)
	return t.all.Orphans(q)
}

func (t team) Claims(q ClaimQuery) (model.List[Claim], error) {
	q.Group, q.Team = t.list(q.Group)
	return t.all.Claims(q)
}

func (t team) Assignments(q AssignmentQuery) (model.List[state.Assignment], error) {
	q.Group, q.Team = t.list(q.Group)
	return t.all.Assignments(q)
}

func (t team) Elections(q ElectionQuery) (model.List[Election], error) {
	q.Group, q.Team = t.list(q.Group)
	return t.all.Elections(q)
}

func (t team) Events(q EventQuery) (model.List[JournalEntry], error) {
	return t.all.Events(t.StreamFilter(q))
}

func (t team) Audit(q AuditQuery) (model.List[state.AuditRecord], error) {
	q.Group, q.Team = t.list(q.Group)
	return t.all.Audit(q)
}

func (t team) Orphan(id string) (Orphan, error) {
	o, err := t.all.Orphan(id)
	return ifOwn(t, o.Group, o, err)
}

func (t team) ClaimByID(id string) (Claim, error) {
	c, err := t.all.ClaimByID(id)
	return ifOwn(t, c.Group, c, err)
}

func (t team) PlanByID(id string) (state.Plan, error) {
	p, err := t.all.PlanByID(id)
	return ifOwn(t, p.Group, p, err)
}

func (t team) LabelCounts(group, label string, limit int) ([]LabelCount, int) {
	return t.all.LabelCounts(t.own(group), label, limit)
}

func (t team) Lags(group string, limit int) []Lag   { return t.all.Lags(t.own(group), limit) }
func (t team) Names(group string) ([]string, error) { return t.all.Names(t.own(group)) }
func (t team) LastHour(group string) Hour           { return t.all.LastHour(t.own(group)) }
func (t team) Causes(group string) []Cause          { return t.all.Causes(t.own(group)) }
func (t team) Progress(group string) Progress       { return t.all.Progress(t.own(group)) }

func (t team) Rollouts(group string) ([]RolloutRecord, error) { return t.all.Rollouts(t.own(group)) }

func (t team) LeftBehind(group string, workers int) []LeftBehind {
	return t.all.LeftBehind(t.own(group), workers)
}

func (t team) Peer(k model.PeerKey) (Peer, error)   { return t.all.Peer(t.peer(k)) }
func (t team) Lag(k model.PeerKey, sub string) *Lag { return t.all.Lag(t.peer(k), sub) }
func (t team) Successors(k model.PeerKey) []Move    { return t.all.Successors(t.peer(k)) }
func (t team) Pinned(k model.PeerKey) []string      { return t.all.Pinned(t.peer(k)) }

func (t team) PeerOrphans(k model.PeerKey, limit int) model.List[Orphan] {
	return t.all.PeerOrphans(t.peer(k), limit)
}

func (t team) Subscription(k model.SubscriptionKey) (Subscription, error) {
	return t.all.Subscription(t.subscription(k))
}

func (t team) Placement(k model.SubscriptionKey) (Placement, error) {
	return t.all.Placement(t.subscription(k))
}

func (t team) Explain(k model.SubscriptionKey) (Explanation, error) {
	return t.all.Explain(t.subscription(k))
}

func (t team) Runs(k model.SubscriptionKey) []Run { return t.all.Runs(t.subscription(k)) }

func (t team) Board(group string, period Period) (Board, error) {
	return t.all.Board(t.own(group), period)
}

func (t team) Timeline(k model.SubscriptionKey, period Period) Timeline {
	return t.all.Timeline(t.subscription(k), period)
}

func (t team) MoveTargets(k model.SubscriptionKey, limit int) []string {
	return t.all.MoveTargets(t.subscription(k), limit)
}

// Invalidations do not say what kind of record has changed, because it may be another group's.
func (t team) Invalidations(ctx context.Context, deliver func(Invalidation) error) error {
	return t.all.Invalidations(ctx, func(i Invalidation) error {
		if len(i.Scopes) > 0 {
			i.Scopes = []string{"page"}
		}
		return deliver(i)
	})
}

func (t team) Plans(group string) []state.Plan {
	return slices.DeleteFunc(t.all.Plans(group), func(p state.Plan) bool { return !t.groups.Has(p.Group) })
}

func (t team) AwaitClaims(ctx context.Context, q ClaimQuery) (model.List[Claim], error) {
	q.Group, q.Team = t.list(q.Group)
	return t.all.AwaitClaims(ctx, q)
}

func (t team) AwaitOrphans(ctx context.Context, q OrphanQuery) (model.List[Orphan], error) {
	q.Group, q.Team = t.list(q.Group)
	return t.all.AwaitOrphans(ctx, q)
}
