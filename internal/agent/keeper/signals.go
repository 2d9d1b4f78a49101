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
//	one that reads another's output from a pipe    the stop signal only after that writer has ended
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

// recipients returns the first process, and those that share its signals. isGroup is true if that is its whole process
// group.
func (k *keeper) recipients(s syscall.Signal) (all []process, ids []int, isGroup bool) {
	if s != syscall.SIGINT && !k.spec.ThroughShells {
		return nil, k.first(), false
	}
	all = k.processes()
	var group []int
	for _, p := range all {
		if p.group == k.pid {
			group = append(group, p.pid)
		}
	}
	ids = k.withChildren(all, k.pid)
	if s == syscall.SIGINT || len(ids) >= len(group) {
		return all, group, true
	}
	return all, ids, false
}

// first returns the id of the first process, unless that has ended.
func (k *keeper) first() []int {
	if k.exit != nil {
		return nil
	}
	return []int{k.pid}
}

// send prefers the process group to the list of its ids, which would miss a child that a shell is just starting.
func (k *keeper) send(s syscall.Signal, ids []int, isGroup bool) {
	if isGroup {
		ids = []int{-k.pid}
	}
	kill(ids, s)
}

func (k *keeper) signal(s syscall.Signal) {
	_, ids, isGroup := k.recipients(s)
	k.send(s, ids, isGroup)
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
	k.readers = map[int]time.Time{}
	all, ids, isGroup := k.recipients(s)
	k.stop(all, ids, isGroup)
	k.continueStop()
}

// stop sends the stop signal to some processes, except those that must outlast a writer. In `worker | tee log`, the
// worker would otherwise die of SIGPIPE during its last task.
func (k *keeper) stop(all []process, ids []int, isGroup bool) {
	var now []int
	for _, pid := range ids {
		k.reached[pid] = true
		if k.sent != syscall.SIGINT && pid != k.pid && hasWriter(all, pid) {
			k.readers[pid] = time.Time{}
		} else {
			now = append(now, pid)
		}
	}
	k.send(k.sent, now, isGroup && len(now) == len(ids))
}

// continueStop sends the stop signal to each process whose parent or writer has ended, unless that process has got it.
func (k *keeper) continueStop() {
	if k.sent == 0 || k.exit == nil && len(k.readers) == 0 {
		return
	}
	k.searchedAt = time.Now()
	all := k.processes()
	k.stopReaders(all)
	if k.exit == nil {
		return
	}
	k.onlyDaemonsLeft = len(all) == 0
	// Without /proc, only the process group can be found. Unless the first process was signalled alone, it has been.
	if len(all) == 0 && !k.spec.ThroughShells && k.sent != syscall.SIGINT && !k.reached[-k.pid] {
		k.stop(nil, []int{-k.pid}, true)
	}
	for _, p := range all {
		if p.parent == os.Getpid() && !k.reached[p.pid] {
			k.stop(all, k.withChildren(all, p.pid), false)
		}
	}
}

// stopReaders lets a reader linger after its writer has ended, so that it can finish the pipe's last lines.
func (k *keeper) stopReaders(all []process) {
	for pid, aloneSince := range k.readers {
		switch {
		case !slices.ContainsFunc(all, func(p process) bool { return p.pid == pid }):
			delete(k.readers, pid)
		case hasWriter(all, pid):
		case aloneSince.IsZero():
			k.readers[pid] = time.Now()
		case time.Since(aloneSince) >= linger:
			delete(k.readers, pid)
			kill([]int{pid}, k.sent)
		}
	}
}

// hasWriter reports whether a process is a later stage of a pipeline. Processes in a ring of pipes are not, because
// each would wait for the other.
func hasWriter(all []process, pid int) bool {
	for stage := range all {
		pipe := pipeAt(pid, syscall.Stdin)
		writer := slices.IndexFunc(all, func(p process) bool {
			return pipe != "" && p.pid != pid &&
				(pipeAt(p.pid, syscall.Stdout) == pipe || pipeAt(p.pid, syscall.Stderr) == pipe)
		})
		if writer < 0 {
			return stage > 0
		}
		pid = all[writer].pid
	}
	return false
}
