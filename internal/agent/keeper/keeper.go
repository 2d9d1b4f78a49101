package keeper

import (
	"encoding/gob"
	"errors"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"
)

const (
	// linger is how long processes may outlive the first one before they are asked to stop. A logger in a pipeline
	// needs that time to write its last lines.
	linger = 500 * time.Millisecond
	// RecycleEvery is the minimum time between two starts of a recycled program.
	RecycleEvery = time.Second
	// stopTimeoutAfterCrash is how long the remaining processes may take to stop after the main one has crashed. It is
	// short, because the work appears to be running meanwhile.
	stopTimeoutAfterCrash = time.Second
	// orphanScanInterval is how often the keeper looks for orphaned processes during a stop. It also looks whenever a
	// child exits.
	orphanScanInterval = time.Second
	// pollInterval is how often the keeper checks, and kills again, while a program is ending.
	pollInterval = 20 * time.Millisecond
)

// init turns a process that Start has started into a keeper. Go initialises this package before most others, because it
// has few imports, and initialising them all would double the cost of an agent's step.
func init() { //nolint:gochecknoinits // main runs too late
	if len(os.Args) == 2 && os.Args[0] == processName {
		keep()
		os.Exit(0) //nolint:forbidigo // this is the whole of a keeper's main
	}
}

// keep supervises one program, and returns when that has ended.
func keep() {
	fd, _ := strconv.Atoi(os.Args[1])
	syscall.CloseOnExec(fd)
	socket := os.NewFile(uintptr(fd), "agent")
	k := &keeper{
		reports: gob.NewEncoder(socket), orders: make(chan signalRequest), exits: make(chan os.Signal, 1),
		terminations: make(chan os.Signal, 1),
	}
	messages := gob.NewDecoder(socket)
	if messages.Decode(&k.spec) == nil {
		go k.receive(messages)
		k.run()
	}
}

type keeper struct {
	spec    Spec
	reports *gob.Encoder
	// orders delivers the agent's messages. It is closed when the agent has died.
	orders              chan signalRequest
	exits, terminations chan os.Signal
	fuse                deadMansSwitch
	terminal            terminal
	// stderr is nil without Spec.KeepStderr.
	stderr *tee

	// pid is that of the program's first process. exit is nil until that has ended.
	pid  int
	exit *Exit
	// stopRequested is true once the agent has requested a stop, or has died.
	stopRequested bool
	// stopAt and killAt are when the keeper will send these signals, or zero.
	stopAt, killAt time.Time
	// sent is the last signal that asked the program to stop, or 0. reached has the processes that got it.
	sent       syscall.Signal
	reached    map[int]bool
	searchedAt time.Time
	// readers has the processes whose stop signal waits for their writer, each with the time when it lost the last.
	readers map[int]time.Time
	// onlyDaemonsLeft is what the last search during a stop has found.
	onlyDaemonsLeft bool
}

func (k *keeper) receive(messages *gob.Decoder) {
	defer close(k.orders)
	for {
		var o signalRequest
		if messages.Decode(&o) != nil {
			return
		}
		k.orders <- o
	}
}

func (k *keeper) report(r report) { _ = k.reports.Encode(r) } // it fails only if the agent has died

func (k *keeper) run() {
	k.catchSignals()
	signal.Notify(k.exits, syscall.SIGCHLD)
	adoptOrphans()
	k.terminal = findTerminal(!k.spec.Recycle) // a program that exits with 0 on Ctrl-C would only be started again
	var last report
	for last == (report{}) {
		last = k.runOnce()
	}
	k.terminal.giveBack()
	k.fuse.arm(0, 0) // it would hit what a job has left in its process group
	if k.stderr != nil && last.Ended != nil {
		last.Ended.Stderr = k.stderr.finish()
	}
	k.report(last)
}

// catchSignals keeps the keeper alive if a supervisor signals all processes. It does not use signal.Ignore, which the
// program would inherit. A SIGHUP that is already ignored, as under nohup, stays ignored.
func (k *keeper) catchSignals() {
	signal.Notify(k.terminations, syscall.SIGTERM, syscall.SIGINT)
	unread := make(chan os.Signal, 1)
	signal.Notify(unread, syscall.SIGQUIT)
	if !signal.Ignored(syscall.SIGHUP) {
		signal.Notify(unread, syscall.SIGHUP)
	}
}

// runOnce runs the program to its end. It returns the last report, or an empty one if the program must start again.
func (k *keeper) runOnce() report {
	next := time.After(RecycleEvery)
	if err := k.start(); err != nil {
		errno, _ := errors.AsType[syscall.Errno](err)
		return report{Failed: max(errno, 1)}
	}
	k.report(report{Started: k.pid})
	k.awaitEnd()
	for k.spec.Recycle && *k.exit == (Exit{}) && !k.stopRequested {
		select {
		case o, alive := <-k.orders:
			k.stopRequested = o.Stop || !alive
		case <-next:
			return report{}
		}
	}
	return report{Ended: k.exit}
}

func (k *keeper) start() (err error) {
	k.exit = nil
	k.sent = 0
	k.stopAt = time.Time{}
	k.killAt = time.Time{}
	files := []uintptr{0, 1, 2}
	if k.spec.KeepStderr && k.stderr == nil {
		if k.stderr, err = startTee(); err != nil {
			return err
		}
	}
	if k.stderr != nil {
		files[syscall.Stderr] = k.stderr.in.Fd()
	}
	attributes := &syscall.ProcAttr{
		Env: k.spec.Environ, Files: files, Sys: &syscall.SysProcAttr{Setpgid: true, Foreground: k.terminal.owned},
	}
	k.pid, err = syscall.ForkExec(k.spec.Path, k.spec.Args, attributes) //nolint:gosec // what it is for
	if errors.Is(err, syscall.ENOEXEC) {
		// It is a script without #!, which execvp also gives to the shell.
		args := append([]string{"sh", k.spec.Path}, k.spec.Args[1:]...)
		k.pid, err = syscall.ForkExec("/bin/sh", args, attributes) //nolint:gosec // as above
	}
	if err == nil {
		k.fuse.arm(k.pid, k.spec.AfterKeeper)
	}
	return err
}

// awaitEnd returns when the program's last process has ended.
func (k *keeper) awaitEnd() {
	for k.reap() && !k.isJobOver() {
		k.sendDueSignals(time.Now())
		select {
		case <-k.exits:
		case <-k.nextTimer():
		case <-k.terminations:
			k.report(report{Terminated: true})
		case o, alive := <-k.orders:
			if !alive {
				k.orders = nil
				o = k.onAgentDeath()
			}
			if o.Signal == syscall.SIGCONT {
				k.terminal.resume(k.pid)
			}
			k.handleSignalRequest(o)
		}
	}
}

// isJobOver reports whether a job's first process has ended by itself, or was stopped and has left only daemons.
func (k *keeper) isJobOver() bool {
	return k.spec.Job && k.exit != nil && (!k.stopRequested || k.onlyDaemonsLeft)
}

// nextTimer returns a timer if the keeper must act without an event, and nil otherwise.
func (k *keeper) nextTimer() <-chan time.Time {
	switch {
	case k.exit != nil || !k.killAt.IsZero():
		return time.After(pollInterval)
	case k.sent != 0:
		return time.After(orphanScanInterval)
	}
	return nil
}

// reap collects the processes that have ended. It reports whether any is left.
func (k *keeper) reap() bool {
	for collected := false; ; collected = true {
		var status syscall.WaitStatus
		switch pid, err := syscall.Wait4(-1, &status, syscall.WNOHANG|syscall.WUNTRACED, nil); {
		case errors.Is(err, syscall.ECHILD):
			left := hasSurvivors(k.pid)
			if left {
				k.continueStop()
			}
			return left
		case pid == 0:
			if collected || time.Since(k.searchedAt) >= orphanScanInterval {
				k.continueStop()
			}
			return true
		case status.Stopped():
			if pid == k.pid && status.StopSignal() == syscall.SIGTSTP && k.terminal.owned {
				k.terminal.suspend(pid)
			}
		case pid == k.pid && k.exit == nil:
			k.firstEnded(status)
		}
	}
}

func (k *keeper) firstEnded(status syscall.WaitStatus) {
	k.exit = &Exit{Code: status.ExitStatus()}
	if status.Signaled() {
		k.exit = &Exit{Signal: status.Signal()}
	}
	switch {
	case !k.stopRequested:
		k.stopAt = time.Now().Add(linger)
	case k.spec.LimitsLeftovers && !k.wasOnlyAWrapper():
		k.killWithin(k.spec.DrainTimeout)
	}
}

// wasOnlyAWrapper reports whether the first process has died of the stop signal, as `sh` and `npm` do. The real work is
// then in the processes that it has left. After SIGINT, those may be in the background, where they ignore the signal.
func (k *keeper) wasOnlyAWrapper() bool {
	const signalled = 128
	return k.sent != syscall.SIGINT && (k.exit.Signal == k.sent || k.exit.Code == signalled+int(k.sent))
}
