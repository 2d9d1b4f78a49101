package keeper

import (
	"os"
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
	case o.FirstOnly && k.exit == nil:
		_ = syscall.Kill(k.pid, o.Signal) // it may have ended
	case o.Signal != 0 && !o.FirstOnly:
		_ = syscall.Kill(-k.pid, o.Signal) // the group may be empty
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
		for _, p := range descendants() {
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

// askToStop signals the program's process group, and the groups of orphaned descendants. A process in another group is
// left to its parent while that lives. Parents such as dumb-init forward the signal, and many programs take a second
// one for "stop now".
func (k *keeper) askToStop(s syscall.Signal) {
	k.sent = s
	k.reached = map[int]bool{k.pid: true}
	_ = syscall.Kill(-k.pid, s) // the group may be empty
	k.signalAdopted()
}

func (k *keeper) signalAdopted() {
	if k.sent == 0 {
		return
	}
	k.searchedAt = time.Now()
	agent, _ := syscall.Getpgid(os.Getppid())
	for _, p := range descendants() {
		if p.parent == os.Getpid() && !k.reached[p.group] && p.group != agent {
			k.reached[p.group] = true
			_ = syscall.Kill(-p.group, k.sent) // it may have ended
		}
	}
}

// process is a descendant of this process. top is this process's direct child that it descends from, which may be the
// process itself.
type process struct{ pid, parent, group, top int }
