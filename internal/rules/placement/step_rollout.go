package placement

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// recordStepInRollout records whether a step has succeeded on a rollout's new version, and whether it has changed the
// checkpoint's structure. The checkpoint c replaces old, and is not stored yet.
func recordStepInRollout(d *state.Draft, x *state.Placement, old, c *state.Checkpoint, succeeded bool) {
	r := d.Rollouts.Current(x.Group)
	if r == nil {
		return
	}
	onNew := r.Includes(x.Run.Version, x.Run.StartedAt)
	if onNew && old != nil && changesStructure(old.Value, c.Value) {
		c.StoredStep.ReshapedIn = r.Number
	}
	if !succeeded {
		return
	}
	d.SetLastSuccess(r, c.StoredStep.SucceededAt)
	if !onNew {
		c.StoredStep.ReshapedIn = 0
	} else if !r.HasStepped {
		stepped := *r
		stepped.HasStepped = true
		d.PutRollout(&stepped)
	}
}

// scheduleFor returns the step schedule to pass to a new owner. It resets the error count when the subscription returns
// to an old version, because otherwise one rare error there would end the run, and excuse the new version.
func scheduleFor(x *state.Placement, step *state.Step) *model.Schedule {
	schedule := step.Schedule
	if x.OversleptToken != 0 && step.Token <= x.OversleptToken {
		schedule.DueAt = x.Run.GrantedAt
	}
	// The errors on the new version must not count towards the limit on the old version.
	if x.VersionFailures != nil && x.Streak > 0 && !x.VersionFailures.Includes(x.Run.Version, x.Run.StartedAt) {
		if last := x.LastOfStreak(); x.VersionFailures.Includes(last.Version, last.StartedAt) {
			schedule.Errors = 0
		}
	}
	return &schedule
}

// changesStructure reports whether two checkpoints differ in their types or keys, so that an old version may be unable
// to read the second. A new value alone does not count, or any tenant that breaks during a rollout would stop it.
func changesStructure(before, after string) bool {
	var a, b any
	return before != after && json.Unmarshal([]byte(before), &a) == nil && json.Unmarshal([]byte(after), &b) == nil &&
		!sameStructure(a, b)
}

func sameStructure(a, b any) bool {
	if a == nil || b == nil {
		return true
	}
	switch a := a.(type) {
	case map[string]any:
		b, is := b.(map[string]any)
		return is && maps.EqualFunc(a, b, sameStructure)
	case []any:
		b, is := b.([]any)
		n := min(len(a), len(b))
		return is && slices.EqualFunc(a[:n], b[:n], sameStructure)
	}
	return reflect.TypeOf(a) == reflect.TypeOf(b)
}
