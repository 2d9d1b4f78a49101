package cli

import (
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// parseSignal parses a signal's number or name, in any case and with or without SIG. It returns 0 for none.
func parseSignal(flag, typed string) (syscall.Signal, error) {
	name := strings.ToUpper(strings.TrimSpace(typed))
	if name == "" {
		return 0, nil
	}
	s := unix.SignalNum("SIG" + strings.TrimPrefix(name, "SIG"))
	if number, err := strconv.Atoi(name); err == nil {
		s = syscall.Signal(number)
	}
	if unix.SignalName(s) == "" {
		return 0, usageError("%s: %q is not a signal; give a name such as QUIT, INT or USR1", flag, typed)
	}
	if s == syscall.SIGSTOP {
		return 0, usageError("%s: STOP only pauses a program; give a name such as QUIT, INT or USR1", flag)
	}
	return s, nil
}

// catchSignals delivers the signals that the agent forwards. The program's stop signal arrives as SIGTERM, because an
// image's STOPSIGNAL goes to the agent.
func catchSignals(stopSignal syscall.Signal) (_ <-chan os.Signal, stop func()) {
	caught, signals := make(chan os.Signal, 64), make(chan os.Signal, 64)
	signal.Notify(caught, syscall.SIGTERM, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2,
		syscall.SIGALRM, syscall.SIGCONT, syscall.SIGWINCH)
	for _, s := range []syscall.Signal{syscall.SIGHUP, stopSignal} {
		// Under nohup, the program must ignore SIGHUP too. The agent's own work causes SIGCHLD, SIGPIPE and SIGURG.
		if s != 0 && !signal.Ignored(s) && s != syscall.SIGCHLD && s != syscall.SIGPIPE && s != syscall.SIGURG {
			signal.Notify(caught, s)
		}
	}
	go func() {
		for s := range caught {
			if s == stopSignal {
				s = syscall.SIGTERM
			}
			select {
			case signals <- s:
			default: // as os/signal does
			}
		}
	}()
	return signals, func() {
		signal.Stop(caught)
		close(caught)
	}
}
