package coordinator

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
)

// Health returns the readiness of the store, followed by that of the elector and the bus.
func (c *Coordinator) Health() []model.PartHealth {
	store := model.PartHealth{Name: "store", Kind: c.opts.StoreKind, Ready: true, Since: c.createdAt}
	if engine, can := c.opts.Store.(ledger.Inspector); can {
		store.Caution = engine.Caution()
		store.Forgets = engine.Forgets()
		store.Fill = engine.Fill()
	}
	if c.Serves() {
		store.Overload = c.monitor.Overload()
	}
	// Ignore an old write error while another replica leads. A standby does not write, so that error would never clear.
	l := c.Leader()
	if t := c.ledger.StoreOutage(); t != nil && (l.Identity == "" || l.Identity == l.Replica) {
		store.Ready = false
		store.Reason = t.Reason.Error()
		store.Since = t.Since
	} else if c.Stuck() {
		store.Ready = false
		store.Reason = "the writer is stuck; restart the process"
	} else if c.Loading() {
		store.Ready = false
		store.Reason = "it is being loaded"
	}
	parts := c.opts.Parts()
	// Without a leader nothing writes, so the store cannot notice that its database is down. If the elector uses the
	// same database and reports an error, show that error for the store too.
	for _, p := range parts {
		if store.Ready && l.Identity == "" && p.Kind == store.Kind && !p.Ready {
			store.Ready = false
			store.Reason = p.Reason
			store.Since = p.Since
		}
	}
	return append([]model.PartHealth{store}, parts...)
}

// stuckAfter is the longest that the writer may compute one ledger entry. That usually takes less than a millisecond.
const stuckAfter = 10 * time.Second

// Stuck reports whether the writer has been computing one ledger entry for too long. Time spent waiting for the store
// does not count. A stuck process must be restarted.
func (c *Coordinator) Stuck() bool { return c.ledger.ComputeTime() > stuckAfter }

const stepDownAfter = 10 * time.Second

// stepDownOnFailingWrites releases leadership if writes to the store keep failing, as after a permission was revoked.
// Another replica may be able to write. It returns after releasing, or when ctx ends.
func (c *Coordinator) stepDownOnFailingWrites(ctx context.Context) {
	for failing := time.Duration(0); failing < stepDownAfter; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}
		failing += time.Second
		if c.ledger.StoreOutage() == nil || !c.opts.Elector.IsLeader() ||
			len(c.opts.Replicas()) < 2 {
			failing = 0
		}
	}
	c.opts.Logger.Error("store writes keep failing; releasing leadership")
	if _, err := c.Handoff(ctx); err != nil {
		c.opts.Logger.Warn("leadership not released", "error", err)
	}
}

// CallerRefused records that a replica has refused a caller at one of its own limits. The caller may have been a worker
// sending a heartbeat, so the monitor restarts all heartbeat timeouts.
func (c *Coordinator) CallerRefused() { c.monitor.CallerRefused(monitor.RefusedCallers) }
