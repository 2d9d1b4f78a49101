package web

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// settle counts what the peers and orphans of the stage come to.
func (s *stage) settle() *stage {
	groups := map[string]*query.GroupSummary{}
	order := []string{}
	group := func(name string) *query.GroupSummary {
		if groups[name] == nil {
			groups[name] = &query.GroupSummary{
				Group: name, Peers: map[model.Status]int{}, HeartbeatTimeout: 15 * time.Second,
				UsesClaims: true, HadClaims: true, WorkerPrefix: "order-events-consumer-eu-prd-",
			}
			order = append(order, name)
		}
		return groups[name]
	}
	for _, g := range s.summary.Groups {
		kept := g
		kept.Peers, kept.Health = map[model.Status]int{}, health.Group{}
		groups[g.Group] = &kept
		order = append(order, g.Group)
	}
	for i := range s.orphans {
		settleOrphan(&s.orphans[i])
	}
	s.summary.Peers = map[model.Status]int{}
	for _, p := range s.peers {
		group(p.Group).Peers[p.Status]++
		s.summary.Peers[p.Status]++
		s.summary.TotalPeers++
		if p.Overdue {
			group(p.Group).Overdue++
			s.summary.Overdue++
		}
		if p.Stuck {
			group(p.Group).Stuck++
			s.summary.Stuck++
		}
		if p.Flapping {
			group(p.Group).Flapping++
			s.summary.Flapping++
		}
	}
	for _, o := range s.orphans {
		if o.State != model.OrphanResolved {
			group(o.Group).OpenOrphans++
			s.summary.OpenOrphans++
			if o.Claim != nil {
				s.summary.OpenClaims++
			}
		}
	}
	slices.Sort(order)
	s.summary.Groups = nil
	for _, name := range order {
		groups[name].Health = health.Group{
			Level: health.Fine, Reason: "4 subscriptions are running", Working: 4, Total: 4,
		}
		s.summary.Groups = append(s.summary.Groups, *groups[name])
	}
	s.summary.TotalGroups = len(order)
	for _, o := range s.orphans {
		if o.Status.NeedsPerson && len(s.health(o.Group).Problems) == 0 {
			s.degrade(o.Group, health.Problem{
				Event: model.EventSubscriptionOrphaned, Count: 2, Since: o.OpenedAt,
				What:  "2 subscriptions are without a worker",
				Cause: o.Status.Cause, Parts: []health.Problem{{
					Event: model.EventSubscriptionOrphaned, Outage: state.NoWorker, Count: 2, Since: o.OpenedAt,
					Cause: o.Status.Cause,
				}},
			})
		}
	}
	return s
}

func settleOrphan(o *query.Orphan) {
	o.Status = health.Status{State: health.Stopping, Since: o.OpenedAt, Cause: "the owner is draining"}
	if o.Cause != model.StatusDraining && !o.Overdue {
		o.StoppedAt = o.OpenedAt
		o.Status = down(health.Waiting, "", "no worker has taken over", now.Sub(o.OpenedAt)).Status
		o.Status.NeedsPerson = o.State != model.OrphanResolved && now.Sub(o.OpenedAt) > 30*time.Second
	}
}

func (s *stage) health(group string) *health.Group {
	for i := range s.summary.Groups {
		if s.summary.Groups[i].Group == group {
			return &s.summary.Groups[i].Health
		}
	}
	return &health.Group{}
}

// degrade gives a group a trouble.
func (s *stage) degrade(group string, t health.Problem) {
	h := s.health(group)
	h.Problems = append(h.Problems, t)
	h.Level, h.Since, h.Reason = health.Degraded, h.Problems[0].Since, h.Problems[0].String()
}
