package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Problem describes one kind of open alarm for people: what is wrong, why, and what to do.
type Problem struct {
	// Event is the type of the event that raises the alarm.
	Event model.EventType
	// Count is the number of subscriptions or workers. For a rollout it is 1.
	Count int
	Since time.Time
	// What says what is wrong, such as "3 workers are stuck". Cause is the most common cause, or "".
	What, Cause string
	// Advice has sentences on what to do next, or is "".
	Advice string
	// Parts has one problem for each cause, if the alarm is about outages. Outage is the cause of such a part.
	Parts  []Problem
	Outage state.OutageCause
	// Worker is the last worker of a group that has none left, or "".
	Worker string
	// Refusal is the part of Cause that describes a rejected heartbeat, or "".
	Refusal string
	// namesRollout is true if Cause names a rollout.
	namesRollout bool
	// NoticedSlowly is true if Count may keep rising although nothing is getting worse, because each crash loop is
	// detected only at its third crash.
	NoticedSlowly bool
}

func (t *Problem) String() string {
	switch {
	case t.Cause == "":
		return t.What
	case notify.AlarmOf(t.Event) != nil && notify.AlarmOf(t.Event).IsAboutService(): // What is a whole sentence
		return t.What + " " + t.Cause
	}
	return t.What + ": " + t.Cause
}

// maxSampled limits how many records are read to describe one alarm. If there are more, the cause is an estimate.
const maxSampled = 200

// OfService returns the open alarms about coordsvc itself that a team may see. A team that is bound to groups sees
// its own broken webhooks, and that crash detection is suspended, but not why.
func OfService(s *state.State, now time.Time, team model.Team) []Problem {
	all := problemsOf(s, now, "")
	if team.Restricted() {
		all = slices.DeleteFunc(all, func(t Problem) bool { return !notify.AlarmOf(t.Event).TeamsSee })
		for i := range all {
			all[i].Cause = ""
		}
	}
	previous := ""
	for w := range s.Webhooks.Broken() {
		if owner := w.Owner(); owner != previous && team.Has(owner) {
			all = append(all, OfAlarm(s, now, notify.AlarmOf(model.EventWebhookBroken), owner))
			previous = owner
		}
	}
	return all
}

// problemsOf returns a group's open alarms, the most urgent first. For the group "", it returns those about the service
// itself.
func problemsOf(s *state.State, now time.Time, group string) (all []Problem) {
	alarms := notify.Alarms()
	for i := range alarms {
		if alarms[i].IsAboutService() != (group == "") {
			continue
		}
		if t := OfAlarm(s, now, &alarms[i], group); t.Count > 0 {
			all = append(all, t)
		}
	}
	return all
}

// OfAlarm describes one kind of alarm in a group. It returns the zero value unless the alarm is open.
func OfAlarm(s *state.State, now time.Time, a *notify.Alarm, group string) Problem {
	return describe(s, now, state.AlarmKey{Group: group}, a)
}

// describe makes one problem of the open alarms that a key selects. They have one kind, or both spellings of an outage.
func describe(s *state.State, now time.Time, key state.AlarmKey, kinds ...*notify.Alarm) (t Problem) {
	var some []*state.OpenAlarm
	for _, a := range kinds {
		if n := a.CountIn(s, key); n > 0 {
			t.Count += n
			some = append(some, s.OpenAlarms.Oldest(key, a.Raised).First(maxSampled)...)
		}
	}
	if t.Count == 0 {
		return t
	}
	slices.SortStableFunc(some, func(a, b *state.OpenAlarm) int { return a.Since.Compare(b.Since) })
	a := kinds[0]
	t.Event, t.Since, t.What, t.Cause = a.Raised, some[0].Since, a.State, cmp.Or(some[0].Reason, a.Cause)
	t.Advice = strings.ReplaceAll(a.Advice, "{group}", spelling.ShellWord(key.Group))
	if !a.IsAboutService() {
		t.What = spelling.CountIs(t.Count, a.Noun) + " " + a.State
	}
	if a.Raised.IsOfOutage() {
		t.describeOutages(s, now, key, kinds)
		t.describeRejectedHeartbeat(s, key.Group)
	} else {
		t.findCause(s, now, some)
	}
	return t
}

func causeOfAlarm(alarm model.EventType) string { return notify.AlarmOf(alarm).Cause }

// findCause sets the cause of those alarms whose own record does not have it. It gets some of them, the oldest first.
func (t *Problem) findCause(s *state.State, now time.Time, some []*state.OpenAlarm) {
	newest := some[len(some)-1] // people have already heard of the others
	group := newest.Group
	switch t.Event { //nolint:exhaustive // the others have their cause
	case model.EventSubscriptionUnderstaffed:
		t.Cause = notify.DescribeShortage(s, group)
		t.describeCut(s, now, group)
	case model.EventRolloutFailing:
		t.describeFailingRun(s, s.Rollouts.Failing(group))
	case model.EventSubscriptionStalled:
		t.describeStalls(s, now, some)
	case model.EventSubscriptionConflict:
		t.describeConflict(s, some[0])
	case model.EventSubscriptionStuck, model.EventSubscriptionOverdue:
		t.describeStuckOrOverdue(s, now, newest)
	case model.EventSubscriptionRewound:
		t.Cause = causeOfRewind(group)
	case model.EventWebhookBroken:
		t.Cause = notify.WhyBroken(s.Webhooks.Get(newest.Subject))
		if t.Count > 1 {
			t.Cause += fmt.Sprintf(" `coordsvc webhook list` shows all %d broken webhooks of its owner.", t.Count)
		}
	}
}

// PileUpAdvice is the advice for a group in which orphans accumulate: see OrphansPileUp.
const PileUpAdvice = "if these names never return, set dismiss_after in the workload"

// OrphansPileUp reports whether many workers have left work for good while others run, as they do if each names its
// subscriptions after itself.
func OrphansPileUp(s *state.State, group string) bool {
	const many = 10
	if s.Peers.CountWithStatus(group, model.StatusHealthy) == 0 || !s.UsesClaims(group) ||
		s.Workloads.Of(group).DismissAfter > 0 {
		return false
	}
	workers := map[string]bool{}
	lost := s.OpenAlarms.WithCause(state.AlarmKey{Group: group}, model.EventSubscriptionOrphaned, state.NoWorker)
	for _, a := range lost.First(maxSampled) {
		workers[a.Subject] = true
	}
	return len(workers) >= many
}

// describeRejectedHeartbeat adds a rejected heartbeat to the cause of missing work, because its sender may be running
// that work.
func (t *Problem) describeRejectedHeartbeat(s *state.State, group string) {
	if r := s.Refusals.NewestIn(group, model.MessageHeartbeat); r != nil {
		t.Refusal = r.String()
		t.Cause += "; " + t.Refusal
	}
}

// stoppedOrphans lists the unresolved orphans whose former owners have stopped, the oldest first.
func stoppedOrphans(s *state.State, group string) state.List[state.OrphanRef] {
	if s.Peers.Orphaned(group) == 0 {
		return state.Union[state.OrphanRef]()
	}
	stopped := func(o state.OrphanRef) bool { return o.State != model.OrphanResolved && !o.Covered() }
	return s.OldestOrphans(group, stopped)
}

func (t *Problem) describeFailingRun(s *state.State, r *state.Rollout) {
	t.What = versionOf(r) + " is failing"
	for x := range s.Placements.WithVersionFailures(r, failures.Failing, time.Time{}) {
		k := model.SubscriptionKey{Group: r.Group, Subscription: x.Subscription}
		if run, found := BadRunOn(s, k, r.Version); found {
			t.Cause = causeOfRun(&run)
		}
		break
	}
}

// withPartialCount appends "(n of them)" to a cause that applies to only some of the subscriptions.
func withPartialCount(cause string, alike, all int) string {
	if alike == all {
		return cause
	}
	return cause + " (" + spelling.WithCommas(alike) + " of them)"
}

func versionOf(r *state.Rollout) string {
	if r.Version == "" {
		return "the new version"
	}
	return "version " + r.Version
}
