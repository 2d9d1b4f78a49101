package query

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Checkpoints returns one page of a group's checkpoints.
func (rd *Reader) Checkpoints(group string, p model.Page) (model.List[*state.Checkpoint], error) {
	list := listing[*state.Checkpoint, *state.Checkpoint]{
		kind: "cp", of: rd.view().Checkpoints.In(group),
		show: func(c *state.Checkpoint) *state.Checkpoint { return c },
	}
	return list.page(p)
}

// Checkpoint returns a subscription's checkpoint, or ErrNotFound.
func (rd *Reader) Checkpoint(k model.SubscriptionKey) (*state.Checkpoint, error) {
	if c := rd.view().Checkpoints.Get(state.Name(k.Group, k.Subscription)); c != nil {
		return c, nil
	}
	return nil, model.NotFound("checkpoint", k.Group+"/"+k.Subscription)
}

// FormerCheckpoints returns one page of a group's previous checkpoint values.
func (rd *Reader) FormerCheckpoints(
	group string, f model.FormerFilter, p model.Page,
) (model.List[*state.FormerCheckpoint], error) {
	v := rd.view()
	matches, err := formerMatcher(v, rd.now(), group, f)
	if err != nil {
		return model.List[*state.FormerCheckpoint]{}, err
	}
	list := listing[*state.FormerCheckpoint, *state.FormerCheckpoint]{
		kind: "fv", of: v.FormerTable(f.Earlier).In(group), matches: matches,
		show: func(f *state.FormerCheckpoint) *state.FormerCheckpoint { return f },
	}
	return list.page(p)
}

// CheckpointsToUndo returns the previous checkpoint value to restore for each subscription that matches a filter. It
// fails if the values have different causes.
func (rd *Reader) CheckpointsToUndo(group string, f model.FormerFilter) (chosen []*state.FormerCheckpoint, _ error) {
	v := rd.view()
	matches, err := formerMatcher(v, rd.now(), group, f)
	if err != nil {
		return nil, err
	}
	causes := map[model.FormerCause]bool{}
	hasOne := map[string]bool{}
	for former := range v.AllFormerCheckpoints(group) {
		// Otherwise repeating the command would undo the undo.
		repeats := former.Cause == model.LostByUndo && f.Cause == ""
		if !matches(former) || repeats || former.Earlier && !f.Earlier {
			continue
		}
		causes[former.Cause] = true
		if !hasOne[former.Subscription] {
			hasOne[former.Subscription] = true
			chosen = append(chosen, former)
		}
	}
	if len(causes) > 1 {
		return nil, model.Invalid("/cause", fmt.Sprint("is needed; choose one of ", slices.Sorted(maps.Keys(causes))))
	}
	return chosen, nil
}

func formerMatcher(
	v *state.State, now time.Time, group string, f model.FormerFilter,
) (func(*state.FormerCheckpoint) bool, error) {
	hasName, err := f.Matcher()
	last := v.Rollouts.LastForward(group)
	return func(r *state.FormerCheckpoint) bool {
		return !isFromEarlierRollout(r, last) && hasName(r.Subscription) && (f.Cause == "" || r.Cause == f.Cause) &&
			(f.Within == 0 || now.Sub(r.LostAt) <= f.Within) && (f.LostAt.IsZero() || f.LostAt.Equal(r.LostAt))
	}, err
}

// isFromEarlierRollout reports whether a checkpoint value was kept for an earlier rollout than the last. The last
// rollout has not reached that subscription, so an undo must leave it alone.
func isFromEarlierRollout(f *state.FormerCheckpoint, last *state.Rollout) bool {
	return f.Cause == model.LostByRollout && last != nil && f.Rollout != last.Number
}

func formerCheckpointsOf(v *state.State, x *state.Placement) (all []*state.FormerCheckpoint) {
	for f := range v.AllFormerCheckpoints(x.Group, x.Subscription) {
		if !isFromEarlierRollout(f, v.Rollouts.LastForward(x.Group)) {
			all = append(all, f)
		}
	}
	return all
}
