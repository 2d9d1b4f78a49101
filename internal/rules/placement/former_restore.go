package placement

import (
	"cmp"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Restoring a backup rolls checkpoints back. Their newest values are still in the store that is being replaced, and in
// the running workers. Finding one in either place raises subscription.rewound.
//
// But a value that was saved later is not always the right one. After a start on an empty or a wrong store, handlers
// begin again, at the first event or at the newest. Such a value is set aside as an earlier one:
//
//	when                                            because
//	----------------------------------------------  ---------------------------------------------------------------
//	the replaced store has an open rewind itself    its alarm has the value from before the handler began again
//	it is from another store, and evidently behind  only the values tell its token from one that a restore has lost

// KeepReplaced compares the records of a backup with those of the store that it replaces. It returns the writes that
// archive the checkpoints and former values which the restore overwrites.
func KeepReplaced(backup, replaced map[string][]byte, now time.Time) map[string][]byte {
	old := state.ReadCheckpoints(replaced)
	d := &state.Draft{State: state.ReadCheckpoints(backup)}
	d.Open(now)
	for f := range old.AllFormerCheckpoints() {
		kept := *f
		// Do not restore it automatically, which would skip work if the users' own data was rolled back too.
		kept.PassedOver = true
		importFormer(d, kept)
	}
	stillOffered := carryOverRewinds(d, &old)
	for name, c := range old.Checkpoints.All() {
		restored := cmp.Or(d.Checkpoints.Get(name), &state.Checkpoint{})
		if c.Value == "" || c.Value == restored.Value {
			continue
		}
		f := formerOf(c, model.LostByRestore)
		_, isOtherStore := old.Terms.GapOf(restored.Token)
		f.Earlier = c.SavedAt.Before(restored.SavedAt) || isOtherStore && model.IsBehind(c.Value, restored.Value) ||
			stillOffered[name]
		archiveCheckpoint(d, f)
		if !f.Earlier {
			scheduleRewoundAlarm(d, f)
		}
	}
	return d.Close()
}

// carryOverRewinds reopens the subscription.rewound alarms that were still open in the replaced store, and returns
// their subscriptions.
func carryOverRewinds(d *state.Draft, old *state.State) map[string]bool {
	offered := map[string]bool{}
	for _, a := range old.CheckpointAlarms.All() {
		name := state.Name(a.Group, a.Subscription)
		f := old.FormerValues.Of(name, model.LostByRestore)
		if a.Kind != model.EventSubscriptionRewound || f == nil {
			continue
		}
		restored := cmp.Or(d.Checkpoints.Get(name), &state.Checkpoint{})
		if f.Value != restored.Value && f.LostAt.After(restored.SavedAt) {
			archiveCheckpoint(d, new(*f))
			scheduleRewoundAlarm(d, f)
			offered[name] = true
		}
	}
	return offered
}

// setAsideValueOfRun returns the set-aside checkpoint value that a restore has kept for the same run as f, or nil.
func setAsideValueOfRun(s *state.State, f *state.FormerCheckpoint) *state.FormerCheckpoint {
	for _, earlier := range s.EarlierFormerValues.All(f.Group, f.Subscription, string(f.Cause)) {
		if f.Cause == model.LostByRestore && f.Token != 0 && earlier.Token == f.Token {
			return earlier
		}
	}
	return nil
}

// keepIfRestored keeps the value of a rejected save if the rejection is due to a restore, so that an operator can
// choose it. That is the case if the value is newer than the stored one, and its token is void or unknown to this
// store.
func keepIfRestored(d *state.Draft, who model.Saver, s *model.Save) {
	token := uint64(max(s.Token, 0))
	void := lastVoidTokenFor(&d.State, who)
	_, skipped := d.Terms.GapOf(token)
	unknown := skipped || token > d.Number
	if token == 0 || !unknown && token > void || !isValidSave(who.PeerKey, s) {
		return
	}
	f := &state.FormerCheckpoint{
		Group: who.Group, Subscription: s.Subscription, Cause: model.LostByRestore, Token: token, Sequence: s.Sequence,
		SavedBy: who.InstanceID, Checkpoint: model.Checkpoint{Value: model.CheckpointValue(*s.JSON)},
	}
	stored := cmp.Or(d.Checkpoints.LookUp(f.Group, f.Subscription), &state.Checkpoint{})
	old := cmp.Or(d.FormerValues.Get(f.Name()), &state.FormerCheckpoint{})
	backupIsNewer := token < stored.Token && stored.Token <= void
	cameLate := token < old.Token || token == old.Token && 0 < f.Sequence && f.Sequence <= old.Sequence
	if f.Value == stored.Value || backupIsNewer || cameLate {
		return
	}
	if token != old.Token {
		fromWrongStore := unknown && !d.Terms.FollowsRestore() && model.IsBehind(f.Value, stored.Value)
		f.Earlier = fromWrongStore || setAsideValueOfRun(&d.State, f) != nil
		if !f.Earlier {
			scheduleRewoundAlarm(d, f)
		}
	}
	archiveCheckpoint(d, f)
}

// isValidSave validates the names and the value of a save that belongs to no known placement.
func isValidSave(who model.PeerKey, s *model.Save) bool {
	isWrong := func(id string) bool { return model.DefaultLimits().CheckID("", id) != nil }
	return s.JSON != nil && model.ValidateCheckpoint(*s.JSON) == "" &&
		!slices.ContainsFunc([]string{who.Group, who.InstanceID, s.Subscription}, isWrong)
}
