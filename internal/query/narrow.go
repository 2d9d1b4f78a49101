package query

import (
	"cmp"
	"context"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Source has the read methods of a Reader that can be restricted to a team's groups.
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
	Jobs(group string, p model.Page) (model.List[Job], error)
	JobRuns(job *Job) []JobRun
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
	AssignmentByID(id string) (state.Assignment, error)
	ClaimByID(id string) (Claim, error)
	Claims(q ClaimQuery) (model.List[Claim], error)
	Assignments(q AssignmentQuery) (model.List[state.Assignment], error)
	PlanByID(id string) (state.Plan, error)
	Plans(group string) []state.Plan
	Elections(q ElectionQuery) (model.List[Election], error)
	Usages(team model.Team, most int) []Usage
	BoundedSummary(group string) Summary
	Summary() Summary
	SummaryOf(team model.Team) Summary
	Groups(q GroupQuery) (model.List[GroupSummary], error)
	RankedGroups(q GroupQuery) (model.List[GroupSummary], error)
	GroupNames(team model.Team, text string, limit int) []string
	StreamFilter(q EventQuery) EventQuery
	Events(q EventQuery) (model.List[JournalEntry], error)
	Audit(q AuditQuery) (model.List[state.AuditRecord], error)
	Incidents(q IncidentQuery) (model.List[Incident], error)
	Incident(id string) (Incident, error)
	Reliability(group string, days int) incidents.Report
	AwaitClaims(ctx context.Context, q ClaimQuery) (model.List[Claim], error)
	AwaitOrphans(ctx context.Context, q OrphanQuery) (model.List[Orphan], error)
	Invalidations(ctx context.Context, deliver func(Invalidation) error) error
}

// RestrictTo returns a Source that shows only a team's groups. Both the dashboard and the API use it.
func RestrictTo(all Source, groups model.Team) Source {
	if !groups.Restricted() {
		return all
	}
	return teamSource{all, groups}
}

// teamSource is the Source for a token that is restricted to some groups, and acts as if no other group existed. It
// does not embed Source, so that a new method fails to compile until it is restricted here.
type teamSource struct {
	all    Source
	groups model.Team
}

// visibleGroup returns the group if the team may see it, and otherwise a name that has no records. An empty group
// stands for the team's first one.
func (t teamSource) visibleGroup(group string) string {
	group = cmp.Or(group, t.groups.Names()[0])
	if !t.groups.Has(group) {
		return model.NoGroup
	}
	return group
}

// restrictList returns the group and the team for a query that can span several groups.
func (t teamSource) restrictList(group string) (string, model.Team) {
	if group == "" {
		return "", t.groups
	}
	return t.visibleGroup(group), t.groups
}

func (t teamSource) peer(k model.PeerKey) model.PeerKey {
	k.Group = t.visibleGroup(k.Group)
	return k
}

func (t teamSource) subscription(k model.SubscriptionKey) model.SubscriptionKey {
	k.Group = t.visibleGroup(k.Group)
	return k
}

// hideForeign returns ErrNotFound for a record of another team. An unknown id gets the same response, so the two cannot
// be told apart.
func hideForeign[R any](t teamSource, group string, record R, err error) (R, error) {
	if !t.groups.Has(group) {
		return *new(R), model.ErrNotFound
	}
	return record, err
}

func (t teamSource) BoundedSummary(string) Summary { return t.Summary() }
func (t teamSource) SummaryOf(model.Team) Summary  { return t.Summary() }
func (t teamSource) Summary() Summary              { return t.all.SummaryOf(t.groups) }

func (t teamSource) Groups(q GroupQuery) (model.List[GroupSummary], error) {
	q.Group, q.Team = t.restrictList(q.Group)
	return t.all.Groups(q)
}

func (t teamSource) RankedGroups(q GroupQuery) (model.List[GroupSummary], error) {
	q.Group, q.Team = t.restrictList(q.Group)
	return t.all.RankedGroups(q)
}

func (t teamSource) GroupNames(_ model.Team, text string, limit int) []string {
	return t.all.GroupNames(t.groups, text, limit)
}

func (t teamSource) StreamFilter(q EventQuery) EventQuery {
	q.Group, q.Team = t.restrictList(q.Group)
	return q
}

// Usages returns nothing, because only the system page shows usages, and a team cannot open it.
func (teamSource) Usages(model.Team, int) []Usage { return nil }

func (t teamSource) Peers(q PeerQuery) (model.List[Peer], error) {
	q.Group, q.Team = t.restrictList(q.Group)
	return t.all.Peers(q)
}

func (t teamSource) Subscriptions(q SubscriptionQuery) (model.List[Subscription], error) {
	q.Group = t.visibleGroup(q.Group)
	return t.all.Subscriptions(q)
}

func (t teamSource) Orphans(q OrphanQuery) (model.List[Orphan], error) {
	q.Group, q.Team = t.restrictList(q.Group)
	return t.all.Orphans(q)
}

func (t teamSource) Claims(q ClaimQuery) (model.List[Claim], error) {
	q.Group, q.Team = t.restrictList(q.Group)
	return t.all.Claims(q)
}

func (t teamSource) Assignments(q AssignmentQuery) (model.List[state.Assignment], error) {
	q.Group, q.Team = t.restrictList(q.Group)
	return t.all.Assignments(q)
}

func (t teamSource) Elections(q ElectionQuery) (model.List[Election], error) {
	q.Group, q.Team = t.restrictList(q.Group)
	return t.all.Elections(q)
}

func (t teamSource) Events(q EventQuery) (model.List[JournalEntry], error) {
	return t.all.Events(t.StreamFilter(q))
}

func (t teamSource) Audit(q AuditQuery) (model.List[state.AuditRecord], error) {
	q.Group, q.Team = t.restrictList(q.Group)
	return t.all.Audit(q)
}

func (t teamSource) Incidents(q IncidentQuery) (model.List[Incident], error) {
	q.Group, q.Team = t.restrictList(q.Group)
	return t.all.Incidents(q)
}

func (t teamSource) Incident(id string) (Incident, error) {
	r, err := t.all.Incident(id)
	if err != nil || !maySeeIncident(t.groups, &r.Incident) {
		return Incident{}, model.NotFound("incident", id)
	}
	return r.SeenBy(t.groups), nil
}

func (t teamSource) Reliability(group string, days int) incidents.Report {
	return t.all.Reliability(t.visibleGroup(group), days)
}

func (t teamSource) Orphan(id string) (Orphan, error) {
	o, err := t.all.Orphan(id)
	return hideForeign(t, o.Group, o, err)
}

func (t teamSource) AssignmentByID(id string) (state.Assignment, error) {
	a, err := t.all.AssignmentByID(id)
	return hideForeign(t, a.Group, a, err)
}

func (t teamSource) ClaimByID(id string) (Claim, error) {
	c, err := t.all.ClaimByID(id)
	return hideForeign(t, c.Group, c, err)
}

func (t teamSource) PlanByID(id string) (state.Plan, error) {
	p, err := t.all.PlanByID(id)
	return hideForeign(t, p.Group, p, err)
}

func (t teamSource) LabelCounts(group, label string, limit int) ([]LabelCount, int) {
	return t.all.LabelCounts(t.visibleGroup(group), label, limit)
}

func (t teamSource) Lags(group string, limit int) []Lag {
	return t.all.Lags(t.visibleGroup(group), limit)
}

func (t teamSource) Names(group string) ([]string, error) { return t.all.Names(t.visibleGroup(group)) }

func (t teamSource) LastHour(group string) Hour { return t.all.LastHour(t.visibleGroup(group)) }

func (t teamSource) Causes(group string) []Cause { return t.all.Causes(t.visibleGroup(group)) }

// ownGroups returns the team's groups that exist.
func (t teamSource) ownGroups() []string { return t.Summary().GroupNames }

func (t teamSource) Progress(group string) (sum Progress) {
	if group != "" {
		return t.all.Progress(t.visibleGroup(group))
	}
	for _, group := range t.ownGroups() {
		sum.Segments = sum.Segments.Plus(t.all.Progress(group).Segments)
	}
	return sum
}

func (t teamSource) Rollouts(group string) ([]RolloutRecord, error) {
	return t.all.Rollouts(t.visibleGroup(group))
}

func (t teamSource) LeftBehind(group string, workers int) (list []LeftBehind) {
	if group != "" {
		return t.all.LeftBehind(t.visibleGroup(group), workers)
	}
	for _, group := range t.ownGroups() {
		list = append(list, t.all.LeftBehind(group, workers)...)
	}
	slices.SortStableFunc(list, func(a, b LeftBehind) int { return a.AlarmAt.Compare(b.AlarmAt) })
	return list[:min(len(list), workers)]
}

func (t teamSource) Peer(k model.PeerKey) (Peer, error)   { return t.all.Peer(t.peer(k)) }
func (t teamSource) Lag(k model.PeerKey, sub string) *Lag { return t.all.Lag(t.peer(k), sub) }
func (t teamSource) Successors(k model.PeerKey) []Move    { return t.all.Successors(t.peer(k)) }
func (t teamSource) Pinned(k model.PeerKey) []string      { return t.all.Pinned(t.peer(k)) }

func (t teamSource) PeerOrphans(k model.PeerKey, limit int) model.List[Orphan] {
	return t.all.PeerOrphans(t.peer(k), limit)
}

func (t teamSource) Subscription(k model.SubscriptionKey) (Subscription, error) {
	return t.all.Subscription(t.subscription(k))
}

func (t teamSource) Placement(k model.SubscriptionKey) (Placement, error) {
	return t.all.Placement(t.subscription(k))
}

func (t teamSource) Explain(k model.SubscriptionKey) (Explanation, error) {
	return t.all.Explain(t.subscription(k))
}

func (t teamSource) Runs(k model.SubscriptionKey) []Run { return t.all.Runs(t.subscription(k)) }

func (t teamSource) Board(group string, period Period) (Board, error) {
	return t.all.Board(t.visibleGroup(group), period)
}

func (t teamSource) Jobs(group string, p model.Page) (model.List[Job], error) {
	return t.all.Jobs(t.visibleGroup(group), p)
}

func (t teamSource) JobRuns(job *Job) []JobRun { return t.all.JobRuns(job) }

func (t teamSource) Timeline(k model.SubscriptionKey, period Period) Timeline {
	return t.all.Timeline(t.subscription(k), period)
}

func (t teamSource) MoveTargets(k model.SubscriptionKey, limit int) []string {
	return t.all.MoveTargets(t.subscription(k), limit)
}

// Invalidations hides which kind of record has changed, because the change may be in another team's group.
func (t teamSource) Invalidations(ctx context.Context, deliver func(Invalidation) error) error {
	return t.all.Invalidations(ctx, func(i Invalidation) error {
		if len(i.Scopes) > 0 {
			i.Scopes = []string{"page"}
		}
		return deliver(i)
	})
}

func (t teamSource) Plans(group string) []state.Plan {
	return slices.DeleteFunc(t.all.Plans(group), func(p state.Plan) bool { return !t.groups.Has(p.Group) })
}

func (t teamSource) AwaitClaims(ctx context.Context, q ClaimQuery) (model.List[Claim], error) {
	q.Group, q.Team = t.restrictList(q.Group)
	return t.all.AwaitClaims(ctx, q)
}

func (t teamSource) AwaitOrphans(ctx context.Context, q OrphanQuery) (model.List[Orphan], error) {
	q.Group, q.Team = t.restrictList(q.Group)
	return t.all.AwaitOrphans(ctx, q)
}
