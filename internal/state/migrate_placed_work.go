package state

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
)

// Early releases have left out some of what the rules of placed work rely on, also during a rollback to them.

func (s *State) migratePlacedWork() {
	for group := range s.Fleets.All() {
		if s.unrecordedRollout(group) != nil {
			s.unsaved = append(s.unsaved, func(d *Draft) { d.recordRollout(group) })
		}
	}
	var last string
	for _, r := range s.Rollouts.All() {
		if r.Group != last {
			s.markSavesAfterRollout(s.Rollouts.LastForward(r.Group))
		}
		last = r.Group
	}
	s.forgetStrayLogs()
	s.endStrayUnsavedAlarms()
}

// unrecordedRollout returns the rollout that a group's versions show, if it has no record. Otherwise it returns nil.
func (s *State) unrecordedRollout(group string) *Rollout {
	f := s.Fleets.Get(group)
	if f == nil || f.MixedSince.IsZero() || s.Rollouts.Current(group) != nil {
		return nil
	}
	if r := s.Rollouts.Newest(group); r != nil && !r.EndedAt.Before(f.MixedSince) {
		return nil
	}
	from := Without(slices.Collect(s.Peers.Versions(group)), []string{f.NewestVersion})
	return &Rollout{
		Group: group, NewVersion: failures.NewVersion{Version: f.NewestVersion}, From: from[:min(len(from), MaxFrom)],
	}
}

func (d *Draft) recordRollout(group string) {
	if r := d.unrecordedRollout(group); r != nil {
		d.BeginRollout(r)
	}
}

// markSavesAfterRollout sets the Rollout of the checkpoints that the new version has saved itself, so that they are not
// taken for the values from which it has started.
func (s *State) markSavesAfterRollout(r *Rollout) {
	if r == nil || r.EndedAt.IsZero() {
		return
	}
	for _, c := range s.Checkpoints.All(r.Group) {
		if c.SavedBy != "" && c.SavedAt.After(r.EndedAt) {
			c.Rollout = r.Number // no reader has the record yet
		}
	}
}

// forgetStrayLogs deletes the logs whose rollouts are gone.
func (s *State) forgetStrayLogs() {
	known := map[string]bool{}
	for _, t := range []*Rollouts{&s.Rollouts, &s.WatchedRollouts} {
		for _, r := range t.All() {
			known[r.logName()] = true
		}
	}
	for name := range s.RolloutLogs.All() {
		if !known[name] {
			s.unsaved = append(s.unsaved, func(d *Draft) { put(d, &d.RolloutLogs, name, nil) })
		}
	}
}

// endStrayUnsavedAlarms ends subscription.unsaved for the subscriptions that are gone.
func (s *State) endStrayUnsavedAlarms() {
	for _, a := range s.CheckpointAlarms.All() {
		name := Name(a.Group, a.Subscription)
		if a.Kind == model.EventSubscriptionUnsaved && s.Placements.Get(name) == nil &&
			!s.Wanted(a.Group, a.Subscription) {
			s.unsaved = append(s.unsaved, func(d *Draft) { d.EndCheckpointAlarm(name, a.Kind, "retired") })
		}
	}
}

// afterLoad drops a step's state that a release without steps has left as it was during a save.
func (c *Checkpoint) afterLoad() {
	if step := c.StoredStep; step != nil && (step.Token != c.Token || step.Sequence != c.Sequence) {
		c.StoredStep = nil
	}
}
