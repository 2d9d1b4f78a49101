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
	if !t.owned || err != nil || syscall.Kill(-foreground, 0) == nil {
		return
	}
	signal.Ignore(syscall.SIGTTOU)                          // it would stop a process in the background that does this
	_ = unix.IoctlSetPointerInt(0, unix.TIOCSPGRP, t.agent) // the agent may have died
}
