package client

import (
	"cmp"
	"context"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// Stop says why a handler must stop, and by when.
type Stop struct {
	// Reason is "moved", "drained", "paused", "removed", "restarted", "failed" or StopLost. More may be added.
	Reason string
	// Intent says why the worker leaves. It is empty unless the reason is "drained".
	Intent Intent
	// Deadline is when the handler's context ends.
	Deadline time.Time
}

// StopLost is the reason if another worker may run the subscription already. The context then ends at once.
const StopLost = "lost"

const (
	stopDrained = "drained"
	// stopLimit is how long a leaving worker lets its handlers run, unless its drain is long or its grace longer. It
	// leaves time for the final messages before Docker sends SIGKILL after 10 s.
	stopLimit = 7 * time.Second
	// afterLastStep is the part of a long drain that is reserved for the final messages.
	afterLastStep = 5 * time.Second
)

// Stopping is closed when the handler is asked to stop. Its context ends Options.Grace later. Meanwhile it still owns
// the subscription, and may finish what it has begun.
func (s *Share) Stopping() <-chan struct{} { return s.asked }

// Stop returns why the handler must stop. asked is false until Stopping is closed.
func (s *Share) Stop() (stop Stop, asked bool) {
	s.locked(func() { stop = s.why })
	if stop.Reason == "" && isClosed(s.asked) { // the worker was abandoned
		stop = Stop{Reason: StopLost, Deadline: time.Now()}
	}
	return stop, stop.Reason != ""
}

// Sleep waits, and reports whether the handler may go on. It returns false as soon as it is asked to stop, or ctx ends.
func (s *Share) Sleep(ctx context.Context, d time.Duration) (goesOn bool) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-s.asked:
	case <-ctx.Done():
	}
	return ctx.Err() == nil && !isClosed(s.asked)
}

// locked calls do with the worker's mutex held. It also works for a share without a worker, as in a handler's unit
// tests.
func (s *Share) locked(do func()) {
	if s.w != nil {
		s.w.mu.Lock()
		defer s.w.mu.Unlock()
	}
	do()
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// stopOrderFor returns the reason and the terms with which a handler must stop. The caller must hold the worker's
// mutex.
func (s *shareSet) stopOrderFor(r *runningHandler) rest.Stop {
	order, asked := s.stops[r.Subscription]
	switch {
	case r.granted == 0:
	case asked && order.FencingToken == r.granted:
		return order
	case s.listed[r.Subscription] == r.granted:
		return rest.Stop{Reason: stopDrained}
	}
	return rest.Stop{Reason: StopLost}
}

// hasLongDrain reports whether the user has set a longer drain timeout than the default.
func (w *Worker) hasLongDrain() bool { return w.opts.DrainTimeout > DefaultDrainTimeout }

// graceOf returns how much longer a handler may run, and the setting that imposes that limit. The caller must hold the
// worker's mutex.
func (w *Worker) graceOf(r *runningHandler, order rest.Stop, now time.Time) (grace time.Duration, setting string) {
	if w.opts.Grace > 0 || r.loop == nil {
		return w.opts.Grace, "its grace of " + w.opts.Grace.String()
	}
	grace, setting = DefaultStepGrace, "the default grace of "+DefaultStepGrace.String()
	leaving := w.state.departure != nil
	if w.hasLongDrain() && (leaving || order.Reason == "moved") {
		grace, setting = w.opts.DrainTimeout-afterLastStep, "the drain timeout of "+w.opts.DrainTimeout.String()
		if leaving {
			grace -= now.Sub(w.state.leftAt)
		}
	}
	if patience := seconds(*cmp.Or(order.PatienceSeconds, new(0.0))); patience > grace && !leaving {
		return patience, "balancing's limit of " + patience.Round(time.Second).String()
	}
	return grace, setting
}

// deadlineOf returns when a stopping handler's context ends: after its grace period, or at the end of the drain if that
// is sooner.
func (w *Worker) deadlineOf(r *runningHandler, order rest.Stop) (deadline time.Time, setting string) {
	now := time.Now()
	if order.Reason == StopLost || r.Token == 0 {
		return now, ""
	}
	grace, setting := w.graceOf(r, order, now)
	deadline = now.Add(grace)
	d := w.state.departure
	if d == nil {
		return deadline, setting
	}
	within, limit := d.Within, "the drain timeout of "
	if within > stopLimit && !w.hasLongDrain() && w.opts.Grace <= stopLimit {
		within, limit = stopLimit, "the stop limit of "
	}
	if end := w.state.leftAt.Add(within); end.Before(deadline) {
		return end, limit + within.String()
	}
	return deadline, setting
}

// askToStop tells a handler to stop, or brings its deadline forward. The caller must hold the worker's mutex.
func (w *Worker) askToStop(r *runningHandler, order rest.Stop) {
	deadline, setting := w.deadlineOf(r, order)
	if r.stopping && !deadline.Before(r.why.Deadline) {
		return
	}
	if !r.stopping || order.Reason == StopLost {
		r.why = Stop{Reason: order.Reason}
	}
	if d := w.state.departure; d != nil && r.why.Reason == stopDrained {
		r.why.Intent = d.Intent
	}
	r.why.Deadline = deadline
	r.limitedBy = setting
	r.stopping = true
	if l := r.loop; l != nil && l.stepping && setting != "" {
		l.record.stopBy = deadline
		l.queueReport(atOnce)
	}
	r.cancelAt(deadline)
	r.ask()
	w.requestHeartbeat()
}

func (r *runningHandler) cancelAt(deadline time.Time) {
	if r.graceTimer != nil {
		r.graceTimer.Stop()
	}
	if left := time.Until(deadline); left > 0 {
		r.graceTimer = time.AfterFunc(left, r.cancel)
	} else {
		r.cancel()
	}
}
