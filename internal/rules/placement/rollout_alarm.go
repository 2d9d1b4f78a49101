package placement

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// updateRolloutAlarm keeps the alarm open for as long as the verdict of a group's rollout is "failing".
func updateRolloutAlarm(d *state.Draft, group string) {
	old := d.Rollouts.Current(group)
	switch {
	case !d.Placements.AnyVersionFailures(old, failures.Failing):
		endRolloutAlarm(d, group, "cleared")
	case old.FailingSince.IsZero():
		r := *old
		r.FailingSince = d.Now.UTC()
		r.InIncident = incidents.Join(d, &r, d.Placements.FailingIn(&r)...)
		d.PutRollout(&r)
		d.Emit(model.EventRolloutFailing, model.EventData{
			Group: group, Incident: r.Incident, Version: r.Version, Subscriptions: d.Placements.FailingIn(&r),
		})
		d.EmitVerdict(&r, model.VerdictFailing, DescribeFailures(&d.State, &r))
	}
}

func endRolloutAlarm(d *state.Draft, group, reason string) {
	if old := d.Rollouts.Failing(group); old != nil {
		r := *old
		r.FailingSince, r.InIncident = time.Time{}, state.InIncident{}
		d.PutRollout(&r)
		d.Emit(model.EventRolloutFailingEnded,
			model.EventData{Group: group, Incident: old.Incident, Version: r.Version, Reason: reason})
		// Their retries of the new version were postponed while it was failing.
		enqueueFailedOnNewVersion(d, &r, time.Time{})
	}
}

// DescribeFailures names the subscription that has failed worst on the version of a failing rollout.
func DescribeFailures(s *state.State, r *state.Rollout) string {
	names := s.Placements.FailingIn(r)
	if len(names) == 1 {
		return names[0] + " keeps failing on it"
	}
	return names[0] + " and other subscriptions keep failing on it"
}
