package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Watch calls work, and reports that this process runs Options.Subscriptions until work has returned. Use it if your
// own code or a broker decides what runs here.
//
// The work starts once no replacement runs those subscriptions. Its context ends when ctx does, when an operator drains
// the worker, or when another process has taken one of them over. Watch returns the work's error and reports it as a
// crash, unless it only says that the context has ended. It returns an error without calling work for wrong options,
// and if the service refuses the first heartbeat.
func Watch(ctx context.Context, o Options, work func(ctx context.Context, w *Worker) error) error {
	lost := make(chan struct{}, 1)
	if fixed := slices.Clone(o.Subscriptions); o.OnClaimLost == nil && len(fixed) > 0 {
		o.OnClaimLost = func(_ context.Context, c Claim) {
			if slices.Contains(fixed, c.Subscription) {
				trySignal(lost)
			}
		}
	}
	r, err := startReportedRun(ctx, o)
	if err != nil {
		return err
	}
	go func() {
		select {
		case <-lost:
			r.Drain(Departure{Within: r.opts.DrainWindow()})
		case <-r.Draining():
		}
	}()
	r.AwaitReplacements(ctx)
	if seen := r.Snapshot(); seen.Status == "" && refusalOf(seen.Err) != nil {
		r.Abandon()
		r.end(nil)
		return seen.Err
	}
	return r.do(ctx, func(working context.Context) error {
		if isClosed(ctx.Done()) || isClosed(r.Draining()) {
			return nil
		}
		err := work(working, r.Worker)
		if working.Err() != nil && (errors.Is(err, working.Err()) || errors.Is(err, context.Cause(working))) {
			return nil
		}
		return err
	})
}

// Job calls work, and reports that as one run of a job whose next run must begin within a time. It returns the work's
// error, with which the run fails. If ctx ends or an operator drains the run, the work's context ends, and the run
// counts as interrupted.
//
// The work starts at once, whatever the service does. In an outage, the run's end waits for two minutes, or for a
// quarter of nextRunWithin.
func Job(ctx context.Context, o Options, name string, nextRunWithin time.Duration, work func(context.Context) error,
) error {
	if strings.TrimSpace(name) == "" || nextRunWithin <= 0 {
		return fmt.Errorf("client: a job needs a name and a positive period, but has %q and %s", name, nextRunWithin)
	}
	o.Subscriptions = []string{strings.TrimSpace(name)}
	o.NextRunWithin = nextRunWithin
	r, err := startReportedRun(ctx, o)
	if err != nil {
		return err
	}
	return r.do(ctx, work)
}

// reportedRun is a worker whose drain ends when a function has returned.
type reportedRun struct {
	*Worker

	result chan error
}

func startReportedRun(ctx context.Context, o Options) (*reportedRun, error) {
	if o.OnDrain != nil || o.Handlers != nil {
		return nil, errors.New("client: the work is a function here, so leave out Options.OnDrain and Handlers")
	}
	r := &reportedRun{result: make(chan error, 1)}
	o.InstanceID = orDefault(o.InstanceID, DefaultInstanceID())
	o.OnDrain = func(context.Context, Departure) error { return <-r.result }
	var err error
	r.Worker, err = Start(ctx, o)
	return r, err
}

// do calls the work, and reports its end, also if it panics.
func (r *reportedRun) do(ctx context.Context, work func(context.Context) error) (err error) {
	working, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(r.staying, cancel)()
	defer func() {
		cause := recover()
		end := workError{cause: err, interrupted: r.opts.NextRunWithin > 0 && working.Err() != nil}
		if cause != nil {
			end.cause = fmt.Errorf("panic: %v", cause)
		}
		if end.cause == nil && !end.interrupted {
			r.end(nil)
		} else {
			r.end(end)
		}
		if cause != nil {
			panic(cause)
		}
	}()
	return work(working)
}

func (r *reportedRun) end(failure error) {
	r.result <- failure
	if failure == nil {
		r.Drain(Departure{})
	} else {
		r.Drain(Departure{Intent: HealthFailure})
	}
	<-r.Done()
}

// workError says that the work has failed, or that a job was asked to stop.
type workError struct {
	// cause may be nil if the job was interrupted.
	cause       error
	interrupted bool
}

func (e workError) Error() string {
	if e.interrupted {
		return "the run was interrupted"
	}
	return e.cause.Error()
}

// Metadata has the keys with which the agent describes its program's end.
func (e workError) Metadata() map[string]any {
	if e.interrupted {
		return map[string]any{"interrupted": true}
	}
	return map[string]any{"stderr": clipReason(strings.Join(strings.Fields(e.cause.Error()), " "))}
}

// Finished tells the worker that no work is left running.
func (workError) Finished() bool { return true }
