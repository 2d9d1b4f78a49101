package keeper

import (
	"os"
	"syscall"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// adoptOrphans makes this process the parent of every descendant whose own parent ends.
func adoptOrphans() { _ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) } // Linux has had it since 3.4

// signalAtParentsDeath covers the case that the agent and the keeper are killed together.
func signalAtParentsDeath(a *syscall.SysProcAttr, s syscall.Signal) { a.Pdeathsig = s }

// outlivesChildren is false, because a subreaper without children has no descendants.
func outlivesChildren(int) bool { return false }

// findStrays returns this process's descendants that are not in the given process group.
func findStrays(group int) (strays []stray) {
	self, err := procfs.Self()
	if err != nil || self.PID != os.Getpid() { // the numbers in /proc belong to another namespace
		return nil
	}
	all, _ := procfs.AllProcs()
	children := map[int][]procfs.ProcStat{}
	for _, p := range all {
		if stat, err := p.Stat(); err == nil { // else it has ended
			children[stat.PPID] = append(children[stat.PPID], stat)
		}
	}
	for queue := children[self.PID]; len(queue) > 0; queue = queue[1:] {
		p := queue[0]
		queue = append(queue, children[p.PID]...)
		delete(children, p.PID) // a reused number must not make a cycle
		if p.PGRP != group {
			strays = append(strays, stray{p.PID, p.PPID})
		}
	}
	return strays
}
