package placement

import (
	"cmp"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// ImportCounts counts what an import changes. openapi.yaml describes the fields.
type ImportCounts struct{ Members, Checkpoints, Pauses, Running int }

// CountImport counts what importing the given subscriptions into a group would change.
func CountImport(s *state.State, now time.Time, group string, all []state.ExportedSubscription) (n ImportCounts) {
	for i := range all {
		e := &all[i]
		name := state.Name(group, e.Subscription)
		here := s.ExportOne(name)
		if e.IsMember && (!here.IsMember || here.Config != e.Config) {
			n.Members++
		}
		if e.Checkpoint.Value != here.Checkpoint.Value {
			n.Checkpoints++
		}
		if addsPause(e, &here, now) {
			n.Pauses++
		}
		if s.Placements.Get(name).Owned() {
			n.Running++
		}
	}
	return n
}

func addsPause(e, here *state.ExportedSubscription, now time.Time) bool {
	return e.Pause != nil && !e.Pause.EndsBefore(now) && (here.Pause == nil || here.Pause.EndsBefore(e.Pause.Until))
}

// Import stores subscriptions of an export, and returns those that did not fit into the ledger entry. All records of a
// subscription share one entry, so that it cannot start without its checkpoint.
func (r Rules) Import(
	d *state.Draft, group string, all []state.ExportedSubscription,
) (rest []state.ExportedSubscription, _ error) {
	for i := range all {
		if i > 0 && d.HalfFull() {
			return all[i:], nil
		}
		if err := r.importOne(d, group, &all[i]); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func (r Rules) importOne(d *state.Draft, group string, e *state.ExportedSubscription) error {
	name := state.Name(group, e.Subscription)
	isNewMember := e.IsMember && d.Members.Get(name) == nil
	if isNewMember || e.Pause != nil && placementOf(d, group, e.Subscription) == nil {
		if err := r.roomToDeclare(d, group, 1); err != nil {
			return err
		}
	}
	if e.IsMember {
		putMember(d, group, e.Member, &model.MemberCounts{})
	}
	here := d.ExportOne(name)
	if addsPause(e, &here, d.Now) { // its workers may not have offered the name yet
		o := r.newPlacementUpdate(d, cmp.Or(d.Placements.Get(name), newPlacement(d, group, e.Subscription)))
		o.pause(e.Pause.Reason, e.Pause.Until)
		d.PutPlacement(name, o.Placement)
	}
	hasRun := cmp.Or(d.Placements.Get(name), &state.Placement{}).Token != 0 // its worker may have an unsent value
	if !e.HasProgress() && !here.HasProgress() && !hasRun {
		return nil
	}
	k := model.SubscriptionKey{Group: group, Subscription: e.Subscription}
	return r.replaceProgress(d, k, e.Checkpoint, e.Step, model.LostByOperator)
}

// ImportFormerCheckpoints stores the previous checkpoint values of an export, and returns those that did not fit into
// the ledger entry.
func (r Rules) ImportFormerCheckpoints(
	d *state.Draft, group string, all []state.FormerCheckpoint,
) (rest []state.FormerCheckpoint, _ error) {
	if err := quota.AdmitMemory(&d.State, r.Config, group); err != nil {
		return nil, err
	}
	for i := range all {
		if i > 0 && d.HalfFull() {
			return all[i:], nil
		}
		f := all[i]
		f.PassedOver = f.PassedOver || d.Members.LookUp(group, f.Subscription) != nil
		importFormer(d, f)
	}
	return nil, nil
}
