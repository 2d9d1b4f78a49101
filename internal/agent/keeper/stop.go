package keeper

import (
	"syscall"
	"time"
)

// onAgentDeath returns the signal request to apply when the agent has died.
func (k *keeper) onAgentDeath() signalRequest {
	k.killWithin(k.spec.AfterAgent)
	if k.stopRequested {
		return signalRequest{} // many programs take a second signal for "stop now"
	}
	return signalRequest{Signal: k.spec.StopSignal, Stop: true}
}

func (k *keeper) handleSignalRequest(o signalRequest) {
	switch {
	case o.Signal == syscall.SIGKILL:
		k.killWithin(0)
	case o.Stop && !k.stopRequested && k.sent != 0: // the keeper has just sent that signal itself
	case o.Stop:
		k.askToStop(o.Signal)
	case o.FirstOnly:
		kill(k.first(), o.Signal)
	case o.Signal != 0:
		k.signal(o.Signal)
	}
	if o.Stop {
		k.stopRequested = true
		k.stopAt = time.Time{}
	}
}

func (k *keeper) killWithin(d time.Duration) {
	if at := time.Now().Add(d); d >= 0 && (k.killAt.IsZero() || at.Before(k.killAt)) {
		k.killAt = at
	}
}

func isDue(at, now time.Time) bool { return !at.IsZero() && !now.Before(at) }

func (k *keeper) sendDueSignals(now time.Time) {
	if isDue(k.stopAt, now) {
		k.stopAt = time.Time{}
		k.report(report{Leftovers: true})
		k.askToStop(k.spec.StopSignal)
		k.killWithin(k.leftoverGracePeriod())
	}
	if isDue(k.killAt, time.Now()) { // repeatedly, because a process may have forked meanwhile
		_ = syscall.Kill(-k.pid, syscall.SIGKILL) // the group may be empty
		for _, p := range k.processes() {
			_ = syscall.Kill(p.pid, syscall.SIGKILL) // it may have ended
		}
	}
}

// leftoverGracePeriod returns how long the remaining processes may take to stop after the main process has exited by
// itself.
func (k *keeper) leftoverGracePeriod() time.Duration {
	if *k.exit == (Exit{}) || k.exit.Signal == syscall.SIGTERM || k.exit.Signal == syscall.SIGINT {
		return k.spec.DrainTimeout
	}
	return min(stopTimeoutAfterCrash, k.spec.DrainTimeout)
}
