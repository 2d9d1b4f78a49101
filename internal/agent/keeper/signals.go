package keeper

import (
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// A process is left to its parent for as long as that lives. Celery and gunicorn let their children finish, and parents
// such as dumb-init forward a signal, which many programs take for "stop now" if it comes twice.
//
//	process                                        gets
//	---------------------------------------------  -----------------------------------------------------------
//	the first one                                  every signal
//	a shell's child in the shell's process group   the shell's signals, with Spec.ThroughShells
//	any in the first one's process group           SIGINT, as from Ctrl-C
//	one whose parent has ended                     the stop signal, once the first process has ended
//	a job's daemon, which has its own session      nothing

// process is a descendant of this process. top is this process's direct child that it descends from, which may be the
// process itself.
type process struct {
	pid, parent, group, session, top int
	ended                            bool
}

// processes returns the program's processes, parents before their children.
func (k *keeper) processes() []process {
	own, _ := unix.Getsid(0)
	return slices.DeleteFunc(descendants(), func(p process) bool { return k.spec.Job && p.session != own })
}

// signal sends a signal to the first process, and to those that share its signals. It returns their ids.
func (k *keeper) signal(s syscall.Signal) (reached []int) {
	if s != syscall.SIGINT && !k.spec.ThroughShells {
		return k.signalFirst(s)
	}
	var group []int
	all := k.processes()
	for _, p := range all {
		if p.group == k.pid {
			group = append(group, p.pid)
		}
	}
	reached = k.withChildren(all, k.pid)
	if s != syscall.SIGINT && len(reached) < len(group) {
		kill(reached, s)
		return reached
	}
	_ = syscall.Kill(-k.pid, s) // unlike a list of ids, this cannot miss a child that a shell is just starting
	return append(group, k.pid)
}

func (k *keeper) signalFirst(s syscall.Signal) (reached []int) {
	if k.exit == nil {
		reached = []int{k.pid}
	}
	kill(reached, s)
	return reached
}

// withChildren returns a process's id, and those of the descendants that share its signals.
func (k *keeper) withChildren(all []process, pid int) (ids []int) {
	groupOfShell := map[int]int{}
	for _, p := range all {
		if p.pid != pid && groupOfShell[p.parent] != p.group {
			continue
		}
		ids = append(ids, p.pid)
		if k.spec.ThroughShells && IsShell(p.pid) {
			groupOfShell[p.pid] = p.group
		}
	}
	return ids
}

func kill(ids []int, s syscall.Signal) {
	for _, pid := range ids {
		_ = syscall.Kill(pid, s) // it may have ended
	}
}

func (k *keeper) askToStop(s syscall.Signal) {
	k.sent = s
	k.reached = map[int]bool{}
	for _, pid := range k.signal(s) {
		k.reached[pid] = true
	}
	k.signalAdopted()
}

// signalAdopted sends the stop signal to each process whose parent has ended, unless that process has got it.
func (k *keeper) signalAdopted() {
	if k.sent == 0 || k.exit == nil {
		return
	}
	k.searchedAt = time.Now()
	all := k.processes()
	// Without /proc, only the process group can be found. Unless the first process was signalled alone, it has been.
	if len(all) == 0 && !k.spec.ThroughShells && k.sent != syscall.SIGINT && !k.reached[-k.pid] {
		k.reached[-k.pid] = true
		_ = syscall.Kill(-k.pid, k.sent) // the group may be empty
	}
	for _, p := range all {
		if p.parent != os.Getpid() || k.reached[p.pid] {
			continue
		}
		ids := k.withChildren(all, p.pid)
		kill(ids, k.sent)
		for _, pid := range ids {
			k.reached[pid] = true
		}
	}
}
