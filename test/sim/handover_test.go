package sim

import (
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// manner is what a worker does after it has announced its shutdown.
type manner int

const (
	// overstays: it goes on with work in flight.
	overstays manner = iota
	// finishes: it stops and says so, before or after the announcement arrives.
	finishes
	// handsOver: it moves its subscriptions to pending, and then stops them.
	handsOver
	// outlives: nothing stops it.
	outlives
	manners
)

func (w *world) leaveInItsManner(k *worker, n *model.Shutdown) {
	switch k.manner {
	case finishes:
		if w.chance(50) {
			k.ended, n.Finished, n.ReceivedAt, n.HasSubscriptions = true, true, time.Time{}, w.chance(50)
		}
	case handsOver:
		k.hb.Pending, k.hb.HasPending, k.hb.Subscriptions = k.hb.Subscriptions, true, nil
	case outlives: // with work of its own, which it cannot lose
		k.hb.InFlightCount, k.hb.Subscriptions = 0, []string{"of-" + k.hb.InstanceID}
	case overstays, manners:
	}
}

// begin has a worker serve what it claimed.
func (w *world) begin(i int) {
	if k := w.workers[i]; k.has.Ready {
		k.hb.Subscriptions = model.RemoveDuplicates(append(slices.Clone(k.hb.Subscriptions), k.has.Subscription))
	}
}

// shorten has a worker drop a subscription, half of the time by a restart under its id. A worker that
// finishes does not restart: its next process could finish before its first heartbeat, which hands nothing over.
func (w *world) shorten(i int) {
	if k := w.workers[i]; k.announced.IsZero() && len(k.hb.Subscriptions) > 0 {
		k.hb.Subscriptions = k.hb.Subscriptions[1:]
		if k.manner != finishes && w.chance(50) {
			k.hb.Incarnation += "+"
		}
	}
}

// replacePaused has the workers take over what they can, while the paused ones are stale.
func (w *world) replacePaused() {
	for i := range w.workers {
		w.claim(i)
		w.turn()
		w.begin(i)
	}
}

// stopLost has a worker stop what an answer names as lost.
func (w *world) stopLost(k *worker, id string, lost []model.Loss) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, l := range lost {
		if k.hb.InstanceID == id {
			k.hb.Subscriptions = slices.DeleteFunc(slices.Clone(k.hb.Subscriptions),
				func(sub string) bool { return sub == l.Subscription })
		}
	}
}

// checkNothingRunsTwice: a worker that took a subscription over by a claim is the only one that serves it.
func (w *world) checkNothingRunsTwice(s *state.State) {
	for _, c := range s.Claims.All() {
		by := slices.DeleteFunc(slices.Collect(s.Peers.ServedBy("g", c.Subscription)), func(name string) bool {
			return !slices.Contains(s.Peers.Get(name).Reported, c.Subscription) // it is stopping already
		})
		if c.State == model.ClaimDone && len(by) > 1 && slices.Contains(by, state.Name("g", c.Holder)) {
			w.failf("%s took %s over, and %q serve it", c.Holder, c.Subscription, by)
		}
	}
}

// accounted are the subscriptions that are served, claimed by a known peer, orphans, or about to be.
func accounted(s *state.State) map[string]bool {
	subs := map[string]bool{}
	for _, p := range s.Peers.All() {
		for _, sub := range p.Serves {
			subs[sub] = subs[sub] || !p.Gone()
		}
		for o := range p.Episode.Open() {
			subs[o.Subscription] = true
		}
		for _, drop := range p.Drops {
			subs[drop.Subscription] = true
		}
	}
	for _, c := range s.Claims.Newest("", model.ClaimActive).From("") {
		subs[c.Subscription] = subs[c.Subscription] || s.Peers.Get(state.Name("g", c.Holder)) != nil
	}
	return subs
}

// checkEntry compares the store before and after an entry.
func (w *world) checkEntry(before, after *state.State) {
	now := accounted(after)
	for sub, was := range accounted(before) {
		if was && !now[sub] {
			w.failf("%s is lost: neither served nor an orphan", sub)
		}
	}
	for _, p := range after.Peers.All() {
		if !p.WorkFinished && w.given["the end of "+p.ID+" 0"] != "" {
			w.failf("%s has finished, and others must wait for it", p.ID)
		}
	}
	for _, c := range after.Claims.Newest("", model.ClaimActive).From("") {
		old, waits := before.Claims.Get(c.Name()), false
		for name, p := range after.Peers.All() {
			if c.Ready && (old == nil || !old.Ready) && stopping(p, c) && stopping(before.Peers.Get(name), c) {
				w.failf("%s may begin %s, which %s is still stopping", c.Holder, c.Subscription, p.ID)
			}
			waits = waits || p.Drain != nil && !p.WorkFinished &&
				(!p.HandsOver || slices.Contains(p.Reported, c.Subscription) || stopping(p, c))
		}
		if !c.Ready && !waits {
			w.failf("%s waits for %s, which no peer runs", c.Holder, c.Subscription)
		}
	}
}

func stopping(p *state.Peer, c *state.Claim) bool {
	return p != nil && p.HandsOver && !p.WorkFinished && slices.Contains(p.Pending, c.Subscription)
}
