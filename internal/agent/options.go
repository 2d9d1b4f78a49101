package agent

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/agent/preemption"
	"github.com/coordsvc/coordsvc/internal/model"
)

// Options configures the program that the agent runs, and how it is reported.
type Options struct {
	// Command is the program with its arguments. Environ is its environment, to which the agent adds Endpoint's URL.
	Command []string
	Environ []string
	Stdin   io.Reader
	Stdout  io.Writer
	Stderr  io.Writer
	// Signals delivers the signals that the agent receives.
	Signals <-chan os.Signal

	// Worker has the worker's identity, the service's address and the drain's timeout.
	Worker client.Options
	// Endpoint is a loopback address at which the child can report its state, or "" for none. Port 0 picks a free one.
	Endpoint string
	// StateFile and StateCommand are other ways for the child to report its state: a file that is read when it changes,
	// and a shell command that prints the same content.
	StateFile, StateCommand string
	// StateInterval is how often StateFile and StateCommand are polled.
	StateInterval time.Duration
	// SignalDelay is how long the signal that ends the child waits for the notification to be acknowledged.
	SignalDelay time.Duration
	// Overstay lets a child keep running after its drain's deadline, and reports it as overdue. Otherwise it is killed.
	Overstay bool
	// StopSignal, if set, asks the child to stop in place of SIGTERM and SIGINT.
	StopSignal syscall.Signal
	// Recycle starts a child again in place when it exits with 0.
	Recycle bool
	// StopOnLost stops the child as SIGTERM does when another process has taken over one of its subscriptions.
	StopOnLost bool
	// Replacement runs the command only for those of Worker.Subscriptions that a lost worker has left, and only until
	// an ordinary worker wants one of them.
	Replacement bool
	// Each has names and ranges. The command runs once for each of them that the service gives to this agent.
	Each []string
	// Every, if set, makes the command a step: it runs to its end, once in each such period.
	Every time.Duration
	// StepTimeout, if set, ends a step that takes longer, as a failure.
	StepTimeout time.Duration
	// List, if it has a Path, runs the command once for all of Each.
	List ListOptions
	// ReadyAfter, if set, makes each program of Each ready when it has run for that time. It implies Worker.Staged.
	ReadyAfter time.Duration
	// Prepare starts each program of Each before it has a token, which it gets from the endpoint. It implies
	// Worker.Staged.
	Prepare bool
	// ReportStderr adds the last lines of standard error to each failure of a program.
	ReportStderr bool
	// ProbeListen is the address of the readiness probe, or "" for none.
	ProbeListen string
	// Elect names an election. The command runs only while this agent leads it. For Once see client.Candidacy.
	Elect string
	Lease time.Duration
	Once  bool
	// Preemption says which clouds to ask for a notice that the machine will be shut down.
	Preemption preemption.Options
	Logger     *slog.Logger

	// terminate acts like a first SIGTERM. Run sets it.
	terminate func()
	// heartbeatTimeout is that of the group, or 0 if it is not known when the child starts.
	heartbeatTimeout time.Duration
}

// DefaultOptions returns the defaults of `coordsvc agent`.
func DefaultOptions() Options {
	return Options{
		Endpoint: "127.0.0.1:0", StateInterval: time.Second, SignalDelay: 250 * time.Millisecond,
		Worker: client.Options{DrainTimeout: client.DefaultDrainTimeout},
		Lease:  15 * time.Second, Logger: slog.New(slog.DiscardHandler),
	}
}

// Managed reports whether the service decides when the command runs.
func (o *Options) Managed() bool { return len(o.Each) > 0 || o.Elect != "" }

func (o *Options) validateManaged() error {
	switch {
	case len(o.Each) > 0 && o.Elect != "":
		return errors.New("--each and --elect are both set; give one of them")
	case o.Replacement && len(o.Worker.Subscriptions) == 0:
		return errors.New("--replacement needs --subscriptions, with the names in the event's uncovered")
	case o.Once && o.Elect == "":
		return errors.New("--once needs --elect")
	case o.Once && o.Recycle:
		return errors.New("--once and --recycle are both set; give one of them")
	case o.Worker.Capacity != 0 && len(o.Each) == 0:
		return errors.New("--capacity needs --each")
	case (o.Worker.Staged || o.ReadyAfter != 0 || o.Prepare) && len(o.Each) == 0:
		return errors.New("--staged, --prepare and --ready-after need --each")
	case o.Prepare && (o.ReadyAfter != 0 || o.Endpoint == ""):
		return errors.New("with --prepare, the program reports to --endpoint; leave out --ready-after and an empty --endpoint")
	case o.Prepare && strings.Contains(strings.Join(o.Command, " "), "{fencing_token}"):
		return errors.New("with --prepare, there is no {fencing_token} at the start; the program gets it from POST /own")
	case o.ReadyAfter < 0:
		return fmt.Errorf("--ready-after is %s; give a positive duration", o.ReadyAfter)
	case o.Worker.Staged && o.ReadyAfter == 0 && o.Endpoint == "":
		return errors.New("with --staged, the program reports to --endpoint, which is empty; leave that out")
	case o.Elect != "" && (o.Lease < time.Second || o.Lease > time.Hour):
		return fmt.Errorf("--lease is %s; give 1s to 1h", o.Lease)
	case o.Managed() && (len(o.Worker.Subscriptions) > 0 || o.StateFile+o.StateCommand != "" || o.StopOnLost):
		return errors.New("with --each or --elect the service decides what runs; leave out --subscriptions, --state-file, --state-command and --stop-on-lost")
	}
	return nil
}

func (o *Options) isJob() bool { return o.Worker.NextRunWithin != 0 }

func (o *Options) validateJob() error {
	switch within := o.Worker.NextRunWithin; {
	case !o.isJob():
	case within < time.Second || within > model.MaxJobPeriod:
		return errors.New("--next-run-within must be from 1s to 40d")
	case len(o.Each) > 0 || o.Replacement || o.Recycle || o.Elect != "" && !o.Once:
		return errors.New("--next-run-within is for a program that runs to its end; " +
			"leave out --each, --all, --replacement and --recycle, and give --elect only with --once")
	case o.Elect == "" && len(o.Worker.Subscriptions) == 0:
		return errors.New("--next-run-within needs --subscriptions, with the job's name")
	}
	return nil
}

func (o *Options) validateEach() error {
	listed := o.List.Path != ""
	switch {
	case (o.Every != 0 || o.Worker.Grace != 0 || o.Worker.AtOnce != 0) && (len(o.Each) == 0 || listed):
		return errors.New("--every, --grace and --at-once need --each")
	case o.Every < 0 || o.Worker.Grace < 0 || o.Worker.AtOnce < 0:
		return errors.New("--every, --grace and --at-once must not be negative")
	case o.StepTimeout < 0 || o.StepTimeout > 0 && o.Every == 0:
		return errors.New("--step-timeout needs --every, and must not be negative")
	case o.Every > 0 && (o.Recycle || o.Worker.Staged || o.Prepare || o.ReadyAfter != 0):
		return errors.New("with --every, the program runs to its end; leave out --recycle, --staged, --prepare and --ready-after")
	case o.Worker.AtOnce > 0 && o.Every == 0 && !o.Worker.Staged && !o.Prepare && o.ReadyAfter == 0:
		return errors.New("--at-once limits steps and slow starts; add --every, --staged, --prepare or --ready-after")
	case listed && (o.Worker.Staged || o.Prepare):
		return errors.New("with --all, a name counts as started after --ready-after; leave out --staged and --prepare")
	}
	return o.List.validate()
}

// Validate returns an error for invalid options.
func (o *Options) Validate() error {
	if len(o.Command) == 0 {
		return errors.New("no command to run; give it after --, as in: coordsvc agent --instance-id w1 -- ./worker --its-flag")
	}
	if o.Endpoint != "" {
		host, _, err := net.SplitHostPort(o.Endpoint)
		if ip := net.ParseIP(host); err != nil || host != "localhost" && (ip == nil || !ip.IsLoopback()) {
			return fmt.Errorf("--endpoint: %q is not a loopback address with a port such as 127.0.0.1:8090; any client that reaches it can act as the worker",
				o.Endpoint)
		}
	}
	if o.StateFile != "" && o.StateCommand != "" {
		return errors.New("--state-file and --state-command are both set; give one of them")
	}
	if o.StateInterval < 100*time.Millisecond {
		return fmt.Errorf("--state-interval is %s; give at least 100ms", o.StateInterval)
	}
	if err := cmp.Or(o.validateManaged(), o.validateEach(), o.validateJob()); err != nil {
		return err
	}
	if err := o.Preemption.Validate(); err != nil {
		return err
	}
	return checkNames(o.Worker.Subscriptions)
}
