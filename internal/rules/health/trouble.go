package health

import (
	"cmp"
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
	n := a.Open(s, group)
	if n == 0 {
		return Problem{}
	}
	t := newProblem(s, a, group, n)
	if !a.IsAboutService() {
		t.What = spelling.CountIs(n, a.Noun) + " " + a.State
		t.findCause(s, now, group)
		t.describeRejectedHeartbeat(s, group)
	}
	return t
}

func newProblem(s *state.State, a *notify.Alarm, group string, count int) Problem {
	since, reason := a.Oldest(s, group)
	return Problem{
		Event: a.Raised, Count: count, Since: since, What: a.State, Cause: cmp.Or(reason, a.Cause),
		Advice: strings.ReplaceAll(a.Advice, "{group}", spelling.ShellWord(group)),
	}
}

func causeOfAlarm(alarm model.EventType) string { return notify.AlarmOf(alarm).Cause }

// findCause sets the cause of those alarms whose own record does not have it.
func (t *Problem) findCause(s *state.State, now time.Time, group string) {
	switch t.Event { //nolint:exhaustive // the others have their cause
	case model.EventSubscriptionUnserved, model.EventSubscriptionOrphaned:
		t.describeOutages(s, now, group, outagesOfGroup(s, t.Event, group))
	case model.EventSubscriptionUnderstaffed:
		t.describeCut(s, now, group)
	case model.EventRolloutFailing:
		t.describeFailingRun(s, s.Rollouts.Failing(group))
	case model.EventSubscriptionStalled:
		t.Cause = mostCommonStallCause(s, group)
		t.describeStalledWork(s, now, group)
	case model.EventSubscriptionConflict:
		t.describeConflict(s, group)
	case model.EventSubscriptionStuck, model.EventSubscriptionOverdue:
		t.describeStuckOrOverdue(s, now, group)
	case model.EventSubscriptionRewound:
		t.Cause = causeOfRewind(group)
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
	for _, o := range s.Outages.WithCause(group, model.EventSubscriptionOrphaned, state.NoWorker).First(maxSampled) {
		workers[o.Worker] = true
	}
	return len(workers) >= many
}

// describeRejectedHeartbeat adds a rejected heartbeat to the cause of missing work, because its sender may be running
// that work.
func (t *Problem) describeRejectedHeartbeat(s *state.State, group string) {
	if t.Event != model.EventSubscriptionUnserved && t.Event != model.EventSubscriptionOrphaned {
		return
	}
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

func mostCommonStallCause(s *state.State, group string) (commonest string) {
	alike := map[string]int{}
	read := 0
	for _, stall := range s.Stalls.All(group) {
		cause := causeOfStall(s, stall)
		alike[cause]++
		if alike[cause] > alike[commonest] {
			commonest = cause
		}
		read++
		if read == maxSampled {
			break
		}
	}
	return commonest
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
