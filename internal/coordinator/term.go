package coordinator

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/query"
)

// term is the state of this replica's current or latest period of leadership.
type term struct {
	// This mutex is held while the store is being loaded, and while the ledger's writer runs. So the two never overlap.
	writing sync.Mutex
	// loadedSession is the id of the leadership session for which the store has just been loaded, or "". The
	// coordinator uses it to avoid loading the store twice.
	loadedSession string
	epoch         atomic.Uint64
	// loading is when the current load of the store began, or nil.
	loading atomic.Pointer[time.Time]
	// serving is true while Lead runs.
	serving atomic.Bool
	started ports.Broadcast
}

// Begin loads the store when this replica is elected, and returns the new epoch. It restarts the heartbeat timeout of
// every known peer.
func (c *Coordinator) Begin(ctx context.Context, session string) (epoch uint64, err error) {
	c.term.writing.Lock()
	defer c.term.writing.Unlock()
	c.term.loadedSession = ""
	c.term.loading.Store(new(c.opts.Now()))
	defer c.term.loading.Store(nil)
	c.monitor.Reset()
	c.outbox.Reset()
	c.reports.reset()
	c.saves.reset()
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
	c.term.loadedSession = session
	c.monitor.Begin(c.View())
	c.reader.WakeAll()
	return epoch, nil
}

// Run leads whenever this replica is elected. It returns when ctx ends, or with an error if the store is corrupt.
func (c *Coordinator) Run(ctx context.Context) error {
	// leaderless is since when this replica has known no leader that serves, or zero.
	var leaderless time.Time
	for {
		elected := c.opts.Elector.Changed()
		fence, leads := c.opts.Elector.Fence()
		var again <-chan time.Time
		if leader := c.opts.Elector.CurrentLeader(); leader != "" && leader != c.opts.Elector.Identity() {
			leaderless = time.Time{}
			c.monitor.RecordStoreFault("")
		} else if leaderless.IsZero() {
			leaderless = c.opts.Now()
		}
		if leads {
			err := c.load(ctx, fence.Session)
			if err == nil {
				err = c.serve(ctx, leaderless)
				leaderless = c.opts.Now()
			}
			if ctx.Err() == nil {
				c.opts.Logger.Warn("the term ended", "error", err)
				c.noteStoreFault()
			}
			again = time.After(beginAgain)
		} else if !leaderless.IsZero() {
			c.noteStoreFault()
			again = time.After(time.Second)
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

// beginAgain is how long the leader waits after a store error before it reloads the store and serves again.
const beginAgain = 100 * time.Millisecond

// load loads the store, unless that has just been done for this session. After a failed write, it must be loaded again.
func (c *Coordinator) load(ctx context.Context, session string) (err error) {
	c.term.writing.Lock()
	begun := c.term.loadedSession == session
	c.term.writing.Unlock()
	if !begun {
		_, err = c.Begin(ctx, session)
	}
	return err
}

func (c *Coordinator) serve(ctx context.Context, leaderlessSince time.Time) error {
	if c.View().Groups().Len > 0 {
		c.monitor.RecordLeaderless(leaderlessSince)
	}
	c.opts.Logger.Info("leading", "identity", c.opts.Elector.Identity(), "epoch", c.term.epoch.Load())
	return c.Lead(ctx)
}

// Loading reports whether this replica has been loading the store for a second or more. A shorter load is not reported,
// so that requests wait for it instead of failing.
func (c *Coordinator) Loading() bool {
	began := c.term.loading.Load()
	return began != nil && c.opts.Now().Sub(*began) >= time.Second
}

// Serves reports whether this replica leads and has loaded the store.
func (c *Coordinator) Serves() bool { return c.term.serving.Load() && c.opts.Elector.IsLeader() }

// Started returns a channel that is closed when this replica next becomes ready to handle requests as the leader.
func (c *Coordinator) Started() <-chan struct{} { return c.term.started.Changed() }

// Lead runs the ledger's writer and the background work of the term that Begin has loaded. It returns when ctx ends or
// another replica leads.
func (c *Coordinator) Lead(ctx context.Context) error {
	var background sync.WaitGroup
	defer background.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	background.Go(func() { c.tickUntilDone(ctx) })
	background.Go(func() {
		defer cancel()
		c.stepDownOnFailingWrites(ctx)
	})
	background.Go(func() { c.outbox.Run(ctx) })
	background.Go(func() { c.autoAssign(ctx) })
	background.Go(func() { c.reader.KeepHistory(ctx) })
	if c.opts.TokenFile != nil {
		background.Go(func() { c.followTokenFile(ctx) })
	}

	c.term.writing.Lock()
	defer c.term.writing.Unlock()
	c.term.loadedSession = ""
	c.term.serving.Store(true)
	defer c.term.serving.Store(false)
	c.term.started.Notify()
	return c.ledger.Lead(ctx, c.monitor.UntilDue, c.opts.Now)
}

func (c *Coordinator) tickUntilDone(ctx context.Context) {
	clock := time.NewTicker(monitor.TickEvery)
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

// Tick advances the clock of all timeouts. A leading replica calls it every 100 ms. Tests that control time call it
// themselves.
func (c *Coordinator) Tick() {
	// A term outlasts an outage of the store if a write is being retried. Until the leader has renewed its lock, it
	// refuses all heartbeats, so that time must not count against the workers.
	if !c.opts.Elector.IsLeader() {
		c.monitor.CallerRefused(monitor.NoLeader)
	}
	if c.ledger.StoreOutage() != nil || !c.opts.Elector.IsLeader() {
		c.noteStoreFault()
	}
	c.monitor.Tick()
	c.monitor.RecordWriterDelay(c.writerDelay())
}

// noteStoreFault tells the monitor if the store is unavailable.
func (c *Coordinator) noteStoreFault() {
	if reason, _ := c.findStoreFault(true); reason != "" {
		c.monitor.RecordStoreFault(reason)
	}
}

// writerDelay returns how long the oldest command has waited for the writer. It returns 0 during an outage of the
// store, which is handled separately from overload.
func (c *Coordinator) writerDelay() time.Duration {
	if c.ledger.StoreOutage() != nil {
		return 0
	}
	return c.ledger.QueueDelay()
}

// Turn applies the queued commands and the expired timeouts, and stores the result as one ledger entry. It is for tests
// that control time.
func (c *Coordinator) Turn(ctx context.Context) error { return c.ledger.WriteEntry(ctx, c.opts.Now()) }

// Leader returns which replica leads, and its epoch.
func (c *Coordinator) Leader() query.Leader {
	e := c.opts.Elector
	return query.Leader{
		Identity: e.CurrentLeader(), IsLeader: e.IsLeader(), Epoch: max(c.term.epoch.Load(), e.Epoch()),
		Replica: e.Identity(),
	}
}

// Handoff releases leadership, so that another replica can take over. It returns false if this replica did not lead.
func (c *Coordinator) Handoff(ctx context.Context) (bool, error) {
	if !c.opts.Elector.IsLeader() {
		return false, nil
	}
	c.auditAction(ctx, model.Change{Kind: "replica", Name: c.opts.Elector.Identity()})
	if err := c.opts.Elector.Release(ctx); err != nil {
		return false, fmt.Errorf("hand leadership over: %w", err)
	}
	c.opts.Logger.Info("leadership handed over", "identity", c.opts.Elector.Identity())
	return true, nil
}

// Replicas returns all registered replicas of a cluster. A standalone service has no cluster, so it returns nil.
func (c *Coordinator) Replicas() []model.ReplicaView { return c.opts.Replicas() }
