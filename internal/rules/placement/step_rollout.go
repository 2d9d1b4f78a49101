package placement

import (
	"encoding/json"
	"maps"
	"reflect"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// confirmations is how many marks must follow a success in their group. One is too few: at the start and at the end of
// an outage, some steps succeed while others fail.
const confirmations = 2

// noteStepInRollout keeps what a report shows about a new version. The checkpoint c replaces old, and is not stored
// yet.
func noteStepInRollout(d *state.Draft, x *state.Placement, old, c *state.Checkpoint, succeeded bool) {
	r := d.Rollouts.Current(x.Group)
	if r == nil {
		return
	}
	onNew := r.Includes(x.Run.Version, x.Run.StartedAt)
	if onNew && old != nil && reshapes(old.Value, c.Value) {
		c.StoredStep.ReshapedIn = r.Number
	}
	if !succeeded {
		return
	}
	d.NoteSuccess(r, c.StoredStep.SucceededAt)
	if !onNew {
		c.StoredStep.ReshapedIn = 0
	} else if !r.HasStepped {
		stepped := *r
		stepped.HasStepped = true
		d.PutRollout(&stepped)
	}
}

// scheduleFor keeps the new version's errors from an old one. Without its retries in place, one rare error there would
// excuse the new version.
func scheduleFor(x *state.Placement, step *state.Step) *model.Schedule {
	schedule := step.Schedule
	if x.Marks != nil && x.Streak > 0 && !x.Marks.Includes(x.Run.Version, x.Run.StartedAt) {
		if last := x.LastOfStreak(); x.Marks.Includes(last.Version, last.StartedAt) {
			schedule.Errors = 0
		}
	}
	return &schedule
}

// isReshapedBy reports whether an old version may be unable to read the subscription's checkpoint. A new value of the
// same form does not count. Otherwise any tenant that breaks during a rollout would stop it.
func (o *ownership) isReshapedBy(r *state.Rollout) bool {
	step := o.d.Checkpoints.Get(o.Name()).Step()
	return step != nil && step.ReshapedIn == r.Number
}

// reshapes reports whether two checkpoints differ in their types or keys.
func reshapes(before, after string) bool {
	var a, b any
	return before != after && json.Unmarshal([]byte(before), &a) == nil && json.Unmarshal([]byte(after), &b) == nil &&
		!sameForm(a, b)
}

func sameForm(a, b any) bool {
	if a == nil || b == nil {
		return true
	}
	switch a := a.(type) {
	case map[string]any:
		b, is := b.(map[string]any)
		return is && maps.EqualFunc(a, b, sameForm)
	case []any:
		b, is := b.([]any)
		n := min(len(a), len(b))
		return is && slices.EqualFunc(a[:n], b[:n], sameForm)
	}
	return reflect.TypeOf(a) == reflect.TypeOf(b)
}

// unconfirmedAfter returns the marks' Unconfirmed after one more bad run. If steps have worked on a version and then
// all fail, the cause is likely elsewhere. Late in a rollout, no old worker is left to show that.
func (o *ownership) unconfirmedAfter(r *state.Rollout, bad *state.BadRun) int {
	switch {
	case !bad.Failed || !r.HasStepped || o.d.Checkpoints.Get(o.Name()).Step() == nil:
		return 0
	case o.Marks == nil:
		return confirmations
	case o.d.LastSuccess(r).After(o.Marks.Last()):
		return max(o.Marks.Unconfirmed-1, 0)
	}
	return o.Marks.Unconfirmed
}
