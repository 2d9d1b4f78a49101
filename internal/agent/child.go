package agent

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"
)

// exit is how a child ended.
type exit struct {
	code   int
	signal syscall.Signal // 0: it ended by itself
}

// passed is the exit code that tells the same: shells' own convention for signals.
func (e exit) passed() int {
	if e.signal != 0 {
		return 128 + int(e.signal)
	}
	return e.code
}

func (e exit) String() string {
	if e.signal != 0 {
		return fmt.Sprintf("ended by signal %d (%s)", int(e.signal), e.signal)
	}
	return fmt.Sprintf("exit code %d", e.code)
}

// failedError is an end that is not one in order.
type failedError struct{ exit }

func (f failedError) Error() string { return "the child: " + f.String() }

// Metadata is what the service shows of it.
func (e exit) Metadata() map[string]any {
	m := map[string]any{"exit_code": e.passed()}
	if e.signal != 0 {
		m["signal"] = e.signal.String()
	}
	return m
}

// child is the wrapped process.
type child struct {
	cmd    *exec.Cmd
	exited chan exit
}

// startChild starts it in a process group of its own, so that a terminal's Ctrl-C reaches it through the agent, once.
func startChild(o *Options, environ []string) (*child, error) {
	c := &child{exited: make(chan exit, 1)}
	c.cmd = exec.Command(o.Command[0], o.Command[1:]...) //nolint:gosec,noctx // what it is for; it ends by signals, not with a context
	c.cmd.Env = environ
	c.cmd.Stdin = o.Stdin
	c.cmd.Stdout = o.Stdout
	c.cmd.Stderr = o.Stderr
	c.cmd.SysProcAttr = attributes(o.Stdin)
	started := make(chan error)
	go func() {
		// The kernel's signal at the agent's end is bound to the thread that started the child.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := c.cmd.Start()
		started <- err
		if err == nil {
			c.exited <- c.wait()
		}
	}()
	return c, <-started
}

func (c *child) wait() exit {
	err := c.cmd.Wait()
	state := c.cmd.ProcessState
	if state == nil {
		return exit{code: 1}
	}
	if status, ok := state.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return exit{signal: status.Signal()}
	}
	var failed *exec.ExitError
	if err != nil && !errors.As(err, &failed) && state.ExitCode() == 0 {
		return exit{code: 1} // its output could not be handed on
	}
	return exit{code: state.ExitCode()}
}

// signal reaches the child and whatever it started; a group that is gone needs none.
func (c *child) signal(s os.Signal) {
	if number, ok := s.(syscall.Signal); ok {
		_ = syscall.Kill(-c.cmd.Process.Pid, number)
	}
}

// guard starts a shell that kills the child's group a second after the agent has died, which it learns from the end of
// a pipe. The kernel's own signal reaches only the child, and can be ignored.
func (c *child) guard() (dismiss func(), err error) {
	const script = `read -r line; sleep 1; kill -s KILL -- "-$1"`
	shell := exec.Command("/bin/sh", "-c", script, "coordsvc-guard", strconv.Itoa(c.cmd.Process.Pid)) //nolint:gosec,noctx // it must outlive the agent
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	if _, err = shell.StdinPipe(); err == nil {
		err = shell.Start()
	}
	if err != nil {
		return func() {}, fmt.Errorf("start a guard: %w", err)
	}
	return func() {
		_ = shell.Process.Kill()
		_ = shell.Wait()
	}, nil
}
