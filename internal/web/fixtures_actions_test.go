package web

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

// deeds are what a stage was asked to do, in words; faults answer instead, by the deed's first word.
type deeds struct {
	mu     sync.Mutex
	list   []string
	faults map[string]error
}

func (d *deeds) do(what, to string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.faults[what]; err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	if err := d.faults[what+" "+to]; err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	d.list = append(d.list, what+" "+to)
	return nil
}

func (d *deeds) all() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Sorted(slices.Values(d.list))
}

func (d *deeds) fail(what string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.faults == nil {
		d.faults = map[string]error{}
	}
	d.faults[what] = err
}

func (s *stage) RequestDrain(
	_ context.Context, k model.PeerKey, reason string,
) (state.Directive, bool, error) {
	p, err := s.Peer(k)
	if err != nil {
		return state.Directive{}, false, err
	}
	if p.Shutdown != nil {
		return state.Directive{}, false, model.ErrLeaving
	}
	if len(p.Directives) > 0 {
		return p.Directives[0], false, nil
	}
	return state.Directive{Type: "drain", Reason: reason}, true, s.deeds.do("drain", k.InstanceID+" "+reason)
}

func (s *stage) WithdrawDrain(_ context.Context, k model.PeerKey) error {
	return s.deeds.do("withdraw", k.InstanceID)
}

func (s *stage) Move(_ context.Context, k model.SubscriptionKey, to string) (query.Placement, error) {
	return query.Placement{}, s.deeds.do("move", k.Subscription+" "+to)
}

func (s *stage) SetCheckpoint(_ context.Context, k model.SubscriptionKey, value string) (*state.Checkpoint, error) {
	return nil, s.deeds.do("checkpoint", k.Subscription+" "+value)
}

func (s *stage) MoveTargets(model.SubscriptionKey, int) []string { return nil }

func (s *stage) Cordon(_ context.Context, k model.PeerKey, reason string) (query.Cordon, error) {
	return query.Cordon{}, s.deeds.do("cordon", k.InstanceID+" "+reason)
}

func (s *stage) Uncordon(_ context.Context, k model.PeerKey) error {
	return s.deeds.do("uncordon", k.InstanceID)
}

func (s *stage) CancelDrain(_ context.Context, k model.PeerKey) (query.Peer, error) {
	return query.Peer{}, s.deeds.do("cancel", k.InstanceID)
}

func (s *stage) RemovePeer(_ context.Context, k model.PeerKey) error {
	return s.deeds.do("forget", k.InstanceID)
}

func (s *stage) Orphan(id string) (query.Orphan, error) {
	for _, o := range s.orphans {
		if o.ID == id {
			return o, nil
		}
	}
	return query.Orphan{}, fmt.Errorf("orphan: %w", model.ErrNotFound)
}

func (s *stage) DismissOrphan(_ context.Context, id, reason string) (query.Orphan, error) {
	return query.Orphan{}, s.deeds.do("dismiss", id+" "+reason)
}

func (s *stage) Assign(_ context.Context, a model.Assignment) (state.Assignment, error) {
	err := s.deeds.do("assign", fmt.Sprint(a.TargetInstanceID, " ", a.Subscriptions, " from ", a.SourceInstanceID))
	s.asked = append(s.asked, state.Assignment{
		Group: a.Group, Target: a.TargetInstanceID, Subscriptions: a.Subscriptions,
		State: model.AssignmentPending,
	})
	return state.Assignment{}, err
}

func (s *stage) MakePlan(_ context.Context, r coordinator.PlanRequest) (state.Plan, error) {
	p := state.Plan{
		ID: "pln_made", Group: r.Group, Strategy: r.Strategy, CreatedAt: now, ExpiresAt: now.Add(15 * time.Minute),
	}
	s.plans = append(s.plans, p)
	return p, s.deeds.do("plan", r.Group+" "+string(r.Strategy))
}

func (s *stage) ApplyPlan(_ context.Context, id string) (state.Plan, error) {
	p, err := s.PlanByID(id)
	if err != nil {
		return p, err
	}
	return p, s.deeds.do("apply", id)
}

func (s *stage) Handoff(context.Context) (bool, error) { return true, s.deeds.do("hand over", "") }

func (h *hooks) Test(_ context.Context, id string) (state.Delivery, error) {
	return state.Delivery{ID: "msg_test"}, h.stage.deeds.do("test", id)
}

func (h *hooks) RotateSecret(_ context.Context, id string, req webhook.RotateSecret) (webhook.Webhook, error) {
	w, err := h.Get(id)
	if err != nil {
		return w, err
	}
	w.Secret = "whsec_c2hvd24gb25jZSBhbmQgbmV2ZXIgYWdhaW4h"
	if *req.Overlap > 0 {
		w.OldSecretExpiresAt = now.Add(*req.Overlap)
	}
	return w, h.stage.deeds.do("rotate", id+" "+req.Overlap.String())
}

func (h *hooks) Patch(_ context.Context, id string, req webhook.Patch) (webhook.Webhook, error) {
	if req.Enabled == nil {
		return webhook.Webhook{}, h.stage.deeds.do("edit",
			fmt.Sprint(id, " ", *cmp.Or(req.URL, new("-")), req.EventTypes, req.Groups, req.Headers))
	}
	return webhook.Webhook{}, h.stage.deeds.do("enable", fmt.Sprint(id, " ", *req.Enabled))
}

func (h *hooks) Delete(_ context.Context, id string) error { return h.stage.deeds.do("remove", id) }

func (h *hooks) CreateSilence(_ context.Context, req webhook.SilenceCreate) (state.Silence, error) {
	if req.Group+req.InstanceID+req.Subscription == "" {
		return state.Silence{}, model.Invalid("/group", "is left out")
	}
	made := state.Silence{
		ID: "sil_made", Group: req.Group, InstanceID: req.InstanceID, Subscription: req.Subscription,
	}
	return made, h.stage.deeds.do("silence",
		fmt.Sprintf("%s/%s/%s for %s: %s", req.Group, req.InstanceID, req.Subscription, req.Duration, req.Reason))
}

func (h *hooks) EndSilence(_ context.Context, id string) error { return h.stage.deeds.do("end", id) }

func (h *hooks) Retry(_ context.Context, id string) (state.Delivery, error) {
	return state.Delivery{}, h.stage.deeds.do("retry", id)
}

// requested is a rollout in which one peer was asked to drain.
func requested() *stage {
	s := rollout()
	for i := range s.peers {
		if s.peers[i].InstanceID == "orders-worker-85c6d-4mmzz" {
			s.peers[i].Directives = []state.Directive{
				{
					Type: "drain", RequestedAt: ago(40 * time.Second),
					ExpiresAt: now.Add(9*time.Minute + 20*time.Second), Reason: "node pool is replaced",
				},
			}
			s.peers[i].LastHeartbeat.Progress = new(int64)
			*s.peers[i].LastHeartbeat.Progress = 120_934
		}
	}
	return s
}

// crowded has more peers and orphans than may be acted upon without typing their number.
func crowded() *stage {
	s := newStage()
	for i := range 24 {
		p := peer("orders", fmt.Sprintf("orders-worker-%02d", i), model.StatusStale, time.Minute,
			fmt.Sprintf("orders.part-%02d", i))
		p.OpenOrphans = 1
		s.peers = append(s.peers, p)
		s.orphans = append(s.orphans, query.Orphan{
			ID: fmt.Sprintf("orp_%02d", i), Group: "orders", Subscription: p.Subscriptions[0], InstanceID: p.InstanceID,
			Cause: model.StatusStale, State: model.OrphanOpen, OpenedAt: ago(45 * time.Second),
		})
	}
	s.peers = append(s.peers, peer("orders", "orders-worker-alive", model.StatusHealthy, time.Second,
		"orders.alive"))
	return s.settle()
}

// leading is this replica leading two others.
func leading() *stage {
	s := replicated()
	s.summary.Leader = query.Leader{Identity: "coordsvc-0", IsLeader: true, Epoch: 9, Replica: "coordsvc-0"}
	return s
}

// readOnly is a dashboard on which nothing can be done.
func readOnly() *stage {
	s := requested()
	s.readOnly = true
	return s
}

func (s *stage) UndoCheckpoints(_ context.Context, _ string, f model.FormerFilter) ([]string, error) {
	return []string{f.Pattern}, s.deeds.do("undo", f.Pattern)
}
