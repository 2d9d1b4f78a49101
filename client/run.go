package client

import (
	"context"
	"math"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// Handler serves one subscription until it is asked to stop, and returns when it has stopped: the next owner waits for
// that. If it returns earlier or panics, the service gives the subscription to another worker after a growing wait.
type Handler func(ctx context.Context, share *Share) error

// Share is one subscription that this worker owns.
type Share struct {
	Subscription string
	// Index is the subscription's number within its range, such as "3" for invoices-3 of invoices-{0..15}. It is "" for
	// a plain name.
	Index string
	// Config is the JSON config of the subscription's member, or "". It never changes, because a new config restarts
	// the handler.
	Config string
	// Token is the fencing token. Store it before you read the subscription's position, and send it with each write.
	// With Options.Staged, it is 0 until Own has returned.
	Token int64

	w *Worker
	// granted is the fencing token, even before Own is called. It is 0 while the previous owner still serves.
	granted int64
	// ownable is closed when granted is set. awaited is true once Own was called.
	ownable chan struct{}
	awaited bool
	// starting is true for a staged share until it is ready.
	starting bool
	reports  int64
	work     rest.Work
	deadline time.Time
	// checkpoint is nil while the share is being prepared.
	checkpoint *checkpoint
	// asked is closed when the handler should stop, and cancelled is closed when its context ends. limitedBy names the
	// setting that determines the time between the two.
	asked, cancelled <-chan struct{}
	limitedBy        string
	why              Stop
	// loop is nil unless the handler is a step. unproved is true until a step that was due at the start has succeeded.
	loop     *stepLoop
	unproved bool
	nextIn   *time.Duration
}

// Own says that a staged handler has loaded what it can, and returns the fencing token once the previous owner has
// stopped. That owner may have written meanwhile, so read the subscription's position only afterwards. Before Own, the
// handler must not write. It returns an error if ctx has ended.
func (s *Share) Own(ctx context.Context) (token int64, err error) {
	if err := ctx.Err(); err != nil {
		return 0, err
	}
	if s.w == nil || !s.w.opts.Staged {
		return s.Token, nil
	}
	s.w.withLock(func(*state) {
		s.awaited = true
		if s.granted == 0 && s.w.limitsConcurrentLoads() { // this handler has finished loading, so another may begin
			s.w.reconcileHandlers()
		}
	})
	s.w.requestHeartbeat()
	select {
	case <-ctx.Done():
		return 0, ctx.Err()
	case <-s.ownable:
	}
	s.w.withLock(func(*state) {
		s.Token = s.granted
		token = s.granted
	})
	return token, nil
}

// Ready ends the start of a staged handler: the subscription counts as served from now on. It panics before Own.
func (s *Share) Ready() {
	if s.w == nil {
		return
	}
	owned := false
	s.w.withLock(func(*state) { owned = s.endStart() })
	if !owned {
		panic("client: Share.Ready was called before Share.Own")
	}
}

// endStart marks a staged handler as started. It returns false if Own has not been called. The caller must hold the
// worker's mutex.
func (s *Share) endStart() (owned bool) {
	owned = s.Token != 0
	if owned && s.starting {
		s.starting = false
		s.w.reconcileHandler(s.Subscription)
	}
	return owned
}

// Deadline is when the next owner may start although the handler has not returned. There is one only after the worker
// was cut off from the service, in a workload with when_cut_off: stop.
func (s *Share) Deadline() (deadline time.Time, ok bool) {
	if s.w != nil {
		s.w.mu.Lock()
		defer s.w.mu.Unlock()
	}
	return s.deadline, !s.deadline.IsZero()
}

// Report reports the subscription's progress. behind is the age of the oldest unhandled message, or 0 if there is none.
// The values are only sent with the next heartbeat, so Report may be called for every message. After Own, it implies
// Ready.
func (s *Share) Report(position int64, behind time.Duration) {
	if s.w == nil { // a handler's unit tests create shares without a worker
		return
	}
	s.w.withLock(func(*state) {
		s.countReport()
		s.work.Position = &position
		s.work.BehindSeconds = new(behind.Seconds())
		s.endStart()
	})
}

// countReport counts a sign of progress. The caller must hold the worker's mutex.
func (s *Share) countReport() {
	s.reports++
	s.work.Reports = new(s.reports)
	if l := s.loop; l != nil && l.stepping && l.slots != nil {
		l.slots.moves.Add(1)
	}
}

// describeWork returns the share's progress for a heartbeat. The service detects a stall by a count of reports that
// stops growing, so each heartbeat counts a report for a step that is waiting normally. The count is omitted once the
// service knows that it is a step, unless the step reports a position. The caller must hold the worker's mutex.
func (s *Share) describeWork() rest.Work {
	if s.loop == nil || !s.loop.isWaitingNormally() {
		return s.work
	}
	s.countReport()
	known := s.checkpoint.settled > 0 && s.checkpoint.refusal == ""
	if known && s.work.Position == nil {
		return rest.Work{Load: s.work.Load}
	}
	return s.work
}

// maxLoad is the largest load that the service accepts.
const maxLoad = 1e15

// Load says what the subscription costs now, such as its events a second, in a unit that the whole group shares. The
// service then balances the workers' loads instead of their counts. The value holds until the next call. NaN and
// infinities are ignored.
func (s *Share) Load(load float64) {
	if s.w != nil && !math.IsNaN(load) && !math.IsInf(load, 0) {
		s.w.withLock(func(*state) { s.work.Load = new(min(max(load, 0), maxLoad)) })
	}
}

// Run serves the subscriptions that the service gives to this process, until ctx ends and they are handed over.
// The keys of handlers are names, ranges such as "invoices-{0..15}", or open ranges such as "tenant-{..}": see Members.
// Start the program as often as you like: each name has one owner at a time.
//
// InstanceID defaults to DefaultInstanceID. Run returns an error only for wrong options, and if the service refuses the
// first heartbeat.
func Run(ctx context.Context, o Options, handlers map[string]Handler) error {
	o.Handlers = handlers
	o.InstanceID = orDefault(o.InstanceID, DefaultInstanceID())
	if o.Handlers == nil {
		o.Handlers = map[string]Handler{} // so that Start returns the error for a missing handler
	}
	w, err := Start(ctx, o)
	if err != nil {
		return err
	}
	select {
	case err = <-w.Refused():
		w.Abandon()
	case <-w.Done():
	}
	<-w.Done()
	return err
}

// Refused delivers the error if the service refuses the first heartbeat of a worker with Handlers, such as for a wrong
// token. The worker keeps trying all the same.
func (w *Worker) Refused() <-chan error { return w.refused }

func (w *Worker) deliverRefusal(refused error) {
	select {
	case w.refused <- refused:
	default:
	}
}
