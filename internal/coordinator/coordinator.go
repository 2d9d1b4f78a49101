package coordinator

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/trace"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/presence"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Coordinator is a replica's. It has something to say only while the replica leads.
type Coordinator struct {
	opts     Options
	rules    rules.Rules
	ledger   *ledger.Ledger
	presence *presence.Presence
	// leases are those of elections: who holds one is to be heard, like a peer.
	leases *presence.Presence
	// progress is that of peers with work in flight that count it: without any, they are silent here.
	progress *presence.Presence
	term     term
	// broken says why the store cannot be used at all.
	broken  chan error
	intake  intake
	around  surroundings
	signals signals
	// delivered are the assignments that were handed out, until that is recorded.
	delivered ids
	// assigned are those that the bus is to tell of.
	assigned chan *state.Assignment
	placing
}

// placing is what the leader keeps in memory for held heartbeats, work and placement.
type placing struct {
	holds  holds
	breaks breaks
	lags   *presence.Lags
	// disconnects times the peers whose held heartbeats broke, stalls the positions that do not move.
	disconnects, stalls *presence.Presence
	// moving are stalls that have ended, until that is recorded. owed are the addressees of lists on the bus.
	moving, owed ids
	listsOwed    ports.Broadcast
	copying      sync.Mutex
}

// term is the newest one of this replica.
type term struct {
	// writing is held by who begins or leads it; begun is its name while it is begun and not led yet.
	writing sync.Mutex
	begun   string
	epoch   atomic.Uint64
	// loading is when the load of the store began; nil while none runs.
	loading atomic.Pointer[time.Time]
	// serving: it is led.
	serving atomic.Bool
	started ports.Broadcast
	// announced is the epoch of the last leader.changed.
	announced uint64
	// silent are peers that are to be concluded on: a mass of them is more than one entry.
	silent []timedOut
	// peers has the newest record of each by its name: a heartbeat finds its own as quickly in a large fleet.
	peers peerCache
}

type peerCache struct {
	mu     sync.RWMutex
	byName map[string]*state.Peer
}

func (c *peerCache) get(name string) *state.Peer {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.byName[name]
}

func (c *peerCache) update(change func(map[string]*state.Peer)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(c.byName)
}

// intake counts what this replica receives, and tracks its outages.
type intake struct {
	// beats counts heartbeats, and renewals those of leases, for who watches them.
	beats, renewals atomic.Uint64
	// busAway: nobody is heard over the bus. grace is until when nobody turns stale, after an interruption.
	busAway atomic.Bool
	grace   atomic.Int64
}

// ids are added by many, again and again, and taken by the writer.
type ids struct {
	mu  sync.Mutex
	set map[string]struct{}
}

func (i *ids) add(more ...string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.set == nil {
		i.set = map[string]struct{}{}
	}
	for _, id := range more {
		i.set[id] = struct{}{}
	}
}

func (i *ids) take() []string {
	i.mu.Lock()
	defer i.mu.Unlock()
	taken := slices.Sorted(maps.Keys(i.set))
	clear(i.set)
	return taken
}

// New returns a coordinator that knows what is stored once it leads.
func New(o Options) *Coordinator {
	o.setDefaults()
	c := &Coordinator{
		opts: o, presence: presence.New(o.Now), leases: presence.New(o.Now), progress: presence.New(o.Now),
		rules: o.Rules, broken: make(chan error, 1), assigned: make(chan *state.Assignment, 1000),
	}
	c.lags, c.disconnects, c.stalls = presence.NewLags(), presence.New(o.Now), presence.New(o.Now)
	c.around.since, c.term.peers.byName = o.Now(), map[string]*state.Peer{}
	c.ledger = ledger.New(ledger.Options{
		Store: o.Store, Reconcile: c.conclude, Recipients: c.rules.Recipients, Stored: c.onStored,
		Leads: o.Elector.IsLeader, Appended: o.Metrics.Commit, Logger: o.Logger,
	})
	return c
}

// Begin is the EpochSource. It loads the store and gives every known peer one full timeout.
func (c *Coordinator) Begin(ctx context.Context, session string) (epoch uint64, err error) {
	c.term.writing.Lock()
	defer c.term.writing.Unlock()
	c.term.begun = ""
	c.term.loading.Store(new(c.opts.Now()))
	defer c.term.loading.Store(nil)
	c.presence.Forget()
	c.leases.Forget()
	c.progress.Forget()
	c.disconnects.Forget()
	c.stalls.Forget()
	c.lags.Forget()
	c.owed.take() // these lists would answer heartbeats that the reloaded store may lack
	c.term.silent = nil
	c.term.peers.update(func(all map[string]*state.Peer) { clear(all) })
	if epoch, err = c.ledger.Begin(ctx, session); err != nil {
		if errors.Is(err, ledger.ErrCorrupt) {
			select {
			case c.broken <- err:
			default:
			}
		}
		return 0, err
	}
	c.term.epoch.Store(epoch)
	c.term.begun = session
	for name, p := range c.ledger.View().Peers.All() {
		c.track(name, p)
	}
	if c.ledger.View().Groups().Len > 0 {
		c.grantGrace()
	}
	for name, e := range c.ledger.View().Elections.All() {
		if e.Active() {
			c.leases.Expect(name, e.TTL)
		}
	}
	c.wakeAll()
	return epoch, nil
}

// Run leads whenever the elector says so, until ctx ends or the store turns out damaged.
func (c *Coordinator) Run(ctx context.Context) error {
	for {
		elected := c.opts.Elector.Changed()
		fence, leads := c.opts.Elector.Fence()
		var again <-chan time.Time
		if leads {
			if err := c.serve(ctx, fence.Session); ctx.Err() == nil {
				c.opts.Logger.Warn("the term ended", "error", err)
			}
			again = time.After(beginAgain)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case err := <-c.broken:
			return err
		case <-elected:
		case <-again:
		}
	}
}

// beginAgain is after how long a replica that still leads begins another term when one failed.
const beginAgain = 100 * time.Millisecond

func (c *Coordinator) serve(ctx context.Context, session string) error {
	c.term.writing.Lock()
	begun := c.term.begun == session
	c.term.writing.Unlock()
	if !begun { // or its last term ended with an entry that could not be stored
		if _, err := c.Begin(ctx, session); err != nil {
			return err
		}
	}
	c.opts.Logger.Info("leading", "identity", c.opts.Elector.Identity(), "epoch", c.term.epoch.Load())
	return c.Lead(ctx)
}

// Loading reports whether this replica has been loading the store for a second or more. Requests wait out less.
func (c *Coordinator) Loading() bool {
	began := c.term.loading.Load()
	return began != nil && c.opts.Now().Sub(*began) >= time.Second
}

// Serves reports whether this replica leads, and has taken up what is stored.
func (c *Coordinator) Serves() bool { return c.term.serving.Load() && c.opts.Elector.IsLeader() }

// Started returns a channel that is closed when this replica next begins to serve.
func (c *Coordinator) Started() <-chan struct{} { return c.term.started.Changed() }

// The writer looks at what is due every tick at least, and presence at the time, by which a pause of this
// process is noticed.
const tick, clockTick = 50 * time.Millisecond, 100 * time.Millisecond

// Lead serves the term that was begun, until ctx ends or another replica leads.
func (c *Coordinator) Lead(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	var beside sync.WaitGroup
	beside.Go(func() { c.runClock(ctx) })
	beside.Go(func() { c.stepDownOnFailingWrites(ctx); cancel() })
	beside.Go(func() { c.publish(ctx) })
	beside.Go(func() { c.publishLists(ctx) })
	beside.Go(func() { c.autoAssign(ctx) })
	defer func() { cancel(); beside.Wait() }()
	c.term.writing.Lock()
	defer c.term.writing.Unlock()
	c.term.begun = ""
	c.term.serving.Store(true)
	defer c.term.serving.Store(false)
	c.term.started.Notify()
	return c.ledger.Lead(ctx, c.untilDue, c.opts.Now)
}

// untilDue is how long the writer may wait: whoever falls silent, or has drained long enough, is told of
// within milliseconds.
func (c *Coordinator) untilDue() time.Duration {
	wait, now := c.leases.UntilExpiry(c.presence.UntilExpiry(tick)), c.opts.Now()
	for p := range c.View().Peers.DrainExpired(now.Add(wait)) {
		wait = p.Drain.Deadline.Sub(now)
		break
	}
	return max(wait, time.Millisecond)
}

func (c *Coordinator) runClock(ctx context.Context) {
	clock := time.NewTicker(clockTick)
	defer clock.Stop()
	for {
		select {
		case <-clock.C:
			c.Tick()
		case <-ctx.Done():
			return
		}
	}
}

// publish tells the bus of assignments. Their targets find them in their heartbeats' answers, too.
func (c *Coordinator) publish(ctx context.Context) {
	for {
		select {
		case a := <-c.assigned:
			err := c.opts.Bus.PublishAssignment(ctx, model.Assignment{
				ID: a.ID, Group: a.Group, TargetInstanceID: a.Target, Subscriptions: a.Subscriptions,
				SourceInstanceID: a.Source, AssignedAt: a.AssignedAt, Priority: a.Priority,
			})
			if err != nil {
				c.opts.Logger.Warn("assignment not published", "assignment_id", a.ID, "error", err)
			}
		case <-ctx.Done():
			return
		}
	}
}

// Tick keeps the clock of presence.
func (c *Coordinator) Tick() {
	now := c.opts.Now()
	if missed := c.presence.Tick(now); missed > 0 {
		if c.presence.Excuse(missed) {
			c.grantGrace()
		}
		c.disconnects.Forget() // workers gave up on this process, and their connections broke for that
		c.opts.Metrics.Paused()
		c.opts.Logger.Warn("process was paused", "gap_seconds", missed.Seconds())
	}
	c.leases.Tick(now)
	c.progress.Tick(now)
	c.disconnects.Tick(now)
	c.stalls.Tick(now)
}

// Turn makes one entry of what waits and what is due; Lead does nothing else.
func (c *Coordinator) Turn(ctx context.Context) error { return c.ledger.Turn(ctx, c.opts.Now()) }

// View is the newest state that is stored.
func (c *Coordinator) View() *state.State { return c.ledger.View() }

// Watch is View, with a channel that is closed when there is a newer one.
func (c *Coordinator) Watch() (*state.State, <-chan struct{}) { return c.ledger.Watch() }

// The lanes of the commands that name no group. No group has such a name.
const operatorLane, deliveryLane = "\x00operator", "\x00delivery"

var errSlow = errors.New("the store does not answer")

// do makes a change, and returns what it answers once that is stored. lane is the group that it is for, so that one
// group's backlog does not delay another's; see also operatorLane.
func do[T any](ctx context.Context, c *Coordinator, lane string, change func(*state.Draft) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, c.opts.Patience, errSlow)
	defer cancel()
	answer := new(T)                                 // who gave up waiting must not read it: the writer may be at it
	if trace.SpanContextFromContext(ctx).IsValid() { // nobody traces others
		var span trace.Span
		ctx, span = c.opts.Tracer.Start(ctx, "store entry")
		defer span.End()
	}
	cause, actor := traceparent(ctx), c.opts.Actor(ctx)
	err := c.ledger.Do(ctx, lane, func(d *state.Draft) (refused error) {
		d.Cause, d.Actor = cause, actor
		defer func() { d.Cause, d.Actor = "", "" }()
		*answer, refused = change(d)
		return refused
	})
	var none T
	switch {
	case err == nil:
		return *answer, nil
	case errors.Is(err, ledger.ErrDeposed) && !errors.Is(err, ledger.ErrInDoubt):
		return none, model.ErrNotLeading
	case errors.Is(err, ledger.ErrInDoubt), errors.Is(err, ledger.ErrBusy), errors.Is(err, ledger.ErrUnavailable):
		return none, fmt.Errorf("%w: %w", model.ErrUnavailable, err)
	}
	return none, err
}

// Change makes a change, and returns once that is stored.
func (c *Coordinator) Change(ctx context.Context, change func(*state.Draft) error) error {
	return c.changeIn(ctx, operatorLane, change)
}

func (c *Coordinator) changeIn(ctx context.Context, lane string, change func(*state.Draft) error) error {
	_, err := do(ctx, c, lane, func(d *state.Draft) (struct{}, error) { return struct{}{}, change(d) })
	return err
}

// made is a record that there is now, and whether the request made it.
type made[T any] struct {
	record  T
	created bool
}
