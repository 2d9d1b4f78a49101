package keeper

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// adoptOrphans makes this process the parent of every descendant whose own parent ends.
func adoptOrphans() { _ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) } // Linux has had it since 3.4

// deadMansSwitch makes the kernel signal a process group when this process dies, as when the agent and the keeper are
// killed together. It is a pipe with O_ASYNC: closing either end signals the owner of the other. The parent-death
// signal would reach only the first process, and is cleared when that changes its user.
type deadMansSwitch struct {
	ends  [2]int
	ready bool
}

func (f *deadMansSwitch) arm(group int, s syscall.Signal) {
	f.ready = f.ready || unix.Pipe2(f.ends[:], unix.O_CLOEXEC) == nil
	if !f.ready {
		return
	}
	for _, end := range f.ends {
		// If these fail, the agent still cleans up after a keeper that dies alone.
		_, _ = unix.FcntlInt(uintptr(end), unix.F_SETOWN, -group)
		_, _ = unix.FcntlInt(uintptr(end), unix.F_SETSIG, int(s))
		_, _ = unix.FcntlInt(uintptr(end), unix.F_SETFL, unix.O_ASYNC)
	}
}

// hasSurvivors always returns false on Linux, because a subreaper without children has no descendants.
func hasSurvivors(int) bool { return false }

// IsShell reports whether a process runs a shell. It reads the executable, because a script has its own name.
func IsShell(pid int) bool {
	path, _ := os.Readlink(fmt.Sprintf("/proc/%d/exe", pid)) // it fails for another user's process
	name := filepath.Base(strings.TrimSuffix(path, " (deleted)"))
	return slices.Contains([]string{"sh", "ash", "bash", "busybox", "dash", "ksh", "ksh93", "mksh", "zsh"}, name)
}

// pipeAt identifies the pipe that a process has open under a descriptor, or returns "".
func pipeAt(pid, descriptor int) string {
	target, _ := os.Readlink(fmt.Sprintf("/proc/%d/fd/%d", pid, descriptor)) // it fails for another user's process
	if !strings.HasPrefix(target, "pipe:") {
		return ""
	}
	return target
}
