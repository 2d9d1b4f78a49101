package coordinator

import (
	"context"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// Health reports the store, and the parts that this replica depends on besides.
func (c *Coordinator) Health() []model.PartHealth {
	store := model.PartHealth{Name: "store", Kind: c.opts.StoreKind, Ready: true, Since: c.around.since}
	// A replica that follows does not use the store, so it would never learn that its trouble is over.
	l := c.Leader()
	if t := c.ledger.Trouble(); t != nil && (l.Identity == "" || l.Identity == l.Replica) {
		store.Ready, store.Reason, store.Since = false, t.Reason.Error(), t.Since
	} else if c.Stuck() {
		store.Ready, store.Reason = false, "the writer is stuck; restart the process"
	} else if c.Loading() {
		store.Ready, store.Reason = false, "it is being loaded"
	}
	parts := c.opts.Parts()
	for _, p := range parts { // without a leader, only the elector still asks the engine
		if store.Ready && l.Identity == "" && p.Kind == store.Kind && !p.Ready {
			store.Ready, store.Reason, store.Since = false, p.Reason, p.Since
		}
	}
	return append([]model.PartHealth{store}, parts...)
}

// stuckAfter is the longest that the writer may compute one entry. A turn usually takes less than a millisecond.
const stuckAfter = 10 * time.Second

// Stuck reports whether the writer does not finish a turn, and is not waiting for the store. Only a restart helps.
func (c *Coordinator) Stuck() bool { return c.ledger.Computing() > stuckAfter }

const stepDownAfter = 10 * time.Second

// stepDownOnFailingWrites releases leadership if the elector works but the store does not, as after a token lost a
// permission. Another replica may be able to write. It returns then, or when ctx ends.
func (c *Coordinator) stepDownOnFailingWrites(ctx context.Context) {
	for failing := time.Duration(0); failing < stepDownAfter; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Second):
		}
		if failing += time.Second; c.ledger.Trouble() == nil || !c.opts.Elector.IsLeader() ||
			len(c.opts.Replicas()) < 2 {
			failing = 0
		}
	}
	c.opts.Logger.Error("store writes keep failing; releasing leadership")
	if _, err := c.Handoff(ctx); err != nil {
		c.opts.Logger.Warn("leadership not released", "error", err)
	}
}
