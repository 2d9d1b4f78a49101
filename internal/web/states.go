package web

import (
	"cmp"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/web/views"
)

// stateKey is red only if the subscription stands still: its alarm is raised, or it keeps failing.
func stateKey(x *query.Placement) string {
	switch {
	case x.Unserved, x.State == query.StateFailing, x.State == query.StateResting:
		return red
	case x.State == query.StateServed:
		return green
	case x.State == query.StatePaused:
		return grey
	case x.State == query.StateStarting, x.State == query.StateStopping && !x.StopsSlowly, x.Obstacle == "gathering":
		return blue
	}
	return amber
}

func stateStatus(x *query.Placement) views.Status {
	return status(stateKey(x), capital(string(x.State)))
}

// stateAge is for how long a subscription has not been served.
func (m moment) stateAge(x *query.Placement) node {
	switch {
	case x.Pause != nil:
		return m.age(x.Pause.Since)
	case x.State == query.StateStalled && x.Lag != nil:
		return m.age(x.Lag.AdvancedAt)
	}
	return m.age(x.DownSince)
}

// cause says why a subscription is not served.
func (p *screen) cause(x *query.Placement) node {
	owner := p.peerLink(x.Group, x.Owner.ID)
	switch {
	case x.StopsSlowly:
		return say("{} was told to stop it {}, and has not.", owner, p.ago(x.Since))
	case x.Pause != nil:
		return all(name(x.Pause.Reason), below(say("until {}", p.clock(x.Pause.Until))))
	case x.State == query.StateStalled:
		return p.stall(x)
	}
	var trial node
	if x.State == query.StateFailing && x.Phase == model.PhaseServing {
		trial = below(say("It runs on {} now, and counts as served once this run has lasted.", owner))
	}
	failure := cmp.Or(x.Failure, "no reason given")
	failedOn := p.peerLink(x.Group, x.FailedOn)
	return all(map[string]node{
		"no_worker": say("No healthy worker serves or offers it."),
		"no_room":   say("Every worker that offers it is full, stuck or cordoned, or refuses it."),
		"gathering": say("The first workers have joined. Placement waits a few seconds for more."),
		"starting":  say("It has been starting on {} for {}.", owner, p.age(x.Since)),
		"stopping":  say("{} is stopping it.", owner),
		"failed":    say("It failed on {}: {}", failedOn, failure),
		"failing": pick(x.FailedOn == "", say("Its owners keep crashing."),
			say("It keeps failing, last on {}: {}", failedOn, failure)),
		"resting":         say("Its owners crashed repeatedly."),
		"awaiting_return": say("It waits for {} to come back.", x.Last),
		"claimed":         say("A worker has claimed it, and has not started."),
	}[x.Obstacle], when(x.Obstacle != "", below(say("next try at {}", p.clock(x.NotBefore)))), trial)
}

func (p *screen) stall(x *query.Placement) node {
	if x.Lag == nil || x.Lag.BehindSeconds <= 0 {
		return say("Its handler has stopped reporting.")
	}
	return say("It is {} behind on {}, and has not moved for {}.", nodeOf(behindText(x.Lag.BehindSeconds)),
		p.peerLink(x.Group, x.Lag.InstanceID), p.age(x.Lag.AdvancedAt))
}
