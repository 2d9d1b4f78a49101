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

// Worker is one process' part in its group. Its methods may be called from any goroutine.
type Worker struct {
	opts     Options
	replicas *replicas
	signals
	lifetimes
	// farewellBy is set when ended is closed.
	farewellBy time.Time
	running    sync.WaitGroup
	id         atomic.Pointer[string]

	mu    sync.Mutex
	state state
	// shares is nil without Options.Handlers.
	shares *shareSet
}

// signals are what a worker's goroutines wait for.
type signals struct {
	// wake triggers a heartbeat, answered signals a new response to the callbacks, and claimed wakes awaitClaims.
	wake, answered, claimed chan struct{}
	// ended is closed when OnDrain has returned, announced when the departure was acknowledged or need not be any more,
	// done at the end.
	ended, announced, done chan struct{}
	// joined is closed when heartbeats begin.
	joined  chan struct{}
	refused chan error
}

// spans are the lifetimes of a worker's goroutines. abandon ends life, and so everything. beating ends with the work,
// and with it every request but the last. staying ends when the drain begins.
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
	loadFactor    *float64
	isLeader      *bool
	// starting is what OnClaim is beginning now.
	starting []string
	// changed is closed and replaced when the number in flight changes.
	changed chan struct{}
	shutdownState

	newest  *rest.HeartbeatReply
	seen    Snapshot
	timeout time.Duration
	// readySince is zero while the worker is not ready.
	readySince time.Time
}

// leaving is how a worker leaves.
type shutdownState struct {
	// departure is set once it does, workEnded once OnDrain has returned, with its error. acknowledged is what the
	// service acknowledged of it.
	departure    *Departure
	leftAt       time.Time
	workEnded    bool
	failure      error
	acknowledged *acknowledgedDeparture
	// finished: all work is known to have stopped.
	finished bool
	// leftWith is what it served when the drain began, stopping what it has served since and not handed over.
	leftWith, stopping []string
}

// Snapshot is the worker's status, and the state of its connection to the service.
type Snapshot struct {
	// Status is from the service's newest response; empty before the first response.
	Status PeerStatus
	// Server is the one that answered last, AnsweredAt when the newest heartbeat was sent that was answered; before the
	// first response, when the worker started.
	Server     string
	AnsweredAt time.Time
	// Err is why the newest heartbeat was not answered; nil when it was.
	Err error
	// Isolated is true if no heartbeat was answered for longer than the heartbeat timeout. The service may have
	// marked this worker stale, and moved its subscriptions.
	Isolated bool
	// Draining: the worker leaves.
	Draining bool
}

// Start begins the worker's life, which lasts until ctx ends and the drain after it. It does not wait for the service.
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
		signals: signals{
			wake: make(chan struct{}, 1), answered: make(chan struct{}, 1), claimed: make(chan struct{}, 1),
			ended: make(chan struct{}), announced: make(chan struct{}), done: make(chan struct{}),
			joined: make(chan struct{}), refused: make(chan error, 1),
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
	if w.state.departure == nil && !w.hasJoined() {
		close(w.joined)
	}
}

func (w *Worker) hasJoined() bool { return isClosed(w.joined) }

// Done is closed when the worker has ended, its last message included.
func (w *Worker) Done() <-chan struct{} { return w.done }

// Draining is closed when the worker begins to leave: its context ended, an operator asked, or Drain was called; and
// when it was abandoned.
func (w *Worker) Draining() <-chan struct{} { return w.staying.Done() }

// Announced is closed when the service has acknowledged that the worker leaves, or the worker has ended without that.
func (w *Worker) Announced() <-chan struct{} { return w.announced }

// Abandon ends the worker at once, without a notification, as a crash would. Done is closed soon after.
func (w *Worker) Abandon() {
	w.mu.Lock()
	defer w.mu.Unlock() // Campaign checks and starts under the same lock
	w.abandon()
}

// Drain begins the drain. Only the first call counts, and the end of Start's context is one.
func (w *Worker) Drain(d Departure) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.state.departure != nil {
		return
	}
	d.Intent = orDefault(d.Intent, Graceful)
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
	s.Draining = w.state.departure != nil
	return s
}

// Subscriptions are what the worker reports.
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

// Serve adds to what the worker serves.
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

// HandOver is Cease for subscriptions whose work has stopped completely. Call it from OnDrain: their next owner then
// begins without waiting for the rest of the drain.
func (w *Worker) HandOver(names ...string) {
	w.Cease(names...)
	w.withLock(func(s *state) {
		s.stopping = slices.DeleteFunc(s.stopping, func(n string) bool { return slices.Contains(names, n) })
	})
	w.requestHeartbeat()
}

// Lost returns what the newest answered heartbeat reported although another process has taken it over.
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

// AddInFlight changes that number by n.
func (w *Worker) AddInFlight(n int64) {
	w.withLock(func(s *state) {
		if s.inFlight != nil {
			s.setInFlight(*s.inFlight + n)
			return
		}
		s.setInFlight(n)
	})
}

// setInFlight needs the lock.
func (s *state) setInFlight(n int64) {
	s.inFlight = clampCount(n)
	close(s.changed)
	s.changed = make(chan struct{})
}

// SetProgress sets a count of finished work. The service uses it to detect a stuck worker.
func (w *Worker) SetProgress(n int64) { w.withLock(func(s *state) { s.progress = clampCount(n) }) }

// SetLoadFactor sets the worker's load, where 1 means fully loaded. A negative or non-finite value stops the load from
// being reported.
func (w *Worker) SetLoadFactor(f float64) {
	w.withLock(func(s *state) { s.loadFactor = loadFactor(f) })
}

// SetIsLeader sets whether the worker leads its own group. The service only shows it.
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

// hurry asks for a heartbeat before the next one is due.
func (w *Worker) requestHeartbeat() { trySignal(w.wake) }

func trySignal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// unique folds duplicates, in the first one's place; it never returns nil, because an empty list differs from none.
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
