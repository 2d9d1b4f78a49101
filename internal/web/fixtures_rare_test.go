package web

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// hung is a rollout in which a peer makes no progress, and another one comes and goes.
func hung() *stage {
	s := rollout()
	progress := int64(120934)
	for i := range s.peers {
		switch p := &s.peers[i]; p.InstanceID {
		case "orders-worker-85c6d-kf8ww":
			p.LastHeartbeat.Progress, p.LastHeartbeat.InFlightCount = &progress, 3
			p.Stuck, p.ProgressAt = true, ago(6*time.Minute+12*time.Second)
		case "billing-consumer-1":
			p.Flapping, p.FlappingUntil = true, now.Add(8*time.Minute)
		}
	}
	for i := range s.orphans {
		if s.orphans[i].InstanceID == "billing-consumer-1" {
			s.orphans[i].State, s.orphans[i].DelayedUntil, s.orphans[i].Claim = model.OrphanDelayed,
				now.Add(24*time.Second), nil
		}
	}
	three := int64(3)
	s.events = append([]query.JournalEntry{
		{
			Position: query.Position{Revision: 102},
			Event: model.Event{
				ID: "evt_stuck", Type: model.EventPeerStuck, Timestamp: ago(72 * time.Second),
				Data: model.EventData{
					Group: "orders", InstanceID: "orders-worker-85c6d-kf8ww", InFlightCount: &three,
					Progress: &progress,
				},
			},
		},
		{
			Position: query.Position{Revision: 101},
			Event: model.Event{
				ID: "evt_flapping", Type: model.EventPeerFlapping, Timestamp: ago(2 * time.Minute),
				Data: model.EventData{Group: "billing", InstanceID: "billing-consumer-1", Swings: 3},
			},
		},
	}, s.events...)
	s.summary.TotalPeers, s.summary.OpenOrphans, s.summary.OpenClaims, s.summary.Overdue = 0, 0, 0, 0
	for i := range s.summary.Groups {
		s.summary.Groups[i].Overdue, s.summary.Groups[i].OpenOrphans = 0, 0
	}
	return s.settle()
}

// planned has plans in every state.
func planned() *stage {
	s := takeovers()
	choice := func(sub, target, reason string) model.Choice {
		return model.Choice{
			Vacancy: model.Vacancy{
				Subscription: sub, OrphanID: "o_" + sub, OpenedAt: ago(42 * time.Second),
			},
			TargetInstanceID: target, Reason: reason,
		}
	}
	s.plans = []state.Plan{
		{
			ID: "pln_new", Group: "orders", Strategy: model.StrategyLeastLoaded,
			CreatedAt: ago(20 * time.Second),
			ExpiresAt: now.Add(15 * time.Minute), Omitted: 12, Choices: []model.Choice{
				choice("orders.audit", "orders-worker-85c6d-4mmzz",
					"it runs 4 subscriptions, the next, orders-worker-85c6d-kf8ww, runs 4"),
				choice("orders.invoices", "orders-worker-85c6d-kf8ww",
					"it runs 4 subscriptions, the next, orders-worker-85c6d-q7t2c, runs 4"),
				choice("orders.projection", "orders-worker-85c6d-q7t2c",
					"it runs 4 subscriptions, the next, orders-worker-85c6d-4mmzz, runs 5"),
			},
		},
		{
			ID: "pln_done", Group: "billing", Strategy: model.StrategySticky, CreatedAt: ago(4 * time.Minute),
			AppliedAt: ago(3 * time.Minute), ExpiresAt: now.Add(11 * time.Minute), AssignmentIDs: []string{"asg_1"},
			Choices: []model.Choice{
				choice("billing.dunning", "billing-consumer-3", "it had the subscription last"),
			},
		},
		{
			ID: "pln_old", Group: "orders", Strategy: model.StrategyRendezvous, CreatedAt: ago(20 * time.Minute),
			ExpiresAt: ago(5 * time.Minute), Choices: []model.Choice{
				choice("orders.mail", "orders-worker-85c6d-4mmzz",
					"its hash with the subscription is the highest; orders-worker-85c6d-q7t2c would be next"),
			},
		},
		{
			ID: "pln_empty", Group: "shipping", Strategy: model.StrategyLeastLoaded,
			CreatedAt: ago(25 * time.Minute), ExpiresAt: ago(10 * time.Minute),
		},
		{
			ID: "pln_<b>", Group: "<b>g</b>", Strategy: model.StrategyLeastLoaded,
			CreatedAt: ago(25 * time.Minute),
			ExpiresAt: now.Add(time.Minute), Choices: []model.Choice{
				choice("\"><img src=x>", "<i>", "<script>alert(1)</script>"),
			},
		},
	}
	return s
}

// elected has elections in every state.
func elected() *stage {
	s := rollout()
	s.terms = []query.Election{
		{Election: state.Election{
			Group: "billing", Name: "nightly-close", State: model.ElectionActive,
			Epoch: 4, TTL: 30 * time.Second, AcquiredAt: ago(3 * time.Hour),
			RenewedAt: ago(9 * time.Second),
		}, Leader: "billing-consumer-2", Remaining: 21 * time.Second},
		{Election: state.Election{
			Group: "orders", Name: "compactor", State: model.ElectionActive,
			Epoch: 1207, TTL: 10 * time.Second, AcquiredAt: ago(42 * time.Second),
			RenewedAt: ago(9200 * time.Millisecond),
		}, Leader: "orders-worker-85c6d-4mmzz", Remaining: 800 * time.Millisecond},
		{Election: state.Election{
			Group: "orders", Name: "reindex", State: model.ElectionReleased,
			Epoch: 12, TTL: time.Minute, AcquiredAt: ago(2 * time.Hour),
			RenewedAt: ago(90 * time.Minute), EndedAt: ago(time.Hour),
		}},
		{Election: state.Election{
			Group: "shipping", Name: "rates", State: model.ElectionExpired,
			Epoch: 2, TTL: 15 * time.Second, AcquiredAt: ago(20 * time.Minute),
			RenewedAt: ago(5 * time.Minute), EndedAt: ago(285 * time.Second),
		}},
	}
	return s
}

// troubled is a group in mass staleness, a bus that is away, a conflict and grace.
func troubled() *stage {
	s := rollout()
	s.summary.Leader = query.Leader{Identity: "coordsvc-0", IsLeader: true, Epoch: 9, Replica: "coordsvc-0"}
	s.summary.Parts[1] = model.PartHealth{
		Name: "bus", Kind: "rabbitmq",
		Reason: "connection refused by 10.0.0.7:5672; retrying every 5 s. Heartbeats over HTTP go on.",
	}
	s.summary.GraceUntil = now.Add(11 * time.Second)
	s.summary.Groups[0].MassStaleUntil = now.Add(14 * time.Second)
	clash := down(health.Conflict, "", "several workers report the same work", 2*time.Minute)
	clash.ServedBy = []string{"orders-worker-85c6d-4mmzz", "orders-worker-85c6d-kf8ww"}
	s.trouble(clash, "orders.search")
	s.degrade("orders", health.Problem{
		Event: model.EventSubscriptionConflict, Count: 1, Since: clash.Status.Since, Cause: clash.Status.Cause,
		What: "1 subscription is in conflict",
	})
	for i := range s.orphans {
		if s.orphans[i].Group == "billing" {
			s.orphans[i].State, s.orphans[i].DelayedUntil, s.orphans[i].Claim = model.OrphanDelayed,
				now.Add(14*time.Second), nil
		}
	}
	return s
}

// leaderless has nobody who leads.
func leaderless() *stage {
	s := rollout()
	s.summary.Leader = query.Leader{Epoch: 9, Replica: "coordsvc-0"}
	s.summary.Parts[0] = model.PartHealth{
		Name: "store", Kind: "bbolt", Reason: "no space left on device; free some, nothing needs a restart",
	}
	return s
}

// replicated is three replicas, one of which does not reach Consul.
func replicated() *stage {
	s := rollout()
	s.summary.Leader = query.Leader{Identity: "coordsvc-0", IsLeader: true, Epoch: 9, Replica: "coordsvc-0"}
	s.summary.Parts = []model.PartHealth{
		{Name: "store", Kind: "consul", Ready: true, Since: ago(3 * time.Hour)},
		{Name: "bus", Kind: "rabbitmq", Ready: true, Since: ago(12 * time.Minute)},
		{Name: "elector", Kind: "consul", Ready: true, Since: ago(3 * time.Hour)},
	}
	lost := slices.Clone(s.summary.Parts)
	lost[2] = model.PartHealth{
		Name: "elector", Kind: "consul", Reason: "Consul cannot be reached: connection refused",
		Since: ago(40 * time.Second),
	}
	s.summary.Replicas = []model.ReplicaView{
		{
			Identity: "coordsvc-0", URL: "http://10.0.0.1:8080/", Version: "1.2.3", StartedAt: ago(3 * time.Hour),
			SeenAt: ago(2 * time.Second), Leading: true, Self: true, Parts: s.summary.Parts,
		},
		{
			Identity: "coordsvc-1", URL: "https://coordsvc-1.internal/coordination/", Version: "1.2.3",
			StartedAt: ago(30 * time.Hour), SeenAt: ago(time.Second), Parts: s.summary.Parts,
		},
		{
			Identity: "coordsvc-2", Version: "1.2.2", StartedAt: ago(5 * time.Minute), SeenAt: ago(4 * time.Second),
			Parts: lost,
		},
	}
	s.settings = []model.Setting{
		{Name: "listen", Value: "0.0.0.0:8080", Origin: "flag --listen"},
		{Name: "heartbeat-timeout", Value: "15s", Origin: "default"},
		{Name: "bus-url", Value: "amqps://coordsvc:xxxxx@rabbitmq.internal:5671/", Origin: "environment COORDSVC_BUS_URL"}, //nolint:gosec // redacted
		{Name: "trusted-proxies", Value: "", Origin: "default"},
		{Name: "groups.orders.heartbeat-timeout", Value: "5s", Origin: "/etc/coordsvc/coordsvc.yaml, line 12"},
	}
	return s
}

// manyGroups has more groups than a page lists.
func manyGroups() *stage {
	s := newStage()
	for i := range query.MaxGroups + 1 {
		s.peers = append(s.peers, peer(fmt.Sprintf("group-%d", i), "worker", model.StatusHealthy, time.Second))
	}
	return s.settle()
}

// busless is a leader that is cut off from RabbitMQ.
func busless() *stage {
	s := replicated()
	s.summary.Parts[1] = model.PartHealth{
		Name: "bus", Kind: "rabbitmq", Reason: "connection refused by 10.0.0.7:5672; retrying every 5 s",
		Since: ago(40 * time.Second),
	}
	s.summary.CrashDetectionSuspended = true
	return s
}

// hostileSystem has replicas and settings that try to be markup.
func hostileSystem() *stage {
	s := replicated()
	evil := `"><script>alert(1)</script>`
	s.summary.Leader.Identity = evil
	s.summary.Replicas[0] = model.ReplicaView{
		Identity: evil, URL: `javascript:alert(1)`, Version: evil,
		Parts: []model.PartHealth{{Name: evil, Kind: evil, Reason: evil}},
	}
	s.summary.Replicas[1].URL = `https://x/"onmouseover="alert(1)`
	s.settings = []model.Setting{{Name: evil, Value: evil, Origin: evil}}
	return s
}

// hostile has names that try to be markup, script, paths, and other directions.
func hostile() *stage {
	s := newStage()
	for _, id := range []string{
		`<script>alert(1)</script>`, `"><img src=x onerror=alert(2)>`, `' onmouseover='alert(3)`, `javascript:alert(4)`,
		`../../etc/passwd`, `..`, `a/b?c=d#e&f`, `{{7*7}}${7*7}`, "\u202eevil\u202c", strings.Repeat("w", 255),
		`</bdi></td></table>`,
	} {
		p := peer("<b>g</b>", id, model.StatusHealthy, time.Second, `<i>sub</i>`, `"quoted"`)
		p.Labels = map[string]string{"version": `<u>v</u>`, `"><script>`: `</dd><script>alert(5)</script>`}
		p.Incarnation = `<script>`
		s.peers = append(s.peers, p)
	}
	s.terms = []query.Election{
		{Election: state.Election{
			Name: `</table><script>alert(7)</script>`, State: model.ElectionActive, Epoch: 1 << 63,
			AcquiredAt: ago(time.Minute),
		}, Leader: "\u202e<img src=x>" + strings.Repeat("w", 200), Remaining: time.Hour},
	}
	s.peers[0] = shutdown(s.peers[0], model.IntentGraceful, time.Minute, 1)
	s.peers[0].Shutdown.Metadata = []byte(`{"</code><script>alert(6)</script>":"&lt;"}`)
	s.orphans = []query.Orphan{{
		ID: `"><script>`, Group: "<b>g</b>", Subscription: `<i>sub</i>`, InstanceID: s.peers[0].InstanceID,
		Cause: model.StatusDraining, State: model.OrphanOpen, OpenedAt: ago(time.Second),
		CoveredBy: []string{`<s>x</s>`},
	}}
	s.asked = []state.Assignment{{
		ID: `"><script>`, Group: "<b>g</b>", Target: `"><img src=x onerror=alert(2)>`, Source: "..",
		Subscriptions: []string{`<i>sub</i>`, strings.Repeat("w", 255)}, State: `<script>`,
		AssignedAt: ago(time.Second), ExpiresAt: now.Add(time.Minute),
	}}
	s.claimed = []query.Claim{
		{Claim: state.Claim{
			ID: "<>", Group: "<b>g</b>", Subscription: `<i>sub</i>`,
			Holder: `<script>alert(1)</script>`, State: model.ClaimActive, ClaimedAt: ago(time.Second),
		}},
	}
	s.events = []query.JournalEntry{{Event: model.Event{
		ID: "<>", Type: model.EventOrphanDetected, Timestamp: ago(time.Second),
		Data: model.EventData{
			Group: "<b>g</b>", InstanceID: s.peers[0].InstanceID, Uncovered: []string{`<i>sub</i>`},
			Cause: model.StatusDraining,
		},
	}}}
	return s.settle()
}
