package web

import (
	"fmt"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

// now is the moment at which every fixture stands.
var now = time.Date(2026, 3, 14, 12, 3, 11, 0, time.UTC)

func ago(d time.Duration) time.Time { return now.Add(-d) }

func newStage() *stage {
	s := &stage{
		notices: make(chan query.Invalidation),
		summary: query.Summary{
			Now:    now,
			Leader: query.Leader{Identity: "coordsvc-0", IsLeader: true, Epoch: 7, Replica: "coordsvc-0"},
			Parts: []model.PartHealth{
				{Name: "store", Kind: "bbolt", Ready: true},
				{Name: "bus", Kind: "in-process", Ready: true},
				{Name: "elector", Kind: "in-memory", Ready: true},
			},
		},
	}
	s.hooks = &hooks{stage: s}
	return s
}

// beats are n intervals around a mean, the same at every run.
func beats(n int, mean time.Duration, seed int) []time.Duration {
	list := make([]time.Duration, n)
	for i := range list {
		seed = (seed*1103515245 + 12345) & 0x7fffffff
		list[i] = mean + time.Duration(seed>>8%1200-600)*time.Millisecond
	}
	return list
}

func peer(group, id string, status model.Status, seen time.Duration, subs ...string) query.Peer {
	return query.Peer{
		Group: group, InstanceID: id, Status: status, LastSeen: ago(seen), FirstSeen: ago(3 * time.Hour),
		Subscriptions: subs, Labels: map[string]string{"version": "2.14.1", "zone": "eu-west-1a"},
		Incarnation: "pod-" + id, Intervals: beats(32, 5*time.Second, len(id)*31+int(id[len(id)-1])),
		LastHeartbeat: &query.HeartbeatView{
			Timestamp: ago(seen), ReceivedAt: ago(seen), Subscriptions: subs, InFlightCount: 3, LoadFactor: 0.42,
		},
	}
}

func shutdown(p query.Peer, i model.Intent, left time.Duration, inFlight int64) query.Peer {
	p.Shutdown = &query.ShutdownView{
		Group: p.Group, InstanceID: p.InstanceID, Intent: i, InitiatedAt: ago(20 * time.Second),
		ReceivedAt: ago(20 * time.Second), ExpectedCompletionAt: now.Add(left), Deadline: now.Add(left),
		InFlightCount: inFlight, Subscriptions: p.Subscriptions,
	}
	p.LastHeartbeat.InFlightCount = inFlight
	return p
}

// rollout is a fleet in the middle of a deployment: every status is there.
func rollout() *stage {
	s := newStage()
	a := peer("orders", "orders-worker-7d9f4-2xkqp", model.StatusTerminated, 41*time.Second, "orders.projection",
		"orders.invoices")
	a = shutdown(a, model.IntentGraceful, -12*time.Second, 4)
	a.Overdue, a.OverdueSince, a.OpenOrphans, a.LastSeen = true, ago(12*time.Second), 2, ago(time.Second)
	b := shutdown(peer("orders", "orders-worker-7d9f4-9bbrt", model.StatusDraining, 2*time.Second,
		"orders.search", "orders.mail", "orders.audit"),
		model.IntentPreemption, 23*time.Second, 12)
	b.OpenOrphans = 1
	c := shutdown(peer("billing", "billing-consumer-0", model.StatusDraining, 3*time.Second, "billing.ledger"),
		model.IntentMaintenance, 4*time.Minute+8*time.Second, 2)
	d := peer("billing", "billing-consumer-1", model.StatusStale, 37*time.Second, "billing.dunning")
	d.OpenOrphans = 1
	d.Intervals = append(d.Intervals[:30], 9*time.Second, 16*time.Second)
	e := peer("shipping", "shipping-poller-a", model.StatusStale, 21*time.Second, "shipping.labels")
	s.peers = []query.Peer{a, b, c, d, e}
	for i, id := range []string{"orders-worker-85c6d-4mmzz", "orders-worker-85c6d-kf8ww", "orders-worker-85c6d-q7t2c"} {
		p := peer("orders", id, model.StatusHealthy, time.Duration(i+1)*time.Second, "orders.projection",
			"orders.search", "orders.mail", "orders.audit")
		p.Labels["version"] = "2.15.0"
		p.LastHeartbeat.LoadFactor = 0.31 + 0.29*float64(i)
		s.peers = append(s.peers, p)
	}
	for i, id := range []string{"billing-consumer-2", "billing-consumer-3", "shipping-poller-b", "shipping-poller-c"} {
		p := peer(strings.Split(id, "-")[0], id, model.StatusHealthy, time.Duration(i+1)*time.Second,
			strings.Split(id, "-")[0]+".feed-"+id[len(id)-1:])
		p.LastHeartbeat.IsLeader = i == 0
		s.peers = append(s.peers, p)
	}
	skew := time.Hour
	s.peers[len(s.peers)-1].ClockSkew = &skew
	gone := shutdown(peer("shipping", "shipping-poller-d", model.StatusTerminated, 12*time.Minute,
		"shipping.rates"), model.IntentGraceful, -11*time.Minute, 0)
	fresh := query.Peer{
		Group: "shipping", InstanceID: "shipping-poller-e", Status: model.StatusHealthy,
		FirstSeen: ago(time.Second),
	}
	s.peers = append(s.peers, gone, fresh)
	s.orphans = rolloutOrphans()
	s.events = rolloutEvents()
	return s.settle()
}

// draining is a rollout in which the leaving peers have work of every fate.
func draining() *stage {
	s := rollout()
	peer, at := "orders-worker-7d9f4-9bbrt", ago(7*time.Second)
	s.peers[1].Shutdown.InFlightCount = 40
	for i, o := range []query.Orphan{
		{
			Subscription: "orders.mail", State: model.OrphanResolved, Resolution: model.ResolvedTakenOver,
			ResolvedAt: at, CoveredBy: []string{
				"orders-worker-85c6d-4mmzz", "orders-worker-85c6d-kf8ww", "orders-worker-85c6d-q7t2c",
			},
		},
		{
			Subscription: "orders.search", State: model.OrphanResolved,
			Resolution: model.ResolvedDismissed, ResolvedAt: at,
		},
		{Subscription: "orders.export.nightly", State: model.OrphanOpen},
		{Subscription: "orders.export.hourly", State: model.OrphanDelayed, DelayedUntil: now.Add(14 * time.Second)},
		{Subscription: "orders.refunds", State: model.OrphanOpen},
		{Subscription: "orders.stock", State: model.OrphanOpen},
		{Subscription: "orders.archive", State: model.OrphanOpen},
	} {
		o.ID, o.Group, o.InstanceID, o.Cause, o.OpenedAt = fmt.Sprintf("w%d", i), "orders", peer,
			model.StatusDraining, at
		settleOrphan(&o)
		s.orphans = append(s.orphans, o)
	}
	return s
}

// takeovers has assignments and claims in every state.
func takeovers() *stage {
	s := rollout()
	s.asked = []state.Assignment{
		{
			ID: "asg_1", Group: "billing", Target: "billing-consumer-3",
			Source: "billing-consumer-1", Subscriptions: []string{"billing.dunning"}, Priority: 5,
			State: model.AssignmentPending, AssignedAt: ago(4 * time.Second),
			ExpiresAt: now.Add(56 * time.Second),
		},
		{
			ID: "asg_2", Group: "orders", Target: "orders-worker-85c6d-4mmzz",
			Subscriptions: []string{"orders.audit", "orders.search", "orders.mail", "orders.export", "orders.refunds"},
			State:         model.AssignmentDelivered, AssignedAt: ago(30 * time.Second),
			DeliveredAt: ago(25 * time.Second), ExpiresAt: now.Add(5 * time.Minute),
		},
		{
			ID: "asg_3", Group: "orders", Target: "orders-worker-85c6d-kf8ww",
			Subscriptions: []string{"orders.stock"}, State: model.AssignmentAcknowledged,
			AssignedAt: ago(9 * time.Minute), EndedAt: ago(8 * time.Minute),
		},
		{
			ID: "asg_4", Group: "orders", Target: "orders-worker-85c6d-kf8ww",
			Subscriptions: []string{"orders.archive"}, State: model.AssignmentCovered,
			AssignedAt: ago(19 * time.Minute), EndedAt: ago(18 * time.Minute),
		},
		{
			ID: "asg_5", Group: "shipping", Target: "gone-before-it-came",
			Subscriptions: []string{"shipping.rates"}, State: model.AssignmentExpired,
			AssignedAt: ago(2 * time.Hour), EndedAt: ago(time.Hour),
		},
	}
	states := []model.ClaimState{
		model.ClaimActive, model.ClaimActive, model.ClaimActive, model.ClaimDone,
		model.ClaimReleased, model.ClaimExpired, model.ClaimRevoked,
	}
	for i, st := range states {
		c := query.Claim{Claim: state.Claim{
			ID: fmt.Sprintf("clm_%d", i), Group: "orders", Subscription: fmt.Sprintf("orders.part-%d", i),
			Holder: "orders-worker-85c6d-4mmzz", Token: uint64(40 + i), State: st,
			Ready: i == 1, ClaimedAt: ago(time.Duration(1+i*i*40) * time.Second),
		}}
		if i == 0 {
			c.NotBefore = now.Add(23 * time.Second)
		}
		if st != model.ClaimActive {
			c.EndedAt = c.ClaimedAt.Add(20 * time.Second)
		}
		s.claimed = append(s.claimed, c)
	}
	return s
}

func rolloutOrphans() []query.Orphan {
	ready := &query.Claim{Claim: state.Claim{
		ID: "c1", Holder: "orders-worker-85c6d-kf8ww", Token: 41,
		State: model.ClaimActive, Ready: true,
	}}
	waiting := &query.Claim{Claim: state.Claim{
		ID: "c2", Holder: "orders-worker-85c6d-4mmzz", Token: 42,
		State: model.ClaimActive,
	}, NotBefore: now.Add(23 * time.Second)}
	owner := &query.Claim{Claim: state.Claim{
		ID: "c3", Holder: "billing-consumer-2", Token: 9,
		State: model.ClaimActive,
	}}
	return []query.Orphan{
		{
			ID: "o1", Group: "orders", Subscription: "orders.invoices", InstanceID: "orders-worker-7d9f4-2xkqp",
			Cause: model.StatusTerminated, State: model.OrphanOpen, OpenedAt: ago(42 * time.Second),
			Deadline: ago(12 * time.Second), Claim: ready,
		},
		{
			ID: "o2", Group: "orders", Subscription: "orders.projection", InstanceID: "orders-worker-7d9f4-2xkqp",
			Cause: model.StatusTerminated, State: model.OrphanOpen, OpenedAt: ago(42 * time.Second),
			CoveredBy: []string{"orders-worker-85c6d-4mmzz"},
		},
		{
			ID: "o3", Group: "orders", Subscription: "orders.audit", InstanceID: "orders-worker-7d9f4-9bbrt",
			Cause: model.StatusDraining, State: model.OrphanOpen, OpenedAt: ago(7 * time.Second),
			Deadline: now.Add(23 * time.Second), Claim: waiting,
		},
		{
			ID: "o4", Group: "billing", Subscription: "billing.dunning", InstanceID: "billing-consumer-1",
			Cause: model.StatusStale, State: model.OrphanOpen, OpenedAt: ago(22 * time.Second),
			Claim: owner,
		},
		{
			ID: "o5", Group: "billing", Subscription: "billing.ledger", InstanceID: "billing-consumer-0",
			Cause: model.StatusDraining, State: model.OrphanOpen, OpenedAt: ago(20 * time.Second),
			Deadline: now.Add(4*time.Minute + 8*time.Second),
		},
		{
			ID: "o6", Group: "shipping", Subscription: "shipping.rates", InstanceID: "shipping-poller-d",
			Cause: model.StatusTerminated, State: model.OrphanResolved,
			Resolution: model.ResolvedTakenOver, OpenedAt: ago(12 * time.Minute),
			ResolvedAt: ago(10 * time.Minute), CoveredBy: []string{"shipping-poller-b"},
		},
	}
}

func rolloutEvents() []query.JournalEntry {
	three := int64(3)
	list := []model.Event{
		{
			Type: model.EventOrphanClaimed,
			Data: model.EventData{
				Group: "orders", InstanceID: "orders-worker-7d9f4-9bbrt", Subscriptions: []string{"orders.audit"},
				Claimant: "orders-worker-85c6d-4mmzz",
			},
		},
		{
			Type: model.EventOrphanDetected,
			Data: model.EventData{
				Group: "orders", InstanceID: "orders-worker-7d9f4-9bbrt", Cause: model.StatusDraining,
				Uncovered: []string{"orders.audit"},
			},
		},
		{
			Type: model.EventPeerDraining,
			Data: model.EventData{
				Group: "orders", InstanceID: "orders-worker-7d9f4-9bbrt", Intent: model.IntentPreemption,
				InFlightCount: &three,
			},
		},
		{
			Type: model.EventPeerTerminated,
			Data: model.EventData{Group: "orders", InstanceID: "orders-worker-7d9f4-2xkqp"},
		},
		{
			Type: model.EventOrphanDetected,
			Data: model.EventData{
				Group: "billing", InstanceID: "billing-consumer-1", Cause: model.StatusStale,
				Uncovered: []string{"billing.dunning", "billing.a", "billing.b"},
			},
		},
		{
			Type: model.EventPeerStale,
			Data: model.EventData{Group: "billing", InstanceID: "billing-consumer-1"},
		},
		{
			Type: model.EventPeerRejoined,
			Data: model.EventData{Group: "orders", InstanceID: "orders-worker-85c6d-q7t2c"},
		},
		{
			Type: model.EventOrphanResolved,
			Data: model.EventData{
				Group: "shipping", InstanceID: "shipping-poller-d", Subscriptions: []string{"shipping.rates"},
				Resolution: model.ResolvedTakenOver, Claimant: "shipping-poller-b",
			},
		},
		{
			Type: model.EventPeerJoined,
			Data: model.EventData{Group: "shipping", InstanceID: "shipping-poller-e"},
		},
		{Type: model.EventLeaderChanged, Data: model.EventData{Identity: "coordsvc-0", Epoch: 7}},
		{
			Type: model.EventAssignmentCreated,
			Data: model.EventData{
				Group: "billing", InstanceID: "billing-consumer-3", Subscriptions: []string{"billing.dunning"},
			},
		},
		{
			Type: model.EventSubscriptionConflict,
			Data: model.EventData{
				Group: "billing", Subscription: "billing.feed-2",
				Peers: []string{"billing-consumer-2", "billing-consumer-3"},
			},
		},
		{
			Type: model.EventWebhookDisabled,
			Data: model.EventData{URL: "https://hooks.example/x", Reason: "the endpoint answered 410"},
		},
		{
			Type: model.EventPeerIDConflict,
			Data: model.EventData{
				Group: "orders", InstanceID: "orders-worker-85c6d-q7t2c", Incarnations: []string{"a", "b"},
			},
		},
		{
			Type: model.EventGroupMassStaleness,
			Data: model.EventData{Group: "billing", StaleCount: 6, PeerCount: 8},
		},
		{
			Type: model.EventPeerRemoved,
			Data: model.EventData{Group: "billing", InstanceID: "older-than-the-page"},
		},
	}
	entries := make([]query.JournalEntry, len(list))
	for i, e := range list {
		e.ID = fmt.Sprintf("evt_%02d", i)
		e.Timestamp = ago(time.Duration(i*i*i)*time.Second + time.Duration(i*7)*time.Second)
		entries[i] = query.JournalEntry{Position: query.Position{Revision: uint64(100 - i)}, Event: e}
	}
	return entries
}
