package outages

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// maxLostNamed limits the workers in subscription.understaffed.
const maxLostNamed = 100

// UpdateStaffing records since when a group has had no work or too few workers, and raises and ends
// subscription.understaffed.
func UpdateStaffing(d *state.Draft) {
	for group := range d.DirtyStaffing() {
		updateStaffing(d, group)
		if d.Full() {
			return
		}
	}
	for r := range state.WhileRoom(d, d.Staffings.Due(d.Now)) {
		updateStaffing(d, r.Group)
	}
}

func updateStaffing(d *state.Draft, group string) {
	old := d.Staffings.Of(group)
	next := state.Staffing{Group: group}
	if HasLostItsWork(&d.State, group) {
		next.EmptySince = cmp.Or(old.EmptySince, d.Now.UTC())
	}
	if needed := d.Workloads.Of(group).MinWorkers; needed != nil && d.Staff(group) < *needed {
		next.ShortSince = cmp.Or(old.ShortSince, d.Now.UTC())
		next.Restarted, next.RestartedAt = old.Restarted, old.RestartedAt
		if old.Missing == 0 && !understaffedAt(d, &next).After(d.Now) {
			// A worker that keeps recycling itself does not raise this count, so it cannot postpone the alarm again.
			if n, last := countRestarted(&d.State, group, next.ShortSince); n > next.Restarted {
				next.Restarted, next.RestartedAt = n, last.UTC()
			}
		}
		if due := understaffedAt(d, &next); old.Missing == 0 && due.After(d.Now) {
			next.Due = due.UTC()
		} else {
			next.Missing = *needed - d.Staff(group)
			next.Lost, next.InIncident = old.Lost, old.InIncident
		}
	}
	if next.Missing > old.Missing {
		next.Lost = lastLost(&d.State, group, next.Missing)
		if old.Missing == 0 {
			next.InIncident = incidents.Join(d, &next)
		} else {
			next.InIncident = incidents.Repeat(d, &next)
		}
	}
	switch {
	case reflect.DeepEqual(old, next):
	case next.EmptySince.IsZero() && next.ShortSince.IsZero():
		d.PutStaffing(group, nil)
	default:
		d.PutStaffing(group, &next)
	}
	switch {
	case next.Missing > old.Missing:
		d.Emit(model.EventSubscriptionUnderstaffed, model.EventData{
			Group: group, Incident: next.Incident, Peers: next.Lost, Reason: notify.DescribeShortage(&d.State, group),
		})
	case next.Missing == 0 && old.Missing > 0:
		d.Emit(model.EventSubscriptionUnderstaffedEnded,
			model.EventData{Group: group, Incident: old.Incident, Peers: old.Lost})
	}
}

// understaffedAt returns when a shortage raises its alarm. A rollout or a rolling restart that keeps moving postpones
// that, because it may lack a worker from its first step to its last.
func understaffedAt(d *state.Draft, short *state.Staffing) time.Time {
	since := model.Later(short.ShortSince, short.RestartedAt)
	due := model.Later(since.Add(d.Workloads.Of(short.Group).AlertAfter), d.QuietUntil)
	if r := d.CurrentRollout(short.Group); r != nil {
		due = model.Later(due, r.MovedAt.Add(deploys.OnHoldAfter))
	}
	return due
}

// countRestarted counts the workers at work that have started since a shortage began, and returns when the last one
// took up its work. It returns 0 if a worker has crashed since then, because that shortage is no restart.
func countRestarted(s *state.State, group string, since time.Time) (n int, last time.Time) {
	for _, p := range s.Peers.All(group) {
		switch {
		case p.Since.Before(since):
		case p.TimedOut() || p.AnnouncedFailure():
			return 0, time.Time{}
		case p.IsStaff() && p.ProcessStart().After(since):
			n++
			last = model.Later(last, p.WorksSince())
		}
	}
	return n, last
}

// lastLost returns the ids of the n workers that have left their work last. It returns nil if it cannot name that many,
// so that a silence for some workers covers no shortage that they do not explain.
func lastLost(s *state.State, group string, n int) (ids []string) {
	leftAt := map[*state.Peer]time.Time{}
	var lost []*state.Peer
	for _, p := range s.Peers.All(group) {
		if !p.IsStaff() && !p.IsJobRun() && (p.Episode != nil || len(p.Drops) > 0) {
			lost = append(lost, p)
			leftAt[p] = p.LastSeen
			if p.Gone() {
				leftAt[p] = p.Since
			}
		}
	}
	if n > min(len(lost), maxLostNamed) {
		return nil
	}
	slices.SortStableFunc(lost, func(a, b *state.Peer) int { return leftAt[b].Compare(leftAt[a]) })
	for _, p := range lost[:n] {
		ids = append(ids, p.ID)
	}
	return ids
}
