package health

import (
	"cmp"
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/failures"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/rules/deploys"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Level is a group's health. A higher one is worse.
type Level uint8

// The levels, from best to worst. Unknown appears only in the history, for a time without records.
const (
	Unknown Level = iota
	// Fine means that every subscription that should run is running.
	Fine
	// Changing means that work is moving, is late, or has only just gone down. Nobody needs to act yet.
	Changing
	// Degraded means that the group has an open alarm, but some of its subscriptions are running.
	Degraded
	// Down means that the group has an open alarm, and none of its subscriptions is getting work done.
	Down
)

// Levels returns the levels that a group can have, the best first.
func Levels() []Level { return []Level{Fine, Changing, Degraded, Down} }

func (l Level) String() string {
	return [...]string{Unknown: "unknown", Fine: "fine", Changing: "changing", Degraded: "degraded", Down: "down"}[l]
}

// NeedsPerson reports whether the level is Degraded or Down.
func (l Level) NeedsPerson() bool { return l >= Degraded }

// Group is the health of a group.
type Group struct {
	Level Level
	// Reason explains the level in a phrase. It never begins with text from a user, so it can be capitalised, but it
	// may contain such text.
	Reason string
	// Since is when the group's oldest open alarm began, or zero.
	Since time.Time
	// Working counts the subscriptions whose work is getting done (see state.Tally.Working), and Total counts all of
	// them.
	Working, Total int
	Tally          state.Tally
	Problems       []Problem
	Late           LateSteps
	// StandIn is a phrase about a replacement that has work, or "".
	StandIn string
}

// Running counts the subscriptions that work, without those that are handing over or idle.
func (g *Group) Running() int {
	return g.Working - g.Tally[state.RowHandingOver] - g.Tally[state.RowIdle]
}

// OfGroup returns a group's health.
func OfGroup(s *state.State, now time.Time, group string) Group {
	g := Group{Problems: problemsOf(s, now, group), Late: lateStepsOf(s, now, group), Tally: s.Tally(group)}
	g.Working = g.Tally.Working()
	g.Total = g.Tally.Total()
	if p := s.Peers.AnyReplacement(group); p != nil {
		g.StandIn = shortName(p.ID) + " stands in for " + shortName(cmp.Or(p.Replacement.For, "a lost worker"))
		if others := p.Replacement.AlsoFor; len(others) == 1 {
			g.StandIn += " and " + shortName(others[0])
		} else if len(others) > 1 {
			g.StandIn += ", " + shortName(others[0]) + " and others"
		}
	}
	if len(g.Problems) > 0 {
		g.applyProblems(s.Outages.Of(group, state.AnyWork).Raised() ||
			s.Staffings.Of(group).Missing > 0 && s.Staff(group) == 0)
		return g
	}
	g.Level = Changing
	changes := describeChanges(s, now, group)
	if g.Late.Count > 0 {
		changes = append(changes, g.Late.CountPrefix()+spelling.CountIs(g.Late.Count, "step")+" late")
	}
	g.Reason = strings.Join(changes, "; ")
	if g.Reason == "" {
		g.Level = Fine
		g.Reason = describeFine(&g, g.Tally[state.RowPaused])
	}
	if g.StandIn != "" {
		g.Reason += "; " + g.StandIn
	}
	return g
}

func (g *Group) applyProblems(lostItsWorkers bool) {
	g.Level = Degraded
	if g.Working == 0 && (g.Total > 0 || lostItsWorkers) {
		g.Level = Down
	}
	g.Since = g.Problems[0].Since
	reasons := []string{g.Problems[0].String()}
	for _, t := range g.Problems[1:] {
		g.Since = model.Earlier(g.Since, t.Since)
		reasons = append(reasons, t.What)
	}
	g.Reason = strings.Join(reasons, "; ")
}

// describeChanges returns phrases for what is changing in a group that has no open alarm.
func describeChanges(s *state.State, now time.Time, group string) (changes []string) {
	if n := s.CountUnreachableOverBus(group); n > 0 {
		changes = append(changes, spelling.CountIs(n, "worker")+" not heard, because the bus is unavailable")
	}
	if r := s.Rollouts.Current(group); s.Placements.AnyVersionFailures(r, failures.Pausing) {
		changes = append(changes, "runs fail on "+versionOf(r)+", so its rollout is paused")
	} else if r != nil {
		changes = append(changes, versionOf(r)+" is rolling out")
	}
	if r := s.WatchedRollouts.Current(group); r != nil {
		if j := deploys.JudgeRollout(s, r, now); j.Active {
			changes = append(changes, j.String())
		}
	}
	if !s.Staffings.Of(group).ShortSince.IsZero() {
		changes = append(changes, notify.DescribeShortage(s, group))
	}
	leaving := s.Peers.CountWithStatus(group, model.StatusDraining) + s.Peers.Overdue(group)
	if leaving > 0 {
		changes = append(changes, spelling.CountIs(leaving, "worker")+" draining")
	}
	missing := s.Placements.Select(group, state.Missing)
	for _, x := range missing.From("") {
		if first := OfPlacement(s, now, x); first.State != Stopping || first.StopsLate {
			word := model.WordWithoutWorker
			if first.Obstacle == "failing" && missing.Len == 1 {
				word = first.State.DisplayName()
			}
			return append(changes, spelling.CountIs(missing.Len, "subscription")+" "+word+": "+first.Cause)
		}
		return append(changes, spelling.CountIs(missing.Len, "subscription")+" "+model.WordHandingOver)
	}
	// If the store has lost a member, its orphan is missing from the subscription counts, so count the orphans too.
	n := cmp.Or(s.UndeclaredTally(group).Missing(), stoppedOrphans(s, group).Len)
	if jobs := s.Jobs.WithTrouble(group, true).Len; jobs > 0 {
		changes = append(changes, spelling.CountIs(jobs, "job")+" in trouble")
		n -= jobs
	}
	if n > 0 {
		changes = append(changes, spelling.CountIs(n, "subscription")+" "+model.WordWithoutWorker)
	}
	if n := s.Placements.InTransition(group); n > 0 {
		changes = append(changes, spelling.CountIs(n, "subscription")+" "+model.WordHandingOver)
	}
	return changes
}

func describeFine(g *Group, paused int) string {
	idle := g.Tally[state.RowIdle]
	switch {
	case paused > 0:
		return spelling.CountIs(paused, "subscription") + " paused"
	case g.Total == 0:
		return "it has no subscriptions"
	}
	running := spelling.CountIs(g.Working-idle, "subscription") + " " + model.WordRunning
	switch idle {
	case 0:
		return running
	case g.Working:
		return spelling.CountIs(idle, "subscription") + " idle until the next run"
	}
	return running + ", and " + spelling.WithCommas(idle) + " idle"
}
