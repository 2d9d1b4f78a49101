package placement

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// EditMembers removes members of a group, and then adds and changes others. It adds the effect to counts, and returns
// the part of the edit that did not fit into the ledger entry. If the edit would pass a limit, it changes nothing.
func (r Rules) EditMembers(
	d *state.Draft, group string, e model.MemberEdit, counts *model.MemberCounts,
) (rest model.MemberEdit, _ error) {
	if err := r.roomToDeclare(d, group, memberGrowth(d, group, e)); err != nil {
		return e, err
	}
	for _, sub := range e.Remove {
		if d.Jobs.Of(group, sub) != nil && d.Workloads.Declares(group, sub) {
			return e, model.Invalid("/remove",
				"has the job "+sub+", which the workload declares; remove it there first")
		}
	}
	// Fill the whole entry, because each entry makes the workers report their complete lists again.
	for e.Len() > 0 && !d.Full() {
		if len(e.Remove) > 0 {
			removeMember(d, model.SubscriptionKey{Group: group, Subscription: e.Remove[0]}, counts)
			e.Remove = e.Remove[1:]
		} else {
			putMember(d, group, e.Put[0], counts)
			e.Put = e.Put[1:]
		}
	}
	return e, nil
}

// memberGrowth returns how many more members the group has after an edit.
func memberGrowth(d *state.Draft, group string, e model.MemberEdit) (more int) {
	for _, m := range e.Put {
		if d.Members.Get(state.Name(group, m.Subscription)) == nil {
			more++
		}
	}
	for _, sub := range e.Remove {
		if d.Members.Get(state.Name(group, sub)) != nil {
			more--
		}
	}
	return more
}

const memberRemoved = "the member was removed"

// removeMember also retires a job of that name.
func removeMember(d *state.Draft, k model.SubscriptionKey, counts *model.MemberCounts) {
	name := state.Name(k.Group, k.Subscription)
	isMember := d.Members.Get(name) != nil
	if wasJob := peers.RetireJob(d, k); wasJob || isMember {
		counts.Removed++
	}
	if !isMember {
		return
	}
	d.PutMember(name, nil)
	if !d.Wanted(k.Group, k.Subscription) {
		archiveRemovedCheckpoint(d, name)
	}
	relaxBalance(d, k.Group)
}

// relaxBalance makes rebalancing tolerate a larger imbalance, so that removing a member does not restart another
// subscription.
func relaxBalance(d *state.Draft, group string) {
	if f := d.Fleets.Get(group); f != nil && !f.Relaxed {
		relaxed := *f
		relaxed.Relaxed = true
		d.PutFleet(group, &relaxed)
	}
}

func putMember(d *state.Draft, group string, m model.Member, counts *model.MemberCounts) {
	name := state.Name(group, m.Subscription)
	record := &state.Member{Member: m, Group: group, ConfigRevision: d.Number}
	old := d.Members.Get(name)
	switch {
	case old != nil && old.Config == m.Config:
		return
	case old != nil:
		counts.Changed++
	default:
		counts.Added++
		if m.Config == "" { // a subscription that runs already needs no restart
			record.ConfigRevision = 0
		}
	}
	d.PutMember(name, record)
	if old == nil {
		restoreRemovedCheckpoint(d, name)
	}
}

// configRevision returns the revision of a member's config, or 0 if m is nil.
func configRevision(m *state.Member) uint64 {
	if m == nil {
		return 0
	}
	return m.ConfigRevision
}

func configOf(s *state.State, x *state.Placement) string {
	if m := s.Members.Get(x.Name()); m != nil {
		return m.Config
	}
	return ""
}

// configOutdated reports whether a subscription's config has changed, and the rules have yet to restart it. Its token
// must not start a handler meanwhile.
func configOutdated(s *state.State, x *state.Placement) bool {
	return configRevision(s.Members.Get(x.Name())) != x.ConfigRevision
}

// applyMemberChange applies a change of the subscription's member. A new config restarts it on the same worker.
func (o *placementUpdate) applyMemberChange() {
	m := o.d.Members.Get(o.Name())
	removed := o.isRemovedMember()
	o.NewConfig = o.NewConfig || m != nil && o.Token == 0
	o.OfMember = m != nil || removed
	if removed {
		o.RemovedToken = o.Token
		o.CutOff = state.RunHolder{}
		o.overrideMoveReason(model.RunRemoved, memberRemoved)
	}
	if removed && !o.Owned() {
		o.Pause = nil
		o.Crashed = false
	}
	if configRevision(m) == o.ConfigRevision {
		return
	}
	o.ConfigRevision = configRevision(m)
	o.cancelPreparation()
	if removed { // whyOwnerMustStop will stop it
		return
	}
	o.NewConfig = true
	o.restartAfterChange("its config has changed")
}

// restartAfterChange restarts the subscription on the same worker, after a change that may be the fix for its failures.
func (o *placementUpdate) restartAfterChange(cause string) {
	o.overrideMoveReason(model.RunRestarted, cause)
	switch {
	case o.Streak > 0 && o.IsUnserved(): // its alarm lasts until the work advances
		o.Failures = 0
		o.endBackoff()
	case o.Streak > 0:
		o.forgetBadRuns()
	}
	if o.Running() {
		o.recordChoice(o.peer(o.Owner.ID), state.ForRestart)
		o.revoke(o.Owner.ID, model.RunRestarted, cause)
	}
}

// isRemovedMember reports whether the subscription was a member, and should no longer run.
func (o *placementUpdate) isRemovedMember() bool { return o.OfMember && !o.wanted }
