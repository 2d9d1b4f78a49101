package client

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/client/rest"
)

// Worker represents this process in one group. Its methods are safe for concurrent use.
type Worker struct {
	opts     Options
	replicas *replicas
	signals
	lifetimes
	startedAt time.Time
	// farewellBy is the deadline for the final notification. It is set before ended is closed.
	farewellBy time.Time
	running    sync.WaitGroup
	id         atomic.Pointer[string]

	mu    sync.Mutex
	state state
	// shares is nil without Options.Handlers.
	shares *shareSet
}

// signals has the channels that a worker's goroutines wait on.
type signals struct {
	// wake triggers a heartbeat, answered signals a new response to the callbacks, and claimed wakes awaitClaims.
	// resulted signals a heartbeat's response or error to AwaitReplacements, or to the drain of a job.
	wake, answered, claimed, resulted chan struct{}
	// ended is closed when OnDrain has returned. announced is closed when the service has acknowledged the shutdown, or
	// no longer needs to. done is closed when the worker has stopped.
	ended, announced, done chan struct{}
	// joined is closed when heartbeats begin.
	joined  chan struct{}
	refused chan error
}

// lifetimes has the contexts of a worker's goroutines. life lasts until the worker is done or abandoned. beating ends
// with the work, and cancels every request but the final one. staying ends when the drain begins.
type lifetimes struct {
	abandon, stopBeating, leave context.CancelFunc
	life, beating, staying      context.Context //nolint:containedctx // of goroutines, not of a call
}

// state has the content of the next heartbeat, and the latest response.
type state struct {
	subscriptions []string
	labels        map[string]string
	inFlight      *int64
	progress      *int64
	messages      *rest.MessageCounts
	loadFactor    *float64
	isLeader      *bool
	// starting has the subscription that OnClaim is starting right now.
	starting []string
	// granted has the subscriptions that a replacement was given, and is nil for an ordinary worker.
	granted []string
	// changed is closed and replaced when the number in flight changes.
	changed chan struct{}
	shutdownState

	newest  *rest.HeartbeatReply
	seen    Snapshot
	timeout time.Duration
	// readySince is zero while the worker is not ready.
	readySince time.Time
}

// shutdownState tracks the progress of a worker's shutdown.
type shutdownState struct {
	// departure is set when the shutdown begins. workEnded and failure are set when OnDrain has returned. acknowledged
	// is set once the service has accepted a notification.
	departure    *Departure
	leftAt       time.Time
	workEnded    bool
	failure      error
	acknowledged *acknowledgedDeparture
	// finished is true once all work is known to have stopped.
	finished bool
	// leftWith has the subscriptions that the worker served when the drain began. stopping has those that it has served
	// since, and has not handed over yet.
	leftWith, stopping []string
}

// Snapshot is the worker's status, and the state of its connection to the service.
type Snapshot struct {
	// Status is the worker's status in the service's newest response. It is empty before the first response.
	Status PeerStatus
	// Server is the URL of the server that responded last. AnsweredAt is when the last successful heartbeat was sent,
	// or when the worker started if there has been none.
	Server     string
	AnsweredAt time.Time
	// Err is the error of the newest heartbeat, or nil if it succeeded.
	Err error
	// Isolated is true if no heartbeat was answered for longer than the heartbeat timeout. The service may have
	// marked this worker stale, and moved its subscriptions.
	Isolated bool
	// HeartbeatTimeout is the group's timeout, or the default before the first response.
	HeartbeatTimeout time.Duration
	// Draining is true once the worker has begun to shut down.
	Draining bool
}

// Start starts a worker, which runs until ctx ends and then drains. It does not wait for the service.
func Start(ctx context.Context, o Options) (*Worker, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	at, err := newReplicas(o)
	if err != nil {
		return nil, err
	}
	o.Incarnation = orDefault(o.Incarnation, nextIncarnation(o.Group))
	life, abandon := context.WithCancel(context.WithoutCancel(ctx))
	w := &Worker{
		opts: o, replicas: at, lifetimes: lifetimes{abandon: abandon, life: life},
		startedAt: time.Now(),
		signals: signals{
			wake: make(chan struct{}, 1), answered: make(chan struct{}, 1), claimed: make(chan struct{}, 1),
			ended: make(chan struct{}), announced: make(chan struct{}), done: make(chan struct{}),
			joined: make(chan struct{}), refused: make(chan error, 1), resulted: make(chan struct{}, 1),
		},
		state: state{
			subscriptions: unique(o.Subscriptions), labels: maps.Clone(o.Labels), changed: make(chan struct{}),
			timeout: 3 * assumedInterval, seen: Snapshot{AnsweredAt: time.Now()},
		},
	}
	w.beating, w.stopBeating = context.WithCancel(life)
	w.staying, w.leave = context.WithCancel(w.beating)
	if o.Handlers != nil {
		w.shares, _ = newShareSet(&o) // withDefaults has validated the handlers
	}
	w.id.Store(&o.InstanceID)
	if !o.JoinLater {
		close(w.joined)
	}
	w.running.Go(func() { w.sendHeartbeats(life) })
	w.running.Go(func() { w.runCallbacks(life) })
	w.running.Go(func() { w.drain(life, ctx.Done()) })
	if o.OnClaim != nil {
		w.running.Go(func() { w.awaitClaims(w.staying) })
	}
	if o.TakeOver != nil {
		w.running.Go(func() { w.takeOver(w.staying) })
	}
	go func() {
		w.running.Wait()
		abandon()
		at.http.CloseIdleConnections()
		close(w.done)
	}()
	return w, nil
}

// Join begins the heartbeats of a worker with Options.JoinLater. It does nothing once the worker is leaving.
func (w *Worker) Join() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.state.departure == nil && !w.HasJoined() {
		close(w.joined)
	}
}

// HasJoined reports whether the worker has begun its heartbeats.
func (w *Worker) HasJoined() bool { return isClosed(w.joined) }

// Done is closed when the worker has stopped and sent its final message.
func (w *Worker) Done() <-chan struct{} { return w.done }

// Draining is closed when the worker begins to leave, because its context has ended, an operator has asked for it, or
// Drain or Abandon was called.
func (w *Worker) Draining() <-chan struct{} { return w.staying.Done() }

// Announced is closed when the service has acknowledged the worker's shutdown notification, or when the worker has
// stopped without that.
func (w *Worker) Announced() <-chan struct{} { return w.announced }

// Abandon ends the worker at once, without a notification, as a crash would. Done is closed soon after.
func (w *Worker) Abandon() {
	w.mu.Lock()
	defer w.mu.Unlock() // Campaign checks and starts under the same lock
	w.abandon()
}

// Drain begins the worker's shutdown. Only the first call has an effect, and the end of Start's context counts as a
// call.
func (w *Worker) Drain(d Departure) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.state.departure != nil {
		return
	}
	d.Intent = orDefault(d.Intent, w.state.stopIntent(&d))
	w.state.departure = &d
	w.state.leftAt = time.Now()
	w.state.leftWith = unique(slices.Concat(w.state.subscriptions, w.state.starting))
	w.state.stopping = slices.Clone(w.state.leftWith)
	w.leave()
}

// Snapshot returns the worker's current status.
func (w *Worker) Snapshot() Snapshot {
	w.mu.Lock()
	defer w.mu.Unlock()
	s := w.state.seen
	s.Isolated = time.Since(s.AnsweredAt) > w.state.timeout
	s.HeartbeatTimeout = w.state.timeout
	s.Draining = w.state.departure != nil
	return s
}

// Subscriptions returns the subscriptions that the worker reports.
func (w *Worker) Subscriptions() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.state.subscriptions)
}

// SetSubscriptions replaces the subscriptions that the worker reports.
func (w *Worker) SetSubscriptions(names []string) {
	w.withLock(func(s *state) { s.subscriptions = unique(names) })
	w.requestHeartbeat()
}

// Serve adds subscriptions to those that the worker reports.
func (w *Worker) Serve(names ...string) {
	w.withLock(func(s *state) { s.subscriptions = unique(append(s.subscriptions, names...)) })
	w.requestHeartbeat()
}

// Cease removes subscriptions from the worker's heartbeats. Unless another worker reports one within the heartbeat
// timeout, it becomes an orphan.
func (w *Worker) Cease(names ...string) {
	w.withLock(func(s *state) {
		s.subscriptions = slices.DeleteFunc(s.subscriptions, func(n string) bool { return slices.Contains(names, n) })
	})
	w.requestHeartbeat()
}

// HandOver is like Cease, for subscriptions whose work has stopped completely. Call it from OnDrain, so that their next
// owner can begin without waiting for the rest of the drain.
func (w *Worker) HandOver(names ...string) {
	w.Cease(names...)
	w.withLock(func(s *state) {
		s.stopping = slices.DeleteFunc(s.stopping, func(n string) bool { return slices.Contains(names, n) })
	})
	w.requestHeartbeat()
}

// Lost returns the subscriptions that this worker has reported although another process has taken them over, according
// to the newest response.
func (w *Worker) Lost() []Loss {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.state.newest == nil {
		return nil
	}
	return slices.Clone(w.state.newest.Lost)
}

// SetInFlight sets how many units of work the worker is busy with. The next heartbeat reports it.
func (w *Worker) SetInFlight(n int64) { w.withLock(func(s *state) { s.setInFlight(n) }) }

// AddInFlight adds n to the number of units of work in flight.
func (w *Worker) AddInFlight(n int64) {
	w.withLock(func(s *state) {
		if s.inFlight != nil {
			s.setInFlight(*s.inFlight + n)
			return
		}
		s.setInFlight(n)
	})
}

// setInFlight sets the number of units of work in flight. The caller must hold the worker's mutex.
func (s *state) setInFlight(n int64) {
	s.inFlight = clampCount(n)
	close(s.changed)
	s.changed = make(chan struct{})
}

// SetProgress sets a count of finished work. The service uses it to detect a stuck worker.
func (w *Worker) SetProgress(n int64) { w.withLock(func(s *state) { s.progress = clampCount(n) }) }

// SetMessages sets how many messages have succeeded since the process began, and how many were given up. A retry counts
// as neither. The service raises an alarm if most keep failing.
func (w *Worker) SetMessages(succeeded, failed int64) {
	w.withLock(func(s *state) {
		s.messages = &rest.MessageCounts{Succeeded: clampCount(succeeded), Failed: clampCount(failed)}
	})
}

// SetLoadFactor sets the worker's load, where 1 means fully loaded. A negative or non-finite value stops the load from
// being reported.
func (w *Worker) SetLoadFactor(f float64) {
	w.withLock(func(s *state) { s.loadFactor = loadFactor(f) })
}

// SetIsLeader sets whether the worker leads its own group. The service only displays that flag.
func (w *Worker) SetIsLeader(leads bool) { w.withLock(func(s *state) { s.isLeader = new(leads) }) }

// SetLabels replaces the labels.
func (w *Worker) SetLabels(labels map[string]string) {
	w.withLock(func(s *state) { s.labels = maps.Clone(labels) })
}

func (w *Worker) withLock(change func(*state)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&w.state)
}

// requestHeartbeat asks for a heartbeat before the next one is due.
func (w *Worker) requestHeartbeat() { trySignal(w.wake) }

func trySignal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// unique removes duplicates, and keeps the order of first occurrences. It never returns nil, because an empty list
// differs from a missing one in the API.
func unique(names []string) []string {
	kept := make([]string, 0, len(names))
	seen := make(map[string]bool, len(names))
	for _, n := range names {
		if !seen[n] {
			kept = append(kept, n)
			seen[n] = true
		}
	}
	return kept
}
