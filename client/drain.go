package client

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// drain waits until the worker must leave. It then announces the shutdown, calls OnDrain, and tells the heartbeat loop
// when the work has ended.
func (w *Worker) drain(life context.Context, ended <-chan struct{}) {
	select {
	case <-ended:
		w.Drain(Departure{Within: w.opts.DrainWindow()})
	case <-w.staying.Done():
	}
	if life.Err() != nil {
		close(w.announced)
		return
	}
	began := time.Now()
	announcing, stop := context.WithCancel(life)
	defer stop()
	announcer := make(chan struct{})
	workEnded := make(chan struct{})
	go func() {
		defer close(announcer)
		w.announce(announcing, began, workEnded)
	}()
	departure := w.departure()
	within, cancel := context.WithDeadline(life, began.Add(departure.Within))
	if w.shares != nil {
		w.drainShares(departure.Within)
	}
	err := w.callWithRecover("OnDrain", func() error { return w.opts.runOnDrain(within, w, departure) })
	cancel()
	w.withLock(func(s *state) {
		s.finished = w.opts.workHasStopped(s, err)
		s.workEnded = true
		s.failure = err
	})
	close(workEnded)
	if _, isReturned := errors.AsType[workError](err); err != nil && !isReturned {
		w.opts.Logger.Warn("the work ended with an error", "instance_id", w.InstanceID(), "error", err)
	}
	w.farewellBy = time.Now().Add(w.finalMessageWindow(began, departure))
	defer time.AfterFunc(time.Until(w.farewellBy), stop).Stop()
	<-announcer
	w.stopBeating()
	close(w.ended)
}

// finalMessageWindow returns for how long the final notification is retried.
func (w *Worker) finalMessageWindow(began time.Time, d Departure) time.Duration {
	switch {
	case w.opts.FarewellTimeout > 0 || w.opts.NextRunWithin > 0 || d.Within == 0:
		return w.opts.farewellTimeout()
	case w.Snapshot().Status == "": // the service has never responded, so no work is waiting for this worker
		return time.Second
	}
	return max(time.Until(began.Add(briefOutage)), time.Second)
}

// jobFarewellTimeout outlasts a failover, because a run whose last message is lost counts as failed.
const jobFarewellTimeout = 2 * time.Minute

func (o *Options) farewellTimeout() time.Duration {
	if o.NextRunWithin > 0 {
		// A scheduler may start no run until the last one has exited.
		return orDefault(o.FarewellTimeout, min(jobFarewellTimeout, max(o.NextRunWithin/4, time.Second)))
	}
	return orDefault(o.FarewellTimeout, DefaultFarewellTimeout)
}

// runOnDrain calls OnDrain. If there is none, it waits until no work is in flight.
func (o *Options) runOnDrain(ctx context.Context, w *Worker, d Departure) error {
	if o.OnDrain != nil {
		return o.OnDrain(ctx, d)
	}
	for {
		w.mu.Lock()
		idle := w.state.inFlight == nil || *w.state.inFlight == 0
		changed := w.state.changed
		w.mu.Unlock()
		if idle {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// workHasStopped reports whether all work is known to have stopped, given the error that OnDrain has returned.
func (o *Options) workHasStopped(s *state, err error) bool {
	if err != nil {
		var known interface{ Finished() bool }
		return errors.As(err, &known) && known.Finished()
	}
	return o.OnDrain != nil || s.inFlight == nil || *s.inFlight == 0
}

func (w *Worker) departure() Departure {
	w.mu.Lock()
	defer w.mu.Unlock()
	return *w.state.departure
}

// announce repeats the shutdown notification until a replica acknowledges it.
func (w *Worker) announce(ctx context.Context, began time.Time, workEnded <-chan struct{}) {
	defer close(w.announced)
	if !w.HasJoined() {
		return
	}
	// The work has usually ended already, so wait briefly to report both in one notification.
	if w.departure().Within == 0 {
		patience := 10 * time.Millisecond
		if w.opts.NextRunWithin > 0 { // a notification without the run's result would announce an interruption
			patience = time.Second
		}
		select {
		case <-workEnded:
		case <-time.After(patience):
		case <-ctx.Done():
		}
	}
	if w.opts.NextRunWithin > 0 {
		w.awaitFirstResult(ctx)
	}
	retry := newBackoff(briefRetry)
	level := slog.LevelWarn
	for {
		err := w.sendShutdown(ctx, began)
		if err == nil {
			w.beatInDrain()
			return
		}
		if ctx.Err() == nil {
			w.opts.Logger.Log(ctx, level, "shutdown notification not accepted", "instance_id", w.InstanceID(),
				"error", err)
			level = slog.LevelDebug // cron would mail every attempt
			w.stopShares()          // without the service, no successor can be arranged
		}
		if w.givesUpAfter(err) || !sleep(ctx, max(retry.NextBackOff(), duringBriefOutage(retryAfter(err), began))) {
			return
		}
	}
}

// awaitFirstResult keeps the notification of a very short run from overtaking its first heartbeat.
func (w *Worker) awaitFirstResult(ctx context.Context) {
	select {
	case <-w.resulted:
	case <-time.After(time.Until(w.Snapshot().AnsweredAt.Add(time.Second))):
	case <-ctx.Done():
	}
}

// givesUpAfter reports whether a job that has ended cannot deliver its result, because its token is refused or
// cannot be read.
func (w *Worker) givesUpAfter(err error) bool {
	var hasEnded bool
	w.withLock(func(s *state) { hasEnded = s.workEnded })
	_, unreadable := errors.AsType[*fs.PathError](err)
	r := refusalOf(err)
	denied := r != nil && (r.Status == http.StatusUnauthorized || r.Status == http.StatusForbidden)
	return hasEnded && w.opts.NextRunWithin > 0 && (denied || unreadable)
}

// beatInDrain sends a heartbeat right after the announcement. Only such a heartbeat hands work over, and only after one
// does the service notice if the worker dies in its drain.
func (w *Worker) beatInDrain() {
	w.withLock(func(s *state) {
		if !s.workEnded {
			w.requestHeartbeat()
		}
	})
}

// sendShutdown sends one shutdown notification. Its drain timeout is the time that is left, or 0 once the work has
// ended.
func (w *Worker) sendShutdown(ctx context.Context, began time.Time) error {
	w.mu.Lock()
	d := *w.state.departure
	ended := w.state.workEnded
	failure := w.state.failure
	body := rest.ShutdownRequest{
		Group: &w.opts.Group, InstanceID: w.InstanceID(), Incarnation: &w.opts.Incarnation,
		Subscriptions: new(unique(slices.Concat(w.state.leftWith, w.state.subscriptions))),
		InFlightCount: w.state.inFlight,
		Finished:      nilIfZero(w.state.finished),
		Transient:     nilIfZero(w.opts.Transient),
	}
	w.mu.Unlock()
	if failure != nil {
		d.Intent = HealthFailure
		var described interface{ Metadata() map[string]any }
		if errors.As(failure, &described) {
			d.Metadata = described.Metadata()
		}
	}
	left := max(0, time.Until(began.Add(d.Within)))
	if ended {
		left = 0
		body.InFlightCount = nil
		body.NextRunWithinSeconds = nilIfZero(w.opts.NextRunWithin.Seconds())
	}
	if body.NextRunWithinSeconds != nil {
		body.BeganSecondsAgo = new(time.Since(w.startedAt).Seconds())
		body.StoppedSecondsAgo = new(time.Since(began).Seconds())
	}
	body.Intent = d.Intent
	body.DrainTimeoutSeconds = new(left.Seconds())
	if text, err := json.Marshal(d.Metadata); err != nil {
		w.opts.Logger.Warn("the departure's metadata is left out", "error", err)
	} else if len(d.Metadata) > 0 {
		body.Metadata = new(json.RawMessage(text))
	}
	limit := w.opts.RequestTimeout
	if ended {
		limit = w.finalMessageTimeout()
	}
	_, err := requestWithTimeout[rest.ShutdownReply](ctx, w.replicas, limit,
		func(ctx context.Context, at *rest.Client) (*http.Response, error) {
			return at.PostShutdown(ctx, body)
		})
	if err == nil {
		w.withLock(func(s *state) { s.acknowledged = &acknowledgedDeparture{ended: ended} })
	}
	return err
}

// finalMessageTimeout returns the timeout for a final message to one server. It leaves time to try the next server if
// one hangs.
func (w *Worker) finalMessageTimeout() time.Duration {
	if len(w.opts.Servers) == 1 {
		return min(w.opts.RequestTimeout, w.opts.farewellTimeout())
	}
	return min(w.opts.RequestTimeout, w.opts.farewellTimeout()/2, time.Second/2)
}

// acknowledgedDeparture records that the service has acknowledged a shutdown notification, and whether that was the
// final one.
type acknowledgedDeparture struct {
	ended bool
}

// sendFinalNotification reports that the drain has ended, unless the first notification has said so already, or never
// reached the service.
func (w *Worker) sendFinalNotification(life context.Context) {
	ctx, cancel := context.WithDeadline(life, w.farewellBy)
	defer cancel()
	w.mu.Lock()
	acknowledged := w.state.acknowledged
	w.mu.Unlock()
	switch {
	case acknowledged == nil:
		w.opts.Logger.Warn("final notification not sent: no server has accepted the shutdown",
			"instance_id", w.InstanceID())
		return
	case acknowledged.ended:
		return
	}
	retry := newBackoff(briefRetry)
	for {
		err := w.sendShutdown(ctx, time.Now())
		if err == nil {
			return
		}
		if w.givesUpAfter(err) || !sleep(ctx, retry.NextBackOff()) {
			w.opts.Logger.Warn("final notification not accepted", "instance_id", w.InstanceID(), "error", err)
			return
		}
	}
}

// sleep waits for d, and returns false if the context ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return ctx.Err() == nil
	}
}
