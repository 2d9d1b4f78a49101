package health

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/outages"
	"github.com/coordsvc/coordsvc/internal/state"
)

// nameBytes limits a user's name in a sentence.
const nameBytes = 80

func shortName(name string) string { return spelling.Shorten(name, nameBytes) }

// departure is a watched worker that has left, or has dropped a subscription, without a successor.
type departure struct {
	state.OrphanRef

	// at is when it was last heard, or when it stopped the work.
	at time.Time
	// mayBeEarlier is true if coordsvc knows only that the worker has been silent since at.
	mayBeEarlier bool
}

func departureOf(p *state.Peer, sub string) (_ departure, found bool) {
	if !p.IsWatched() || p.Episode.Find(sub) == nil {
		return departure{}, false
	}
	d := departure{OrphanRef: p.RefTo(p.Episode.Find(sub))}
	d.at = cmp.Or(d.SilentSince(), d.OwnerStoppedAt())
	d.mayBeEarlier = !d.SilentSince().IsZero() && !p.SilentSince.IsZero()
	return d, true
}

// departuresOf returns the departed workers that have caused some outages, the newest first.
func departuresOf(s *state.State, some []*state.Outage) (all []departure) {
	seen := map[*state.Peer]bool{}
	keep := func(d departure) {
		if !seen[d.Peer] {
			seen[d.Peer] = true
			all = append(all, d)
		}
	}
	add := func(p *state.Peer, sub string) {
		if d, found := departureOf(p, sub); found && !seen[p] {
			keep(d)
			for _, other := range d.lostTogether(s, maxSampled-len(all)) {
				keep(other)
			}
		}
	}
	for _, o := range some {
		add(s.Peers.LookUp(o.Group, o.Worker), o.Subscription)
	}
	slices.SortStableFunc(all, func(a, b departure) int { return b.at.Compare(a.at) })
	return all
}

// lostTogether returns up to limit other workers of a shared subscription that timed out when d was already silent.
// They have no alarm of their own, because d still seemed to run the subscription.
func (d *departure) lostTogether(s *state.State, limit int) (others []departure) {
	for p := range s.Peers.WithOrphanOf(d.Peer.Group, d.Subscription) {
		other, found := departureOf(p, d.Subscription)
		if len(others) >= limit || !found || other.OpenedAt.Before(d.at) {
			break
		}
		if p != d.Peer && p.TimedOut() {
			others = append(others, other)
		}
	}
	return others
}

// hasFinished reports whether the worker has done its work and left, as a job or a scale-down does.
func (d *departure) hasFinished() bool {
	p := d.Peer
	return !d.Dropped && p.Drain != nil && p.Drain.Intent == model.IntentGraceful && p.WorkFinished &&
		!p.TimedOut() && !p.Vanished()
}

// verbPhrase says how the worker has left, such as "went stale".
func (d *departure) verbPhrase() string {
	switch p := d.Peer; {
	case d.Absence() != nil:
		return "restarted without resuming its work"
	case d.Dropped:
		return "dropped its work"
	case p.TimedOut():
		return model.Stale.Verb()
	case p.Vanished():
		return "vanished in its drain"
	case p.AnnouncedFailure():
		return model.Crashed.Verb()
	case p.Drain != nil && p.Drain.Intent == model.IntentPreemption:
		return model.Stopped.Verb() + " for a preemption"
	}
	return model.Stopped.Verb()
}

// describeDepartures says who left last, how and when, and what the lost workers have in common. The list must not be
// empty.
func describeDepartures(s *state.State, now time.Time, all []departure) string {
	newest := &all[0]
	text := shortName(newest.InstanceID)
	if version := cmp.Or(newest.Episode.Version, newest.Peer.Version()); version != "" {
		text += " (version " + shortName(version) + ")"
	}
	text += " " + newest.verbPhrase()
	if newest.mayBeEarlier {
		text += " at least"
	}
	text += " " + spelling.Age(now.Sub(newest.at)) + " ago"
	others := all[1:]
	if len(others) == 0 {
		return text
	}
	more := spelling.WithCommas(len(others)) + " more workers"
	switch {
	case len(others) == 1:
		more = shortName(others[0].InstanceID)
	case len(all) >= maxSampled:
		more = "at least " + more
	}
	if slices.ContainsFunc(others, func(d departure) bool { return d.verbPhrase() != newest.verbPhrase() }) {
		text += ", after " + more + " had left"
	} else {
		text += ", like " + more
	}
	if labels := commonLabels(s, all); len(labels) > 0 {
		text += " (all with " + strings.Join(labels, " and ") + ")"
	}
	return text
}

// commonLabels returns up to two labels whose value all lost workers share, but not all of the group's healthy workers.
// The rarest among those come first.
func commonLabels(s *state.State, lost []departure) (labels []string) {
	first := lost[0].Peer
	healthy := s.Peers.CountWithStatus(first.Group, model.StatusHealthy)
	isHealthy := func(p *state.Peer) bool { return p.Status == model.StatusHealthy }
	alike := map[string]int{}
	for _, key := range slices.Sorted(maps.Keys(first.Labels)) {
		value := first.Labels[key]
		if value == "" || slices.ContainsFunc(lost, func(d departure) bool { return d.Peer.Labels[key] != value }) {
			continue
		}
		if n := s.Peers.Select(first.Group, key, value, isHealthy).Len; n < healthy {
			label := shortName(model.MaskedLabel(key, value))
			alike[label] = n
			labels = append(labels, label)
		}
	}
	slices.SortStableFunc(labels, func(a, b string) int { return alike[a] - alike[b] })
	return labels[:min(len(labels), 2)]
}

func (t *Problem) describeMissingWorkers(s *state.State, now time.Time, some []*state.Outage) {
	group := some[0].Group
	all := departuresOf(s, some)
	example, alike := commonestUnserved(s, some, t.Count)
	switch {
	case len(all) > 0 && all[0].hasFinished() && t.describeIdleVersion(s, now, group):
	case len(all) > 0:
		t.describeLeavers(s, now, all)
	case example != nil && s.Placements.Get(some[0].Name()) != nil:
		status := OfPlacement(s, now, example)
		t.Cause = withPartialCount(status.Cause, min(alike, t.Count), t.Count)
		if status.Obstacle == "failing" && alike >= t.Count {
			t.What = spelling.CountIs(t.Count, "subscription") + " failing"
		}
		if !s.Wanted(group, example.Subscription) {
			t.Advice = "Start a worker. " + adviceToDismiss(group, example.Subscription, t.Count) +
				" If the group scales to zero, run " + shellCommand("workload set", group, "min_workers=0") + "."
		}
	case !s.UsesClaims(group) && t.Event == model.EventSubscriptionOrphaned:
		t.Cause = "the store has lost these members; add them again"
	default:
		t.Cause = causeOfAlarm(model.EventSubscriptionOrphaned)
	}
	if t.Event == model.EventSubscriptionOrphaned && OrphansPileUp(s, group) {
		t.Cause += "; " + PileUpAdvice
	}
}

// commonestUnserved returns a placement with the commonest cause among some outages, of which there are count in all.
// It also returns how many have that cause.
func commonestUnserved(s *state.State, some []*state.Outage, count int) (example *state.Placement, alike int) {
	if group := some[0].Group; count >= s.Placements.CountIn(group, state.Unserved) {
		return s.Placements.CommonestUnserved(group) // the index counts exactly, however many there are
	}
	counts := map[string]int{}
	for _, o := range some {
		if x := s.Placements.Get(o.Name()); x != nil {
			counts[x.CauseKind()]++
			if n := counts[x.CauseKind()]; n > alike {
				example, alike = x, n
			}
		}
	}
	return example, alike * count / len(some)
}

// describeLeavers sets the cause and the advice for watched subscriptions that have no worker.
func (t *Problem) describeLeavers(s *state.State, now time.Time, all []departure) {
	group := all[0].Group
	if c := all[0].Peer.IDConflict; c != nil && c.Confirmed && c.LastSeen.After(all[0].at) {
		t.Cause, t.Advice = "two processes use the id "+shortName(all[0].InstanceID), adviceOnSharedID
		return
	}
	t.Cause = describeDepartures(s, now, all) + ", and no worker has taken over" +
		describeExit(s, group, all[0].Peer.ID, all[0].Peer.ProcessStart())
	t.Advice = "Start a worker for this work."
	if !slices.ContainsFunc(all, func(d departure) bool { return !d.hasFinished() }) {
		t.Advice = adviceAfterFinish(s.Workloads.Of(group).AlertAfter, now.Sub(all[0].at))
	}
	if !slices.ContainsFunc(all, func(d departure) bool { return !d.Dropped || d.Peer.Gone() }) {
		t.Advice = "Find out why a running worker has given up this work; it may have lost its broker."
	}
	if all[0].Peer.Vanished() {
		t.Advice += " Check whether the supervisor's deadline is long enough for a stop."
	}
	switch {
	case s.Declared(group, all[0].Subscription):
		t.Advice += " If the work is no longer needed, remove it from the workload."
	case outages.HasLostItsWork(s, group):
		t.Advice += " dismiss_after does not apply, because the group has no work left. If it scales to zero, run " +
			shellCommand("workload set", group, "min_workers=0") + "."
	default:
		t.Advice += " " + adviceToDismiss(group, all[0].Subscription, t.Count)
	}
}

// adviceToDismiss says how to retire some subscriptions, of which it is given one.
func adviceToDismiss(group, sub string, count int) string {
	if count > 1 {
		return "If the work is no longer needed, list it with " + shellCommand("orphans", group) +
			", and pass its names to " + shellCommand("orphans dismiss --group", group) + "."
	}
	return "If the work is no longer needed, run " + shellCommand("orphans dismiss --group", group, sub) + "."
}

// adviceAfterFinish returns the advice for work whose workers have all finished normally, which may be what the team
// intended.
func adviceAfterFinish(alertAfter, age time.Duration) string {
	switch {
	case alertAfter <= 10*time.Minute:
		return "Start a worker for this work. If it is a job, give its agent `--next-run-within`."
	case age < alertAfter: // the team has allowed for a job's period
		return "If this is a job, the alarm ends with its next run. Otherwise, start a worker."
	}
	return "If this is a job, its next run is overdue, so check its scheduler. Otherwise, start a worker."
}
