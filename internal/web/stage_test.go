package web

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// stage is a coordinator that plays what a fixture says; only what pages read is there.
type stage struct {
	Commands
	Reader

	mu      sync.Mutex
	summary query.Summary
	peers   []query.Peer
	orphans []query.Orphan
	events  []query.JournalEntry
	audit   []state.AuditRecord
	// troubles are those of the group orders.
	troubles  []query.Cause
	asked     []state.Assignment
	claimed   []query.Claim
	terms     []query.Election
	plans     []state.Plan
	placed    []query.Placement
	lags      []query.Lag
	moves     []query.Move
	board     *query.Board
	incidents []query.Incident
	// pageSize cuts pages short, so that paging shows with few peers.
	pageSize int
	notices  chan query.Invalidation
	revision uint64
	hooks    *hooks
	deeds    deeds
	readOnly bool
	settings []model.Setting
}

func (s *stage) Summary() query.Summary {
	s.mu.Lock()
	defer s.mu.Unlock()
	sum := s.summary
	sum.GroupNames = each(sum.Groups, func(g query.GroupSummary) string { return g.Group })
	return sum
}

func (s *stage) Groups(query.GroupQuery) (list model.List[query.GroupSummary], err error) {
	return list, nil
}

func (s *stage) GroupNames(team model.Team, text string, _ int) []string {
	return slices.DeleteFunc(slices.Clone(s.Summary().GroupNames), func(group string) bool {
		return !team.Has(group) || !strings.Contains(group, text)
	})
}

func (s *stage) RankedGroups(q query.GroupQuery) (list model.List[query.GroupSummary], err error) {
	groups := s.Summary().Groups
	rank := func(g *query.GroupSummary) int {
		return pick(g.Health.Level.NeedsPerson(), int(g.Health.Level), pick(g.ShowsRollout, 1, 0))
	}
	for _, g := range groups {
		if (q.Group == "" || q.Group == g.Group) && q.Team.Has(g.Group) {
			list.Items = append(list.Items, g)
			list.Total++
		}
	}
	slices.SortStableFunc(list.Items, func(a, b query.GroupSummary) int { return rank(&b) - rank(&a) })
	list.Items = list.Items[:min(len(list.Items), q.Page.Limit)]
	return list, nil
}

func (s *stage) Usages(model.Team, int) []query.Usage {
	return []query.Usage{
		{
			UsageKey: model.UsageKey{Group: "imports", Resource: model.ResourceMemory},
			Amount:   200 << 20, Total: 250 << 20, Quota: 200 << 20, RefusedAt: s.Summary().Now.Add(-time.Minute),
		},
		{UsageKey: model.UsageKey{Group: "orders", Resource: model.ResourceEvents}, Amount: 2500, Total: 10_000},
	}
}

func (s *stage) BoundedSummary(string) query.Summary { return s.Summary() }

func (s *stage) Peer(key model.PeerKey) (query.Peer, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.peers {
		if p.Group == key.Group && p.InstanceID == key.InstanceID {
			return s.withTimeout(p), nil
		}
	}
	return query.Peer{}, fmt.Errorf("worker: %w", model.ErrNotFound)
}

func (s *stage) Peers(q query.PeerQuery) (model.List[query.Peer], error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var l model.List[query.Peer]
	for _, p := range s.peers {
		if (q.Group == "" || q.Group == p.Group) && (len(q.Status) == 0 || slices.Contains(q.Status, p.Status)) &&
			(!q.HideEnded || p.Status != model.StatusTerminated || p.Overdue || p.OpenOrphans > 0) &&
			(!q.Leaving || p.Overdue || p.Status == model.StatusDraining) &&
			(!q.Overdue || p.Overdue) && (!q.Stuck || p.Stuck) && (!q.Flapping || p.Flapping) &&
			labelled(&p, q.Labels) && strings.Contains(strings.ToLower(p.InstanceID), strings.ToLower(q.Q)) {
			l.Items = append(l.Items, s.withTimeout(p))
		}
	}
	slices.SortFunc(l.Items, func(a, b query.Peer) int {
		return cmp.Or(compareBy(&q, &a, &b), cmp.Compare(a.Group, b.Group), cmp.Compare(a.InstanceID, b.InstanceID))
	})
	l.Total = len(l.Items)
	if q.Leaving {
		l.Items = l.Items[:min(l.Total, q.Limit)]
	}
	return paged(s, q.Cursor, l)
}

func (s *stage) withTimeout(p query.Peer) query.Peer {
	p.CanTakeOver = p.Status == model.StatusHealthy && !p.Stuck && len(p.Directives) == 0
	for _, g := range s.summary.Groups {
		if g.Group == p.Group {
			p.HeartbeatTimeout = g.HeartbeatTimeout
		}
	}
	return p
}

func labelled(p *query.Peer, labels map[string]string) bool {
	for name, value := range labels {
		if p.Labels[name] != value {
			return false
		}
	}
	return true
}

// compareBy orders as the service promises to.
func compareBy(q *query.PeerQuery, a, b *query.Peer) int {
	switch q.Order {
	case query.OrderUrgency:
		return cmp.Compare(urgency(a), urgency(b))
	case query.OrderLastSeen:
		return a.LastSeen.Compare(b.LastSeen)
	case query.OrderLoad:
		return -cmp.Compare(loadOf(a), loadOf(b))
	case query.OrderLabel:
		return cmp.Or(cmp.Compare(cmp.Or(a.Labels[q.OrderLabel], "~"), cmp.Or(b.Labels[q.OrderLabel], "~")),
			cmp.Compare(urgency(a), urgency(b)))
	}
	return 0
}

func urgency(p *query.Peer) int {
	stale := p.Status == model.StatusStale
	return slices.Index([]bool{
		stale && p.OpenOrphans > 0, p.Overdue, p.Status == model.StatusDraining, p.Stuck, stale,
		p.Status != model.StatusTerminated, true,
	}, true)
}

func loadOf(p *query.Peer) float64 {
	if p.LastHeartbeat == nil {
		return 0
	}
	return p.LastHeartbeat.LoadFactor
}

func (s *stage) LabelCounts(group, label string, limit int) (counts []query.LabelCount, others int) {
	at := map[string]int{}
	for _, p := range s.peers {
		if group != "" && group != p.Group {
			continue
		}
		value, found := p.Labels[label]
		i, known := at[value]
		if !known {
			i = len(counts)
			at[value] = i
			counts = append(counts, query.LabelCount{
				Value: value, Without: !found, Peers: map[model.Status]int{},
			})
		}
		c := &counts[i]
		c.Total++
		c.Peers[p.Status]++
		c.Overdue += map[bool]int{true: 1}[p.Overdue]
		c.Orphaned += min(1, p.OpenOrphans)
	}
	slices.SortFunc(counts, func(a, b query.LabelCount) int {
		return cmp.Compare(cmp.Or(a.Value, "~"), cmp.Or(b.Value, "~"))
	})
	for len(counts) > limit {
		others += counts[len(counts)-1].Total
		counts = counts[:len(counts)-1]
	}
	return counts, others
}

// paged cuts a list in two.
func paged[T any](s *stage, cursor string, l model.List[T]) (model.List[T], error) {
	switch {
	case cursor == "page2":
		l.Items = l.Items[min(s.pageSize, len(l.Items)):]
	case cursor != "":
		return model.List[T]{}, model.Invalid("/cursor", "is not one of this list")
	case s.pageSize > 0 && len(l.Items) > s.pageSize:
		l.Items, l.NextCursor = l.Items[:s.pageSize], "page2"
	}
	return l, nil
}

func (s *stage) Orphans(q query.OrphanQuery) (model.List[query.Orphan], error) {
	var l model.List[query.Orphan]
	for _, o := range s.orphans {
		if (q.Group == "" || q.Group == o.Group) && (q.InstanceID == "" || q.InstanceID == o.InstanceID) &&
			(len(q.State) == 0 || slices.Contains(q.State, o.State)) && (q.Cause == "" || q.Cause == o.Cause) &&
			(!q.Claimable || o.State == model.OrphanOpen && o.Claim == nil) &&
			(!q.Claimed || o.Claim != nil) && !q.Unattended && (!q.Running || o.Cause == model.StatusDraining) &&
			strings.Contains(o.Subscription, q.Q) && (q.Subscription == "" || q.Subscription == o.Subscription) {
			l.Items = append(l.Items, o)
		}
	}
	l.Total = len(l.Items)
	if q.Limit != orphansListed {
		return l, nil // an extract is not paged
	}
	return paged(s, q.Cursor, l)
}

func (s *stage) PeerOrphans(key model.PeerKey, limit int) model.List[query.Orphan] {
	var l model.List[query.Orphan]
	for _, resolved := range []bool{false, true} {
		for _, o := range s.orphans {
			if o.Group == key.Group && o.InstanceID == key.InstanceID &&
				(o.State == model.OrphanResolved) == resolved {
				l.Total++
				if len(l.Items) < limit {
					l.Items = append(l.Items, o)
				}
			}
		}
	}
	return l
}

func (s *stage) Events(q query.EventQuery) (model.List[query.JournalEntry], error) {
	var l model.List[query.JournalEntry]
	for _, e := range s.events {
		if q.Matches(e.Event.Type, e.Event.Data.Group, e.Event.Data.InstanceID) && len(l.Items) < q.Limit {
			l.Items = append(l.Items, e)
		}
	}
	l.Total = len(l.Items)
	if q.Limit != journalPerPage {
		return l, nil // an extract is not paged
	}
	return paged(s, q.Cursor, l)
}

func (s *stage) Assignments(q query.AssignmentQuery) (model.List[state.Assignment], error) {
	var l model.List[state.Assignment]
	for _, a := range s.asked {
		if (q.Group == "" || q.Group == a.Group) && (len(q.State) == 0 || slices.Contains(q.State, a.State)) {
			l.Items = append(l.Items, a)
		}
	}
	l.Total = len(l.Items)
	return paged(s, q.Cursor, l)
}

func (s *stage) Plans(group string) []state.Plan {
	return slices.DeleteFunc(slices.Clone(s.plans),
		func(p state.Plan) bool { return group != "" && p.Group != group })
}

func (s *stage) PlanByID(id string) (state.Plan, error) {
	for _, p := range s.plans {
		if p.ID == id {
			return p, nil
		}
	}
	return state.Plan{}, fmt.Errorf("plan: %w", model.ErrNotFound)
}

func (s *stage) Claims(q query.ClaimQuery) (model.List[query.Claim], error) {
	var l model.List[query.Claim]
	for _, c := range s.claimed {
		if (q.Group == "" || q.Group == c.Group) && (len(q.State) == 0 || slices.Contains(q.State, c.State)) {
			l.Items = append(l.Items, c)
		}
	}
	l.Total = len(l.Items)
	return paged(s, q.Cursor, l)
}

func (s *stage) Elections(q query.ElectionQuery) (model.List[query.Election], error) {
	var l model.List[query.Election]
	for _, e := range s.terms {
		if (len(q.State) == 0 || slices.Contains(q.State, e.State)) && (q.Group == "" || q.Group == e.Group) {
			l.Items = append(l.Items, e)
		}
	}
	l.Total = len(l.Items)
	return paged(s, q.Cursor, l)
}

// Subscription is made of what the peers of the stage report.
func (s *stage) Subscription(key model.SubscriptionKey) (query.Subscription, error) {
	sub := query.Subscription{Group: key.Group, Name: key.Subscription}
	for _, p := range s.peers {
		switch {
		case p.Group != key.Group || !slices.Contains(p.Subscriptions, key.Subscription):
		case p.Status == model.StatusHealthy:
			sub.ServedBy = append(sub.ServedBy, p.InstanceID)
		default:
			sub.OtherBy = append(sub.OtherBy, p.InstanceID)
			sub.Leaving = pick(isLeaving(&p), &p, sub.Leaving)
		}
	}
	slices.Sort(sub.ServedBy)
	slices.Sort(sub.OtherBy)
	sub.Serving, sub.Other = len(sub.ServedBy), len(sub.OtherBy)
	sub.Status.State = pick(sub.Serving > 0, health.Served, health.Waiting)
	for i, o := range s.orphans {
		if o.Group == key.Group && o.Subscription == key.Subscription && o.State != model.OrphanResolved {
			sub.Orphan, sub.Claim, sub.Status = &s.orphans[i], o.Claim, o.Status
		}
	}
	if x, err := s.Placement(key); err == nil {
		sub.Placement, sub.Status = &x, x.Status
	}
	if sub.Serving+sub.Other == 0 && sub.Orphan == nil {
		return sub, model.ErrNotFound
	}
	return sub, nil
}

func (s *stage) Subscriptions(q query.SubscriptionQuery) (model.List[query.Subscription], error) {
	var l model.List[query.Subscription]
	names := map[model.SubscriptionKey]bool{}
	for _, p := range s.peers {
		for _, name := range p.Subscriptions {
			if (q.Group == "" || q.Group == p.Group) && strings.Contains(strings.ToLower(name), strings.ToLower(q.Q)) {
				names[model.SubscriptionKey{Group: p.Group, Subscription: name}] = true
			}
		}
	}
	for k := range names {
		sub, err := s.Subscription(k)
		if err != nil {
			return l, err
		}
		l.Items = append(l.Items, sub)
	}
	slices.SortFunc(l.Items, func(a, b query.Subscription) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Name, b.Name))
	})
	l.Total = len(l.Items)
	return paged(s, q.Cursor, l)
}

func (s *stage) Invalidations(ctx context.Context, deliver func(query.Invalidation) error) error {
	s.mu.Lock()
	first := query.Invalidation{Revision: s.revision}
	s.mu.Unlock()
	if err := deliver(first); err != nil {
		return err
	}
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case n := <-s.notices:
			if err := deliver(n); err != nil {
				return err
			}
		}
	}
}
