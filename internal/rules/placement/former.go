package placement

import (
	"cmp"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// When a checkpoint is replaced or lost, its previous value is kept: the newest for each cause, and a few earlier ones.
// Only an operator or keep_removed restores one, because the service cannot know whether the users' own data was rolled
// back too.
//
//	cause     the value
//	--------  -------------------------------------------------------------------
//	removal   the last one of a removed member, with its pause
//	operator  the one that --set or --clear has replaced
//	undo      the one that a former value has replaced
//	restore   the newest that the replaced store or a worker had: see former_restore.go
//	rollout   the one that the last new version has started from

// maxFormerCheckpoints limits how many previous checkpoint values a group keeps.
const maxFormerCheckpoints = 2 * maxNames

func formerOf(c *state.Checkpoint, cause model.FormerCause) *state.FormerCheckpoint {
	return &state.FormerCheckpoint{
		Checkpoint: c.Checkpoint, Group: c.Group, Subscription: c.Subscription, Cause: cause, Token: c.Token,
		Sequence: c.Sequence, SavedBy: c.SavedBy, Rollout: c.Rollout,
	}
}

func archiveCheckpoint(d *state.Draft, f *state.FormerCheckpoint) {
	f.LostAt = d.Now.UTC()
	addFormer(d, f)
}

// addFormer keeps a replaced checkpoint, whose LostAt must be set, so that an operator can restore it. If one with
// the same cause exists, the older of the two moves to the list for `--undo --earlier`.
func addFormer(d *state.Draft, f *state.FormerCheckpoint) {
	old := d.FormerValues.Of(state.Name(f.Group, f.Subscription), f.Cause)
	if f.Earlier || old != nil && old.LostAt.After(f.LostAt) {
		archiveSuperseded(d, *f)
		return
	}
	// After a restore, a run may send several values before it stops.
	isUpdate := old != nil && (old.Value == f.Value || f.Cause == model.LostByRestore && f.Token == old.Token)
	if isUpdate {
		f.Repeated = old.Repeated
	} else if old != nil {
		f.Repeated = f.LostAt.Sub(old.LostAt) <= sameSeries
		archiveSuperseded(d, *old)
	}
	putFormer(d, f)
}

func putFormer(d *state.Draft, f *state.FormerCheckpoint) {
	d.PutFormer(f)
	if t := d.FormerTable(f.Earlier); t.In(f.Group).Len > maxFormerCheckpoints {
		d.DeleteFormer(t.Oldest(f.Group))
	}
}

// archiveRemovedCheckpoint deletes the checkpoint of a removed member, and keeps its value so that it can be restored.
func archiveRemovedCheckpoint(d *state.Draft, name string) {
	group, sub := state.SplitName(name)
	c := cmp.Or(d.Checkpoints.Get(name), &state.Checkpoint{Group: group, Subscription: sub})
	f := formerOf(c, model.LostByRemoval)
	f.Pause = cmp.Or(d.Placements.Get(name), &state.Placement{}).Pause
	isEmpty := f.Checkpoint == model.Checkpoint{} && f.Pause == nil
	if earlier := d.FormerValues.Get(f.Name()); !isEmpty && (f.Value != "" || earlier == nil || earlier.Value == "") {
		archiveCheckpoint(d, f)
	}
	d.PutCheckpoint(name, nil)
}

// restoreRemovedCheckpoint restores the checkpoint and the pause of a member that is added again within keep_removed.
func restoreRemovedCheckpoint(d *state.Draft, name string) {
	f := d.FormerValues.Of(name, model.LostByRemoval)
	if f == nil || f.PassedOver {
		return
	}
	inTime := d.Now.Sub(f.LostAt) < d.Workloads.Of(f.Group).KeepRemoved
	if inTime {
		restorePause(d, f)
	}
	if !inTime || d.Checkpoints.Get(name) != nil { // an operator may have set one since
		passed := *f
		passed.PassedOver = true
		d.PutFormer(&passed)
		return
	}
	d.DeleteFormer(f)
	if f.Checkpoint != (model.Checkpoint{}) {
		d.PutCheckpoint(name, &state.Checkpoint{
			Checkpoint: f.Checkpoint, Group: f.Group, Subscription: f.Subscription, Token: f.Token,
			Sequence: f.Sequence, SavedBy: f.SavedBy, SavedAt: f.LostAt, Rollout: f.Rollout,
		})
	}
}

func restorePause(d *state.Draft, f *state.FormerCheckpoint) {
	x := placementOf(d, f.Group, f.Subscription)
	if x != nil && x.Pause == nil && f.Pause != nil && !f.Pause.EndsBefore(d.Now) {
		paused := *x
		paused.Pause = f.Pause
		d.PutPlacement(x.Name(), &paused)
	}
}

// archiveBeforeRollout keeps the checkpoint value that a new version started from, so that a rollback can restore it. c
// is the run's first save, which replaces old.
func archiveBeforeRollout(d *state.Draft, x *state.Placement, old, c *state.Checkpoint) {
	r := d.Rollouts.LastForward(x.Group)
	if r == nil || r.Number == c.Rollout || !r.Includes(x.Run.Version, x.Run.StartedAt) {
		return
	}
	c.Rollout = r.Number
	old = cmp.Or(old, &state.Checkpoint{Group: x.Group, Subscription: x.Subscription})
	if hasOldVersion := len(r.From) > 0 || r.Unlabelled(); old.Value != "" || hasOldVersion {
		f := formerOf(old, model.LostByRollout)
		f.Rollout = r.Number
		archiveCheckpoint(d, f)
	}
}

// Undo restores previous checkpoint values, and restarts their subscriptions. It skips values that have changed since
// they were selected. It returns the changed subscriptions, and the values that did not fit into the ledger entry.
func (r Rules) Undo(
	d *state.Draft, chosen []*state.FormerCheckpoint,
) (changed []string, rest []*state.FormerCheckpoint, _ error) {
	for i, f := range chosen {
		if len(changed) > 0 && d.HalfFull() {
			return changed, chosen[i:], nil
		}
		if now := d.FormerTable(f.Earlier).Get(f.Name()); now == nil || !now.LostAt.Equal(f.LostAt) {
			continue
		}
		if !f.Earlier { // otherwise a repeated command would bring the next value back
			d.DeleteFormer(f)
		}
		key := model.SubscriptionKey{Group: f.Group, Subscription: f.Subscription}
		if onlyPause := f.Cause == model.LostByRemoval && f.Value == ""; !onlyPause {
			if err := r.replaceCheckpoint(d, key, f.Value, model.LostByUndo); err != nil {
				return nil, nil, err
			}
		}
		restorePause(d, f)
		changed = append(changed, f.Subscription)
	}
	return changed, nil, nil
}

// ForgetFormerCheckpoints deletes the previous checkpoint values that have expired, and the oldest ones of a group that
// is short of memory.
func (r Rules) ForgetFormerCheckpoints(d *state.Draft) {
	if d.FormerValues.Len()+d.EarlierFormerValues.Len() == 0 {
		return
	}
	for _, t := range []*state.FormerCheckpoints{&d.FormerValues, &d.EarlierFormerValues} {
		for f := range state.WhileRoom(d, t.LostBy(d.Now.Add(-model.FormerKeptFor))) {
			d.DeleteFormer(f)
		}
	}
	for !d.Full() {
		f := quota.FormerInExcess(&d.State, r.Config)
		if f == nil {
			return
		}
		d.DeleteFormer(f)
	}
}
