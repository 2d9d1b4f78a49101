package query

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/state"
)

// stepsShown limits how many step subscriptions a Board lists.
const stepsShown = 20

func (rd *Reader) steps(v *state.State, group string, now time.Time) (list model.List[Placement]) {
	if v.Checkpoints.In(group).Len == 0 {
		return list
	}
	var late, erring, others []string
	for _, x := range v.Placements.All(group) {
		switch step := v.StepOf(x, now); {
		case step == nil:
		case step.DueAt.Before(now) && health.Lateness(v, now, x) > 0:
			late = append(late, x.Subscription)
		case step.Errors > 1 && x.Pause == nil: // ignore single errors, or the rows would keep changing places
			erring = append(erring, x.Subscription)
		default:
			others = append(others, x.Subscription)
		}
	}
	for _, names := range [][]string{late, erring, others} {
		list.Total += len(names)
		for _, name := range ranges.First(names, stepsShown) {
			if len(list.Items) < stepsShown {
				list.Items = append(list.Items, rd.DescribePlacement(v, v.Placements.LookUp(group, name)))
			}
		}
	}
	return list
}
