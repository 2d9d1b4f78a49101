package web

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules/health"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

func levelStatus(l health.Level) views.Status {
	keys := map[health.Level]string{
		health.Fine: toneGood, health.Changing: "moving", health.Degraded: toneWarning, health.Down: toneAlarm,
	}
	return status(keys[l], capitalise(l.String()))
}

// stateStatus returns the badge for a subscription's state. It is red if no worker runs the subscription, or if an
// operator must act.
func stateStatus(s *health.Status) views.Status {
	key := toneChanging
	switch {
	case s.State == health.Waiting && s.Since.IsZero(): // nobody expects it to run
		return status(toneNeutral, "Not reported")
	case s.NeedsPerson, s.State == health.Waiting:
		key = toneAlarm
	case s.State == health.Served, s.State == health.Idle:
		key = toneGood
	case s.State == health.Paused:
		key = toneNeutral
	case s.State == health.Failing, s.State == health.Resting, s.StopsLate:
		key = toneAttention
	}
	return status(key, capitalise(s.DisplayName()))
}

// state renders a subscription's badge, and for how long it has not been running.
func (m renderTime) state(s *health.Status) node {
	return all(views.Badge(stateStatus(s)), when(s.State != health.Served, subline(textf("for {}", m.age(s.Since)))))
}

// cause renders why a subscription does not run, with the worker and the times on a second line.
func (p *screen) cause(x *query.Placement) node {
	return all(sentence(x.Status.Cause), subline(p.causeDetails(x)))
}

// causeDetails renders the worker and the times that explain why a subscription does not run.
func (p *screen) causeDetails(x *query.Placement) node {
	owner := p.peerLink(x.Group, x.Owner.ID)
	nextTry := textf("next try at {}", p.clock(x.NotBefore))
	switch s := &x.Status; {
	case s.StopsLate:
		return textf("{} was told {}", owner, p.ago(x.Since))
	case s.State == health.Paused:
		return textf("until {}", p.clock(x.Pause.Until))
	case s.State == health.Stalled && x.Lag != nil && x.Lag.BehindSeconds > 0:
		return textf("{} behind on {}", behindText(x.Lag.BehindSeconds), p.peerLink(x.Group, x.Lag.InstanceID))
	case s.State == health.Stalled, s.State == health.Conflict:
		return textf("on {}", p.peerLinks(x.Group, x.ServedBy, len(x.ServedBy)))
	case s.State == health.Served:
		return nil
	case s.Obstacle == "awaiting_return":
		return join(" · ", nodes(textf("it ran on {}", p.peerLink(x.Group, x.Last)), nextTry))
	case s.State == health.Failing, s.State == health.Resting, s.Obstacle == "failed":
		trial := when(x.Phase == model.PhaseServing, textf("now on trial on {}", owner))
		return join(" · ", nodes(p.lastBadRun(x), nextTry, trial))
	}
	return join(" · ", nodes(textf("on {}", owner), nextTry))
}

func (p *screen) lastBadRun(x *query.Placement) node {
	for _, run := range p.Reader.Runs(model.SubscriptionKey{Group: x.Group, Subscription: x.Subscription}) {
		if run.End.Bad() {
			return join(" · ", nodes(textf("last on {}", p.peerLink(x.Group, run.ID)), logsLink(&run)))
		}
	}
	return textf("last on {}", p.peerLink(x.Group, x.FailedOn))
}

func logsLink(run *query.Run) node {
	return when(isHTTPURL(run.LogsURL), views.Away(run.LogsURL, textf("logs")))
}
