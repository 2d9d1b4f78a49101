package placement

import (
	"cmp"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A subscription keeps one former value for each cause of a loss. Only an operator brings it back, or keep_removed: the
// service cannot know whether the users' own data has gone back too.
//
//	cause     the value
//	--------  -------------------------------------------------------------------
//	removal   the last one of a removed member, with its pause
//	operator  the one that --set or --clear has replaced
//	undo      the one that a former value has replaced
//	restore   the newest that a worker has sent under a token from before a restore
//	rollout   the one that the last new version has started from

// maxFormers limits the former values of a group.
const maxFormers = 2 * maxNames

func formerOf(c *state.Checkpoint, cause model.FormerCause) *state.Former {
	return &state.Former{
		Checkpoint: c.Checkpoint, Group: c.Group, Subscription: c.Subscription, Cause: cause, Token: c.Token,
		Sequence: c.Sequence, SavedBy: c.SavedBy, Rollout: c.Rollout,
	}
}

func keepFormer(d *state.Draft, f *state.Former) {
	f.LostAt = d.Now.UTC()
	d.PutFormer(f.Name(), f)
	if d.Formers.In(f.Group).Len > maxFormers {
		d.PutFormer(d.Formers.Oldest(f.Group).Name(), nil)
	}
}

// keepRemoved turns the checkpoint of a removed member into a former value.
func keepRemoved(d *state.Draft, name string) {
	group, sub := state.SplitName(name)
	c := cmp.Or(d.Checkpoints.Get(name), &state.Checkpoint{Group: group, Subscription: sub})
	f := formerOf(c, model.LostByRemoval)
	f.Pause = cmp.Or(d.Placements.Get(name), &state.Placement{}).Pause
	isEmpty := f.Checkpoint == model.Checkpoint{} && f.Pause == nil
	if earlier := d.Formers.Get(f.Name()); !isEmpty && (f.Value != "" || earlier == nil || earlier.Value == "") {
		keepFormer(d, f)
	}
	d.PutCheckpoint(name, nil)
}

// returnRemoved lets a member that is added again within keep_removed go on where it was.
func returnRemoved(d *state.Draft, name string) {
	f := d.Formers.Of(name, model.LostByRemoval)
	if f == nil || f.PassedOver {
		return
	}
	inTime := d.Now.Sub(f.LostAt) < d.Workloads.Of(f.Group).KeepRemoved
	if inTime {
		returnPause(d, f)
	}
	if !inTime || d.Checkpoints.Get(name) != nil { // an operator may have set one since
		passed := *f
		passed.PassedOver = true
		d.PutFormer(f.Name(), &passed)
		return
	}
	d.PutFormer(f.Name(), nil)
	if f.Checkpoint != (model.Checkpoint{}) {
		d.PutCheckpoint(name, &state.Checkpoint{
			Checkpoint: f.Checkpoint, Group: f.Group, Subscription: f.Subscription, Token: f.Token,
			Sequence: f.Sequence, SavedBy: f.SavedBy, SavedAt: f.LostAt, Rollout: f.Rollout,
		})
	}
}

func returnPause(d *state.Draft, f *state.Former) {
	x := placementOf(d, f.Group, f.Subscription)
	if x != nil && x.Pause == nil && f.Pause != nil && !f.Pause.EndsBefore(d.Now) {
		paused := *x
		paused.Pause = f.Pause
		d.PutPlacement(x.Name(), &paused)
	}
}

// keepBeforeRollout keeps the value that a new version has started from. The first save of a run, c, replaces old.
func keepBeforeRollout(d *state.Draft, x *state.Placement, old, c *state.Checkpoint) {
	r := d.Rollouts.LastForward(x.Group)
	if r == nil || r.Number == c.Rollout || !r.Includes(x.Run.Version, x.Run.StartedAt) {
		return
	}
	c.Rollout = r.Number
	old = cmp.Or(old, &state.Checkpoint{Group: x.Group, Subscription: x.Subscription})
	// A released leader does not set c.Rollout. A worker's value from after the rollout's end is the new version's own.
	isOwn := old.SavedBy != "" && !r.EndedAt.IsZero() && old.SavedAt.After(r.EndedAt)
	if hasOldVersion := len(r.From) > 0 || r.Unlabelled(); !isOwn && (old.Value != "" || hasOldVersion) {
		f := formerOf(old, model.LostByRollout)
		f.Rollout = r.Number
		keepFormer(d, f)
	}
}

// keepIfRestored keeps a refused value that is newer than the stored one, if the store has voided its token or has
// never issued it.
func keepIfRestored(d *state.Draft, who model.Saver, s *model.Save) {
	token := uint64(max(s.Token, 0))
	void := voidFor(&d.State, who)
	_, skipped := d.Terms.GapOf(token)
	unknown := skipped || token > d.Number
	if token == 0 || !unknown && token > void || !isValid(who.PeerKey, s) {
		return
	}
	f := &state.Former{
		Group: who.Group, Subscription: s.Subscription, Cause: model.LostByRestore, Token: token, Sequence: s.Sequence,
		SavedBy: who.InstanceID, Checkpoint: model.Checkpoint{Value: model.CheckpointValue(*s.JSON)},
	}
	stored := cmp.Or(d.Checkpoints.LookUp(f.Group, f.Subscription), &state.Checkpoint{})
	old := cmp.Or(d.Formers.Get(f.Name()), &state.Former{})
	backupIsNewer := token < stored.Token && stored.Token <= void
	cameLate := token < old.Token || token == old.Token && 0 < f.Sequence && f.Sequence <= old.Sequence
	if f.Value == stored.Value || backupIsNewer || cameLate {
		return
	}
	if token != old.Token {
		noteRewind(d, f)
	}
	keepFormer(d, f)
}

// isValid checks a save for which no placement vouches.
func isValid(who model.PeerKey, s *model.Save) bool {
	isWrong := func(id string) bool { return model.DefaultLimits().CheckID("", id) != nil }
	return s.JSON != nil && model.CheckpointFault(*s.JSON) == "" &&
		!slices.ContainsFunc([]string{who.Group, who.InstanceID, s.Subscription}, isWrong)
}

// Undo brings former values back, and restarts their subscriptions. It skips those that have changed since they were
// chosen. It returns the names that it has changed, and the values that did not fit into the ledger entry.
func (r Rules) Undo(d *state.Draft, chosen []*state.Former) (changed []string, rest []*state.Former, _ error) {
	for i, f := range chosen {
		if len(changed) > 0 && d.HalfFull() {
			return changed, chosen[i:], nil
		}
		if now := d.Formers.Get(f.Name()); now == nil || !now.LostAt.Equal(f.LostAt) {
			continue
		}
		d.PutFormer(f.Name(), nil)
		key := model.SubscriptionKey{Group: f.Group, Subscription: f.Subscription}
		if onlyPause := f.Cause == model.LostByRemoval && f.Value == ""; !onlyPause {
			if err := r.replaceCheckpoint(d, key, f.Value, model.LostByUndo); err != nil {
				return nil, nil, err
			}
		}
		returnPause(d, f)
		changed = append(changed, f.Subscription)
	}
	return changed, nil, nil
}

// ForgetFormers deletes the former values that are too old, and the oldest ones of a group without memory.
func (r Rules) ForgetFormers(d *state.Draft) {
	if d.Formers.Len() == 0 {
		return
	}
	for f := range state.WhileRoom(d, d.Formers.LostBy(d.Now.Add(-model.FormerKeptFor))) {
		d.PutFormer(f.Name(), nil)
	}
	for !d.Full() {
		f := quota.FormerInExcess(&d.State, r.Config)
		if f == nil {
			return
		}
		d.PutFormer(f.Name(), nil)
	}
}
