package placement

import (
	"cmp"
	"fmt"
	"reflect"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/ranges"
	"github.com/coordsvc/coordsvc/internal/rules/quota"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A short range such as "s-{0..9999}" creates many records, so these limits count the expanded names.
const (
	maxNamesInGroup = 100_000
	maxNames        = 500_000
	maxWorkloads    = 10_000
)

func (r Rules) roomForNames(d *state.Draft, group string, more int) error {
	limit := quota.Limit{Resource: model.ResourceNames, Most: maxNames}
	if more > 0 && d.Usage.Of(limit.Resource, group)+more > maxNamesInGroup {
		return quota.Refuse(&d.State, model.UsageKey{Group: group, Resource: limit.Resource},
			"its workload, members and different can_serve lists may have %d names", maxNamesInGroup)
	}
	return limit.Admit(&d.State, r.Quotas, group, more)
}

// roomToDeclare returns an error if a group lacks the quota or the memory for more declared subscriptions. A worker's
// can_serve list is not checked for memory, because rejecting its heartbeats would make it stale.
func (r Rules) roomToDeclare(d *state.Draft, group string, more int) error {
	if more <= 0 {
		return nil
	}
	bytes := more * state.SubscriptionBytes
	return cmp.Or(r.roomForNames(d, group, more), quota.AdmitBytes(&d.State, r.Config, group, bytes))
}

// Declare replaces a group's workload. Declaring the same workload again changes nothing.
func (r Rules) Declare(d *state.Draft, w *model.Workload) error {
	old := d.Workloads.Get(w.Group)
	switch {
	case old != nil && reflect.DeepEqual(&old.Workload, w):
		return nil
	case old == nil && d.Workloads.Len() >= maxWorkloads:
		return fmt.Errorf("%w: there are %d workloads", model.ErrLimit, maxWorkloads)
	}
	before := d.Workloads.Of(w.Group)
	more := ranges.Count(w.Subscriptions) + len(w.Jobs) - ranges.Count(before.Subscriptions) - len(before.Jobs)
	if err := r.roomToDeclare(d, w.Group, more); err != nil {
		return err
	}
	d.PutWorkload(w.Group, &state.Workload{Workload: *w, UpdatedAt: d.Now.UTC()})
	return nil
}

// CheckUnchanged returns model.ErrWorkloadChanged unless the group's workload was last updated at the given time, which
// is zero for no workload. A workload that already equals w passes, so that a retry after a lost response succeeds.
func CheckUnchanged(d *state.Draft, w *model.Workload, updatedAt time.Time) error {
	old := cmp.Or(d.Workloads.Get(w.Group), &state.Workload{})
	shown := old.UpdatedAt.Truncate(time.Microsecond) // the precision of the API's responses
	if shown.Equal(updatedAt) || reflect.DeepEqual(&old.Workload, w) {
		return nil
	}
	return model.ErrWorkloadChanged
}

// Undeclare removes a group's workload. Subscriptions that workers offer keep running, with the default settings.
func Undeclare(d *state.Draft, group string) error {
	if d.Workloads.Get(group) == nil {
		return model.NotFound("workload", group)
	}
	d.PutWorkload(group, nil)
	return nil
}
