package health

import (
	"strings"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/model/spelling"
	"github.com/coordsvc/coordsvc/internal/state"
)

// shellCommand writes a command line that a person can paste.
func shellCommand(name string, args ...string) string {
	words := []string{"coordsvc", name}
	for _, arg := range args {
		words = append(words, spelling.ShellWord(arg))
	}
	return "`" + strings.Join(words, " ") + "`"
}

// usualAdvice returns the next step for a kind of alarm, unless its cause suggests a better one.
func usualAdvice(alarm model.EventType, group string) string {
	switch alarm { //nolint:exhaustive // the causes of the others say what to do
	case model.EventSubscriptionUnserved:
		return shellCommand("workload show", group) + " gives the reason for each subscription."
	case model.EventRolloutFailing:
		return "Roll that version back."
	case model.EventSubscriptionStalled:
		return "Read the log of the worker that " + shellCommand("workload show", group) + " names."
	case model.EventSubscriptionConflict:
		return "Stop one of the workers. If they are meant to share the work, as consumers of one queue do, run " +
			shellCommand("workload set", group, "shared_subscriptions=true") + "."
	case model.EventBusUnavailable:
		return "Check the broker, and the network to it."
	case model.EventSubscriptionStuck:
		return "Read that worker's log, and restart it if it hangs. If its work may take this long, raise the limit, " +
			"as in " + shellCommand("workload set", group, "stuck_after=1h") + "."
	case model.EventSubscriptionOverdue:
		return "Kill that process, or let it finish. If its drains usually take this long, raise its drain_timeout_seconds."
	}
	return ""
}

// describeConflict sets the cause to the names of the workers in the group's first announced conflict.
func (t *Problem) describeConflict(s *state.State, group string) {
	for _, c := range s.Conflicts.Announced(group).First(1) {
		rivals := s.Peers.Serving(group, c.Subscription)
		switch first := rivals.First(2); {
		case rivals.Len == 2:
			t.Cause = shortName(first[0].ID) + " and " + shortName(first[1].ID) +
				" both report " + shortName(c.Subscription)
		case rivals.Len > 2:
			t.Cause = shortName(first[0].ID) + " and " + spelling.WithCommas(rivals.Len-1) + " more workers report " +
				shortName(c.Subscription)
		}
	}
}

// describeStuckOrOverdue sets the cause to the most recently stuck or overdue worker, and says how long it has had that
// problem.
func (t *Problem) describeStuckOrOverdue(s *state.State, now time.Time, group string) {
	for _, a := range s.PeerAlarms.NewestRaised(group, t.Event, 1) {
		age := spelling.Age(now.Sub(a.Since))
		t.Cause = shortName(a.InstanceID) + " has work in flight, and has made no progress for " + age
		if t.Event == model.EventSubscriptionOverdue {
			t.Cause = shortName(a.InstanceID) + " still reports work, " + age + " after its drain's deadline"
		}
	}
}
