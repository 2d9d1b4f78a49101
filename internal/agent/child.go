package agent

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/coordsvc/coordsvc/internal/agent/keeper"
	"github.com/coordsvc/coordsvc/internal/model"
)

// exitStatus describes how a child process ended.
type exitStatus struct {
	code   int
	signal syscall.Signal // 0: it ended by itself
	// stderrTail has the last lines of standard error, if Options.ReportStderr is set.
	stderrTail string
	// interrupted is true if the child is a job's run, and was asked to stop.
	interrupted bool
}

// exitCode returns the agent's exit code for the child's end. For a signal, it follows the shells' convention.
func (e exitStatus) exitCode() int {
	if e.signal != 0 {
		return 128 + int(e.signal)
	}
	return e.code
}

func (e exitStatus) String() string {
	if e.signal != 0 {
		return fmt.Sprintf("ended by signal %d (%s)", int(e.signal), e.signal)
	}
	return fmt.Sprintf("exit code %d", e.code)
}

// asFailure returns the error for a program that exited when it was expected to keep running.
func (e exitStatus) asFailure() error {
	if e.stderrTail != "" {
		return fmt.Errorf("%s (%s)", model.JoinLines(e.stderrTail), e)
	}
	return failedError{e}
}

// failedError is the error for a child that did not exit cleanly.
type failedError struct{ exitStatus }

func (f failedError) Error() string {
	if f.interrupted {
		return "the run was interrupted: " + f.String()
	}
	return "the program failed: " + f.String()
}

// asInterruption returns the error for a job's run that was asked to stop. It has not done its work, whatever its exit
// code says.
func (e exitStatus) asInterruption() error {
	e.interrupted = true
	return failedError{e}
}

// Metadata describes the child's end for the shutdown notification.
func (e exitStatus) Metadata() map[string]any {
	m := map[string]any{"exit_code": e.exitCode()}
	if e.signal != 0 {
		m["signal"] = e.signal.String()
	}
	if e.interrupted {
		m["interrupted"] = true
	}
	if e.stderrTail != "" && (e.interrupted || e.exitCode() != 0) {
		m["stderr"] = e.stderrTail
	}
	return m
}

// Finished tells the worker that the child has ended, although it failed.
func (failedError) Finished() bool { return true }

// child is the wrapped program, with all processes that it starts.
type child struct {
	program    *keeper.Program
	stopSignal syscall.Signal
	// stoppedWith is the signal that asked it to stop, or 0.
	stoppedWith atomic.Int32
	// exited receives a value when its last process has ended.
	exited chan exitStatus
}

// childGraceAfterAgentDeath is how long a managed child may outlive a killed agent. Its next owner starts after the
// lifeline timeout.
const childGraceAfterAgentDeath = model.DefaultLifelineTimeout * 3 / 4

func startChild(o *Options, environ []string) (*child, error) {
	path, err := exec.LookPath(o.Command[0])
	if err != nil {
		return nil, err
	}
	spec := keeper.Spec{
		Path:         path,
		Args:         o.Command,
		Environ:      (&exec.Cmd{Env: environ}).Environ(),
		StopSignal:   cmp.Or(o.StopSignal, syscall.SIGTERM),
		DrainTimeout: o.Worker.DrainTimeout,
		AfterAgent:   childGraceAfterAgentDeath,
	}
	spec.Recycle = o.Recycle && (len(o.Each) == 0 || o.List.Path != "") // see awaitLast
	spec.KeepStderr = o.ReportStderr
	spec.AfterKeeper = syscall.SIGKILL
	spec.ThroughShells = o.Managed()
	if !o.Managed() {
		spec.Job = o.isJob()
		spec.LimitsLeftovers = o.Worker.PatientDrain
		spec.AfterKeeper = spec.StopSignal
		// The last heartbeat may be a third of the timeout old, and another worker may start once that has passed.
		timeout := cmp.Or(o.heartbeatTimeout, model.DefaultConfig().Default.HeartbeatTimeout)
		spec.AfterAgent = min(spec.DrainTimeout, timeout*3/5)
		if o.Overstay {
			spec.AfterAgent = -1
		}
	}
	c := &child{stopSignal: o.StopSignal, exited: make(chan exitStatus, 1)}
	streams := keeper.Streams{In: o.Stdin, Out: o.Stdout, Err: o.Stderr}
	if c.program, err = keeper.Start(spec, streams, o.Logger); err != nil {
		return nil, err
	}
	go func() { c.exited <- c.wait(o.terminate) }()
	return c, nil
}

func (c *child) wait(terminate func()) exitStatus {
	end := c.program.Wait(terminate)
	// systemd and supervisord may signal all processes at once. The agent must see its own signal first, or it would
	// report a failure.
	if isStopSignal(end.Signal) && c.stoppedWith.Load() == 0 {
		<-time.After(signalLag)
	}
	return exitStatus{code: end.Code, signal: end.Signal, stderrTail: lastLines(end.Stderr)}
}

// isStopSignal reports whether a signal asks the agent to shut down.
func isStopSignal(s os.Signal) bool { return s == syscall.SIGTERM || s == syscall.SIGINT }

// signal sends SIGKILL, and the signals that ask for a stop, to the whole child. The package keeper decides which of
// its processes gets a signal, and when.
func (c *child) signal(s os.Signal) {
	number, _ := s.(syscall.Signal)
	switch {
	case isStopSignal(s):
		number = cmp.Or(c.stopSignal, number)
		c.stoppedWith.CompareAndSwap(0, int32(number))
		c.program.Stop(number)
	case number == syscall.SIGKILL:
		c.program.Stop(number)
	default:
		c.program.Signal(number)
	}
}

// failure returns nil if the child exited with 0, or because of the signal that asked it to stop.
func (c *child) failure(end exitStatus) error {
	asked := exitStatus{signal: syscall.Signal(c.stoppedWith.Load())}
	if end.exitCode() == 0 || end.exitCode() == asked.exitCode() { // a JVM or a shell exits with 143 after SIGTERM
		return nil
	}
	return failedError{end}
}
