package placement

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/share"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A checkpoint passes from owner to owner. While a subscription has an owner, only that may save it, and each grant has
// a newer token. So a grant has the last value that any earlier owner will ever store.

// SaveCheckpoints stores a worker's checkpoints until the ledger entry has no more room for commands. It returns a
// receipt for each one that it has dealt with, and deals with at least one.
func (r Rules) SaveCheckpoints(d *state.Draft, who model.PeerKey, saves []model.Save) (receipts []model.Receipt) {
	for i := range saves {
		if i > 0 && d.HalfFull() {
			break
		}
		receipts = append(receipts, model.Receipt{SaveID: saves[i].SaveID, Refused: r.save(d, who, &saves[i])})
	}
	return receipts
}

func (r Rules) save(d *state.Draft, who model.PeerKey, s *model.Save) (refused string) {
	name := state.Name(who.Group, s.Subscription)
	x := d.Placements.Get(name)
	old := d.Checkpoints.Get(name)
	c := *cmp.Or(old, &state.Checkpoint{Group: who.Group, Subscription: s.Subscription})
	token := uint64(max(s.Token, 0))
	switch {
	case !maySave(x, state.Holder{ID: who.InstanceID, Token: token}, &c) || token <= d.VoidUpTo(who.Group):
		keepIfRestored(d, who, s)
		return "the subscription has a newer owner or token"
	case x.OfMember && !d.Wanted(who.Group, s.Subscription), token == x.RemovedToken:
		return memberRemoved
	case token < c.Token:
		return "an operator has replaced the checkpoint"
	case s.Sequence < 1:
		return "its sequence must be at least 1"
	case token == c.Token && s.Sequence <= c.Sequence:
		return ""
	}
	if s.JSON != nil {
		if fault := model.CheckpointFault(*s.JSON); fault != "" {
			return "its value " + fault
		}
		c.Value = valueOf(*s.JSON)
	}
	if err := r.roomForCheckpoint(d, who.Group, old); err != nil {
		return err.Error()
	}
	if s.StepAgeSeconds != nil {
		c.SteppedAt = d.Now.Add(-lengthOf(*s.StepAgeSeconds)).UTC()
	}
	if token != c.Token || c.SavedBy == "" {
		keepBeforeRollout(d, x, old, &c)
	}
	c.Token = token
	c.Sequence = s.Sequence
	c.SavedBy = who.InstanceID
	c.SavedAt = d.Now.UTC()
	c.StoredStep = nil
	if s.Step != nil {
		recordStep(d, x, old, &c, s.Step)
	}
	d.PutCheckpoint(name, &c)
	if d.Unshown(who.Group) == name && awaitsStep(x, old) { // a rollout may now be complete
		d.MarkGroup(who.Group)
	}
	return ""
}

// maySave also hears a worker that was cut off. In an outage, its subscription may have gone to workers that never
// learned of it.
func maySave(x *state.Placement, h state.Holder, c *state.Checkpoint) bool {
	if x == nil {
		return false
	}
	return h == state.Holder{ID: x.Last, Token: x.Token} || !x.Owned() && h == x.CutOff && h.Token >= c.Token
}

func valueOf(json string) string {
	if strings.TrimSpace(json) == "null" {
		return ""
	}
	return json
}

func (r Rules) roomForCheckpoint(d *state.Draft, group string, old *state.Checkpoint) error {
	if old != nil {
		return nil
	}
	limit := share.Limit{Resource: model.ResourceCheckpoints, Most: maxNames}
	if err := limit.Admit(&d.State, r.Quotas, group, 1); err != nil {
		return fmt.Errorf("%w; clear those of names that no longer run", err)
	}
	return share.AdmitMemory(&d.State, r.Config, group)
}

// SetCheckpoint stores an operator's value, or none for "", and restarts the subscription if it runs.
func (r Rules) SetCheckpoint(d *state.Draft, k model.SubscriptionKey, value string) error {
	name := state.Name(k.Group, k.Subscription)
	if value == "" && d.Placements.Get(name) == nil && d.Checkpoints.Get(name) == nil {
		return model.NotFound("checkpoint", k.Group+"/"+k.Subscription)
	}
	if err := r.replaceCheckpoint(d, k, value, model.LostByOperator); err != nil {
		return err
	}
	if x := d.Placements.Get(name); x != nil && x.Pause == nil && d.Checkpoints.Get(name).Step().Periodic() {
		asked := *x
		asked.ExtraStep = d.Number // its worker may have no first step left to run at once
		d.PutPlacement(name, &asked)
	}
	return nil
}

func (r Rules) replaceCheckpoint(d *state.Draft, k model.SubscriptionKey, value string, by model.FormerCause) error {
	name := state.Name(k.Group, k.Subscription)
	x := d.Placements.Get(name)
	old := d.Checkpoints.Get(name)
	if old != nil && old.Value != "" && old.Value != value {
		keepFormer(d, formerOf(old, by))
	}
	if x == nil && value == "" {
		d.PutCheckpoint(name, nil)
		return nil
	}
	if err := r.roomForCheckpoint(d, k.Group, old); err != nil {
		return err
	}
	c := &state.Checkpoint{Group: k.Group, Subscription: k.Subscription, Token: d.Number, SavedAt: d.Now.UTC()}
	c.Value = value
	if old != nil {
		c.SteppedAt = old.SteppedAt
		c.Rollout = old.Rollout
	}
	if x != nil {
		c.Token = x.Token + 1
	}
	c.StoredStep = stepAfresh(old.Step(), c.Token)
	d.PutCheckpoint(name, c)
	if x != nil {
		o := r.ownershipOf(d, x)
		o.cancelPreparation()
		o.startAfresh("its checkpoint was replaced")
		d.PutPlacement(name, o.Placement)
	}
	return nil
}

func addCheckpoint(g *model.Grant, x *state.Placement, c *state.Checkpoint) {
	g.Checkpoint = &cmp.Or(c, &state.Checkpoint{}).Checkpoint
	if step := c.Step(); step != nil {
		g.Schedule = scheduleFor(x, step)
	}
}
