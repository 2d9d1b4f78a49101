package keeper

import (
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

// terminal is the controlling terminal on standard input. If the agent runs in its foreground, the program becomes the
// foreground process group instead.
type terminal struct {
	owned bool
	// agent is the agent's process group.
	agent int
}

func findTerminal(wanted bool) terminal {
	agent, err := unix.Getpgid(os.Getppid())
	if err != nil || !wanted {
		return terminal{}
	}
	foreground, err := unix.IoctlGetInt(0, unix.TIOCGPGRP)
	return terminal{owned: err == nil && foreground == agent, agent: agent}
}

// giveBack returns the terminal to the agent, so that Ctrl-C reaches it again. A shell that has taken it keeps it.
func (t terminal) giveBack() {
	foreground, err := unix.IoctlGetInt(0, unix.TIOCGPGRP)
	if t.owned && err == nil && syscall.Kill(-foreground, 0) != nil {
		t.move(foreground, t.agent)
	}
}

// move makes a process group the foreground, if another one still is.
func (t terminal) move(from, to int) (moved bool) {
	if foreground, err := unix.IoctlGetInt(0, unix.TIOCGPGRP); !t.owned || err != nil || foreground != from {
		return false
	}
	signal.Ignore(syscall.SIGTTOU) // it would stop a process in the background that does this
	return unix.IoctlSetPointerInt(0, unix.TIOCSPGRP, to) == nil
}

// suspend passes Ctrl-Z on from the program to the agent, because the shell waits only for that.
func (t terminal) suspend(program int) {
	if session, _ := unix.Getsid(0); session == t.agent { // as in a container, no shell could resume them
		_ = syscall.Kill(-program, syscall.SIGCONT)
	} else if t.move(program, t.agent) {
		_ = syscall.Kill(-t.agent, syscall.SIGTSTP)
	}
}

// resume follows the shell's fg or bg, of which the agent's SIGCONT tells.
func (t terminal) resume(program int) {
	if t.owned {
		t.move(t.agent, program)
		_ = syscall.Kill(-program, syscall.SIGCONT)
	}
}
