package agent

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/agent/keeper"
	"github.com/coordsvc/coordsvc/internal/agent/preemption"
)

// EnvEndpoint is the variable that gives the child the URL for its reports.
const EnvEndpoint = "COORDSVC_AGENT"

// ErrNotStarted means that the child could not be started.
var ErrNotStarted = errors.New("the command could not be started")

// NotStartedCode returns the exit code that shells give for a command that has failed to start with err. It keeps the
// agent's own failures apart from the child's.
func NotStartedCode(err error) int {
	const notFound = 127
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, exec.ErrNotFound) {
		return notFound
	}
	return keeper.ExitNotStarted
}

// agent supervises one child process that chooses its own work, and reports it to the service.
type agent struct {
	opts    Options
	environ []string
	child   *child
	worker  *client.Worker
	// ended is closed when the child has exited, and end is valid from then on.
	ended chan struct{}
	end   exitStatus
	// preemptions receives the clouds' preemption notices. Its buffer has room for all of them.
	preemptions chan preemption.Notice
	// lost is closed when another worker has taken one of the child's subscriptions over, with Options.StopOnLost.
	lost chan struct{}

	// leaving is the signal that will stop the child, once a shutdown has begun. due is when it is sent at the latest,
	// and killed is when the drain's time is over.
	leaving os.Signal
	sent    bool
	// recalled is true if the service has begun the shutdown.
	recalled bool
	due      *time.Timer
	killed   *time.Timer
}

// Run starts the command, supervises it until it exits, and returns the agent's exit code. A cancelled ctx is treated
// as a SIGTERM that arrived before Signals was set up.
func Run(ctx context.Context, o Options) (int, error) {
	if err := o.Validate(); err != nil {
		return 0, err
	}
	ctx, o.terminate = context.WithCancel(ctx)
	defer o.terminate()
	if os.Getpid() == 1 {
		reaping, stopReaping := context.WithCancel(context.WithoutCancel(ctx))
		defer stopReaping()
		go keeper.ReapInherited(reaping)
	}
	if os.Getppid() == 1 && keeper.IsShell(1) {
		o.Logger.Warn("the agent's parent is a shell that is process 1, so no stop signal will reach the agent; " +
			"start the agent with exec")
	}
	if o.ProbeListen != "" {
		setReady, stopProbe, err := serveProbe(ctx, &o)
		if err != nil {
			return 0, err
		}
		defer stopProbe()
		o.Worker.OnReady = setReady
	}
	if o.Managed() {
		return runManaged(ctx, o)
	}
	a := &agent{
		opts: o, environ: o.Environ, ended: make(chan struct{}), due: newStoppedTimer(), killed: newStoppedTimer(),
		preemptions: make(chan preemption.Notice, len(o.Preemption.Clouds)), lost: make(chan struct{}),
	}
	a.opts.Preemption.Logger = o.Logger
	life, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	var at *endpoint
	if o.Endpoint != "" {
		var err error
		if at, err = openEndpoint(life, o.Endpoint); err != nil {
			return 0, err
		}
		defer at.close()
		a.environ = append(a.environ[:len(a.environ):len(a.environ)], EnvEndpoint+"="+at.url())
	}
	o.Worker.OnDrain = a.awaitChild
	// The agent cannot stop a part of the child, so it stops all of it. The runs of a job are no rivals.
	if o.StopOnLost && !o.isJob() {
		lose := sync.OnceFunc(func() { close(a.lost) })
		o.Worker.OnClaimLost = func(_ context.Context, c client.Claim) {
			if c.ID == "" { // ignore a claim that the child made but never started
				lose()
			}
		}
	}
	if err := a.begin(ctx, life, o.Worker); err != nil || a.child == nil {
		return a.end.exitCode(), err
	}
	var watching sync.WaitGroup
	watching.Go(func() { a.watchState(life) })
	watching.Go(func() { preemption.Watch(life, a.opts.Preemption, func(n preemption.Notice) { a.preemptions <- n }) })
	if at != nil {
		at.worker = a.worker
		go at.serve()
	}
	a.supervise(ctx)
	a.announceExit()
	stop()
	watching.Wait()
	if o.Replacement && a.recalled {
		return 0, nil // a supervisor must not start it again
	}
	return a.end.exitCode(), nil
}

func newStoppedTimer() *time.Timer {
	t := time.NewTimer(time.Hour)
	t.Stop()
	return t
}

// signalLag is how long a signal may take to reach Signals after it has ended the context.
const signalLag = 50 * time.Millisecond

// supervise forwards signals to the child until it has exited.
func (a *agent) supervise(ctx context.Context) {
	defer a.due.Stop()
	defer a.killed.Stop()
	cancelled := ctx.Done()
	var terminate <-chan time.Time
	draining := a.worker.Draining()
	var announced <-chan struct{}
	lost := a.lost
	for {
		select {
		case a.end = <-a.child.exited:
			close(a.ended)
			return
		case s := <-a.opts.Signals:
			announced = a.handleSignal(s)
		case <-cancelled: // a signal that caused this may still reach Signals, and must not count twice
			cancelled = nil
			terminate = time.After(signalLag)
		case <-terminate:
			if a.leaving == nil {
				announced = a.handleSignal(syscall.SIGTERM)
			}
		case <-draining: // an operator has asked for it, or a replacement hands its work back
			draining = nil
			if a.leaving == nil {
				a.recalled = true
				announced = a.handleSignal(syscall.SIGTERM)
			}
		case <-lost:
			lost = nil
			// A stop that has begun may finish its last task, as when a deploy starts the successor under the same id.
			if a.leaving == nil {
				announced = a.leaveLostWork()
			}
		case n := <-a.preemptions:
			if a.leaving == nil {
				announced = a.leave(syscall.SIGTERM, preempted(&a.opts, n))
			}
		case <-announced:
			announced = nil
			a.sendStopSignal()
		case <-a.due.C:
			a.sendStopSignal()
		case <-a.killed.C:
			a.opts.Logger.Warn("the drain window has ended; killing the child", "pid", a.child.program.Pid())
			a.child.signal(syscall.SIGKILL)
		}
	}
}

// handleSignal forwards a signal to the child. The first stop signal begins the drain instead, and is forwarded once
// the service has acknowledged that.
func (a *agent) handleSignal(s os.Signal) (announced <-chan struct{}) {
	if a.leaving != nil || !isStopSignal(s) {
		a.sendStopSignal() // keep the signals in order
		a.child.signal(s)
		return nil
	}
	return a.leave(s, client.Departure{Within: a.opts.Worker.DrainWindow()})
}

// leaveLostWork has a deadline also for a patient agent, because no supervisor has one for this stop.
func (a *agent) leaveLostWork() (announced <-chan struct{}) {
	within := a.opts.Worker.DrainTimeout
	if a.opts.Worker.PatientDrain {
		a.killed.Reset(within)
	}
	return a.leave(syscall.SIGTERM, client.Departure{Within: within})
}

// preempted logs a preemption notice, and returns its drain, which ends no later than the machine does.
func preempted(o *Options, n preemption.Notice) client.Departure {
	window := o.Worker.DrainWindow()
	if n.Within > 0 {
		window = min(window, n.Within)
	}
	o.Logger.Warn("the machine is being preempted; stopping the child", "cloud", n.Cloud, "notice", n.What,
		"left", n.Within.String(), "window", window.String())
	return client.Departure{
		Intent: client.Preemption, Within: window, Metadata: map[string]any{"cloud": n.Cloud, "notice": n.What},
	}
}

// leave begins the drain. The child gets its signal once the service has acknowledged the drain.
func (a *agent) leave(s os.Signal, d client.Departure) (announced <-chan struct{}) {
	a.leaving = s
	a.worker.Drain(d)
	if !a.opts.Overstay && !a.opts.Worker.PatientDrain {
		a.killed.Reset(d.Within)
	}
	seen := a.worker.Snapshot()
	if seen.Err != nil || seen.Status == "" { // the service is not responding, so do not wait
		a.sendStopSignal()
		return nil
	}
	a.due.Reset(a.opts.SignalDelay)
	return a.worker.Announced()
}

// sendStopSignal sends the stop signal to the child, at most once.
func (a *agent) sendStopSignal() {
	if a.leaving != nil && !a.sent {
		a.sent = true
		a.child.signal(a.leaving)
	}
}

// awaitChild is the worker's OnDrain callback. It returns when the child has exited, with an error if the child failed.
func (a *agent) awaitChild(context.Context, client.Departure) error {
	<-a.ended
	if a.child == nil {
		return nil
	}
	if a.opts.isJob() && a.leaving != nil {
		return a.end.asInterruption()
	}
	if a.opts.isJob() && a.end.exitCode() != 0 {
		return failedError{a.end}
	}
	if a.leaving != nil && a.end.signal == a.leaving { // a supervisor may have sent it before the agent did
		return nil
	}
	return a.child.failure(a.end)
}

// When a child exits by itself, the agent waits this long for its final message to be delivered, and less during an
// outage, because the wait delays a restart.
const finalMessageTimeout, finalMessageTimeoutInOutage = time.Second, 100 * time.Millisecond

// announceExit reports the child's exit to the service. A child that exited by itself is reported as terminated at
// once, and as failed unless its exit code is 0.
func (a *agent) announceExit() {
	seen := a.worker.Snapshot()
	// The worker repeats its last message through a brief outage.
	if a.leaving != nil && seen.Status != "" && !a.opts.isJob() {
		<-a.worker.Done()
		return
	}
	if a.leaving == nil {
		d := client.Departure{Metadata: a.end.Metadata()}
		if a.end.exitCode() != 0 {
			d.Intent = client.HealthFailure
		}
		a.worker.Drain(d)
	}
	a.awaitFinalMessage()
}

func (a *agent) awaitFinalMessage() {
	if a.opts.isJob() {
		a.awaitJobsResult()
		return
	}
	timeout := finalMessageTimeout
	if a.worker.Snapshot().Err != nil {
		timeout = finalMessageTimeoutInOutage
	}
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-a.worker.Done():
		return
	case <-timer.C:
		a.worker.Abandon()
		<-a.worker.Done()
	}
}

// awaitJobsResult waits for as long as the worker retries its last message, or until a signal asks the agent to stop.
func (a *agent) awaitJobsResult() {
	for {
		select {
		case <-a.worker.Done():
			return
		case s := <-a.opts.Signals:
			if isStopSignal(s) {
				time.AfterFunc(finalMessageTimeout, a.worker.Abandon)
			}
		}
	}
}
