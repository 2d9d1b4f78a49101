package cli

import (
	"os"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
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

// lastSignal is Linux's highest number. Other systems ignore those that they lack.
const lastSignal = 64

func isForwarded(s syscall.Signal) bool {
	switch {
	case signal.Ignored(s): // under nohup, the program must ignore SIGHUP too
		return false
	case s == syscall.SIGCHLD, s == syscall.SIGPIPE, s == syscall.SIGURG, s == syscall.SIGXFSZ:
		return false // the agent causes these itself
	case isForJobControl(s): // Sidekiq and gunicorn have uses for these, but Ctrl-Z must still suspend the agent
		return !slices.ContainsFunc([]int{syscall.Stdin, syscall.Stdout, syscall.Stderr}, term.IsTerminal)
	}
	return true
}

func isForJobControl(s syscall.Signal) bool {
	return s == syscall.SIGTSTP || s == syscall.SIGTTIN || s == syscall.SIGTTOU
}

// catchSignals delivers the signals that the agent forwards. The program's stop signal arrives as SIGTERM, because an
// image's STOPSIGNAL goes to the agent.
func catchSignals(stopSignal syscall.Signal) (_ <-chan os.Signal, stop func()) {
	caught, signals := make(chan os.Signal, 64), make(chan os.Signal, 64)
	signal.Notify(caught, syscall.SIGTERM, syscall.SIGINT)
	for s := syscall.Signal(1); s <= lastSignal; s++ {
		if isForwarded(s) || s == stopSignal && isForJobControl(s) {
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
