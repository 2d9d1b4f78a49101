package cli

import (
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"

	"github.com/spf13/pflag"
	"golang.org/x/sys/unix"

	"github.com/coordsvc/coordsvc/internal/cli/parse"
)

func (f *agentFlags) registerStepsAndList(flags *pflag.FlagSet) {
	o := &f.options
	parse.DurationVar(flags, &o.Every, "every", 0, "with --each, run the program as a step with this period")
	parse.DurationVar(flags, &o.StepTimeout, "step-timeout", 0,
		"with --every, fail a step that takes longer than this")
	parse.DurationVar(flags, &o.Worker.Grace, "grace", 0,
		"with --each, how long a planned stop waits before it signals the program; with --every, 10s unless you set it")
	flags.IntVar(&o.Worker.AtOnce, "at-once", 0, "with --each, the most steps running, or programs starting, at one time")
	parse.ListVar(flags, &f.all, "all", "like --each, but run one program for all of this agent's names")
	flags.StringVar(&o.List.Path, "list", "", "with --all, the file in which the agent keeps its names")
	flags.StringVar(&o.List.Format, "list-format", "",
		"entries (JSON with names, tokens and configs; the default), configs (JSON) or names (lines)")
	flags.StringVar(&f.reload, "reload", "", "with --all, the signal that makes the program read --list again, such as HUP")
}

func (f *agentFlags) fillList() (err error) {
	o := &f.options
	switch {
	case len(f.all) == 0 && o.List.Path+o.List.Format+f.reload != "":
		return usageError("--list, --list-format and --reload need --all")
	case len(f.all) == 0:
		return nil
	case len(o.Each) > 0 || o.Elect != "":
		return usageError("--all is set together with --each or --elect; give one of them")
	case o.List.Path == "":
		return usageError("--all needs --list, the file from which the program reads its names")
	}
	o.Each = f.all
	o.List.Reload, err = parseSignal("--reload", f.reload)
	return err
}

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
