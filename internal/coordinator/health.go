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
	switch reason, since := c.StoreFault(); {
	case reason != "":
		store.Ready = false
		store.Reason = reason
		store.Since = since
	case c.Stuck():
		store.Ready = false
		store.Reason = "the writer is stuck; restart the process"
	case c.Loading():
		store.Ready = false
		store.Reason = "it is being loaded"
	}
	return append([]model.PartHealth{store}, c.opts.Parts()...)
}

// StoreFault returns why the store is unavailable and since when, or "". It ignores an old write error while another
// replica leads, because a standby does not write, so that error would never clear.
func (c *Coordinator) StoreFault() (reason string, since time.Time) {
	if l := c.Leader(); l.Identity == "" || l.Identity == l.Replica {
		return c.findStoreFault(l.Identity == "")
	}
	return "", time.Time{}
}

// findStoreFault returns the error of the last write. Without a leader nothing writes, so the error of an elector that
// uses the same database counts too.
func (c *Coordinator) findStoreFault(leaderless bool) (reason string, since time.Time) {
	if outage := c.ledger.StoreOutage(); outage != nil {
		return outage.Reason.Error(), outage.Since
	}
	if leaderless {
		for _, p := range c.opts.Parts() {
			if p.Kind == c.opts.StoreKind && !p.Ready {
				return p.Reason, p.Since
			}
		}
	}
	return "", time.Time{}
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
