package query

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// WorkState is the one word that says what a subscription does now.
type WorkState string

// The states of a subscription.
const (
	StateResting  WorkState = "resting"
	StateFailing  WorkState = "failing"
	StateWaiting  WorkState = "waiting"
	StateStopping WorkState = "stopping"
	StateStalled  WorkState = "stalled"
	StateStarting WorkState = "starting"
	StatePaused   WorkState = "paused"
	StateServed   WorkState = "served"
)

// WorkStates returns all states, the most urgent first.
func WorkStates() []WorkState {
	return []WorkState{
		StateResting, StateFailing, StateWaiting, StateStopping, StateStalled, StateStarting, StatePaused, StateServed,
	}
}

// slowStop is how long a stop may take before an operator should see it.
const slowStop = 5 * time.Second

func stopsSlowly(x *state.Placement, now time.Time) bool {
	return x.Phase == model.PhaseStopping && now.Sub(x.Since) >= slowStop
}

func stateOf(x *state.Placement, stalled bool, now time.Time) WorkState {
	down := !x.DownSince.IsZero()
	switch {
	case stopsSlowly(x, now):
		return StateStopping
	case down && x.Resting:
		return StateResting
	case down && x.Failing(): // also during the brief stop after each failure
		return StateFailing
	case x.Phase == model.PhaseStopping:
		return StateStopping
	case x.Pause != nil:
		return StatePaused
	case x.Phase == model.PhaseStarting:
		return StateStarting
	case down:
		return StateWaiting
	case stalled:
		return StateStalled
	}
	return StateServed
}
