package sim

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

type worker struct {
	asks    *replica
	hb      model.Heartbeat
	life    int
	wants   int // the subscription that it claims
	has     query.Claim
	silent  bool
	leaving bool // was told that its shutdown is stored
	// announced is when a replica received its shutdown first; it is sent again whenever an answer is missing.
	announced time.Time
	manner    manner
	// ended: the process has stopped for good.
	ended bool
	// sent is its newest heartbeat; unanswered counts those that are under way.
	sent       model.Heartbeat
	unanswered atomic.Int64
}

// leading returns the replicas that believe to lead, and can answer.
func (w *world) leading() (leading []*replica) {
	for _, r := range w.replicas {
		if r.term.get() != "" && !r.stopped && !r.held {
			leading = append(leading, r)
		}
	}
	return leading
}

// ask sends a worker's request to a replica that believes to lead, mostly to the one that it asked last, and lets it
// run until it is answered or waits.
func (w *world) ask(k *worker, request func(context.Context, *replica) error) {
	leading := w.leading()
	if len(leading) == 0 {
		return // the caller hears 503, and asks again
	}
	r := leading[w.rnd.IntN(len(leading))]
	if !slices.Contains(leading, k.asks) {
		k.asks = r
	} else if !w.chance(20) {
		r = k.asks
	}
	ctx, cancel := context.WithTimeout(w.t.Context(), time.Second)
	go func() {
		defer cancel()
		if err := request(ctx, r); err == nil && !r.crashed && r.term.get() != w.store.leader.get() {
			w.failf("%s answered, and %s leads", r.term.get(), w.store.leader.get())
		}
	}()
	synctest.Wait()
}

func (w *world) beat(i int) {
	if k := w.workers[i]; !k.silent && !k.ended {
		// Presence hears a new peer's heartbeats of one entry in any order, so those that are under way say the same.
		hb := k.hb
		if k.unanswered.Load() > 0 && k.sent.InstanceID == hb.InstanceID && !reflect.DeepEqual(k.sent, hb) {
			return
		}
		k.sent = hb
		w.ask(k, func(ctx context.Context, r *replica) error {
			k.unanswered.Add(1)
			defer k.unanswered.Add(-1)
			reply, err := r.Heartbeat(ctx, hb)
			w.logf("%s beats: %s %s %v", hb.InstanceID, reply.Status, reply.Outcome, err)
			if err == nil {
				w.stopLost(k, hb.InstanceID, reply.Lost)
			}
			return err
		})
	}
}

func (w *world) leave(i int) {
	k, id := w.workers[i], w.workers[i].hb.InstanceID
	if k.announced.IsZero() {
		k.announced = time.Now()
	}
	n := model.Shutdown{
		ReceivedAt: k.announced, Group: "g", InstanceID: id, Intent: model.IntentGraceful, HasDrainTimeout: true,
		DrainTimeout: time.Second, Incarnation: k.hb.Incarnation,
	}
	w.leaveInItsManner(k, &n)
	w.ask(k, func(ctx context.Context, r *replica) error {
		reply, err := r.HandleShutdown(ctx, n)
		w.logf("%s leaves: %s %v", id, reply.Outcome, err)
		if err == nil && n.Finished {
			w.once("the end of "+id, 0, id)
		}
		if err == nil && k.hb.InstanceID == id {
			w.mu.Lock() // several of its calls may be answered at once
			k.leaving = true
			w.mu.Unlock()
		}
		return err
	})
}

// once demands that a number is given to one only.
func (w *world) once(what string, number uint64, to string) {
	w.mu.Lock()
	key := fmt.Sprint(what, " ", number)
	holder := w.given[key]
	w.given[key] = to
	w.mu.Unlock()
	if holder != "" && holder != to {
		w.failf("%s was given to %s and to %s", key, holder, to)
	}
}

func (w *world) claim(i int) {
	k, id := w.workers[i], w.workers[i].hb.InstanceID
	if w.chance(30) {
		k.wants = w.rnd.IntN(5) // else it asks again for what it may have
	}
	on := model.SubscriptionKey{Group: "g", Subscription: fmt.Sprintf("sub-%d", k.wants)}
	w.ask(k, func(ctx context.Context, r *replica) error {
		c, _, err := r.Claim(ctx, coordinator.ClaimRequest{
			Group: on.Group, Subscription: on.Subscription,
			InstanceID: id,
		})
		w.logf("%s claims %s: %d %v", id, on.Subscription, c.Token, err)
		if err == nil {
			w.once("the token of "+on.Subscription, c.Token, id)
			name := state.Name("g", on.Subscription)
			stored, justNow := w.store.ever.Claims.Get(name), w.store.last.Writes["claim/g/"+on.Subscription] != nil
			if stored == nil || stored.Token < c.Token || stored.Token > c.Token && !justNow {
				w.failf("%s was told that it has token %d, stored is %+v", id, c.Token, stored)
			}
		}
		if err == nil && k.hb.InstanceID == id {
			w.mu.Lock()
			if k.has.ID == "" || c.ID == k.has.ID && c.Ready || c.Token > k.has.Token ||
				c.Token == k.has.Token && c.Subscription > k.has.Subscription {
				k.has = c // of several that are answered at once, always the same one
			}
			w.mu.Unlock()
		}
		return err
	})
}

// release gives back what a worker claimed last.
func (w *world) release(i int) {
	k, id, c := w.workers[i], w.workers[i].hb.InstanceID, w.workers[i].has
	k.has = (query.Claim{})
	if c.ID == "" {
		return
	}
	w.once("the release of "+c.Subscription, c.Token, id)
	w.ask(k, func(ctx context.Context, r *replica) error {
		_, err := r.ReleaseClaim(ctx, c.ID)
		w.logf("%s releases %s: %v", id, c.Subscription, err)
		return err
	})
}

func (w *world) stand(i int) {
	id := w.workers[i].hb.InstanceID
	w.ask(w.workers[i], func(ctx context.Context, r *replica) error {
		e, won, err := r.AcquireElection(ctx, coordinator.Lease{
			Group: "g", Name: "report", Identity: id, TTL: 2 * time.Second,
		})
		w.logf("%s runs: %t %d %v", id, won, e.Epoch, err)
		if err == nil && won {
			w.once("the epoch", e.Epoch, id)
		}
		return err
	})
}

// restart begins another process, with another name.
func (w *world) restart(i int) {
	k := w.workers[i]
	k.life++
	k.has, k.manner, k.ended = query.Claim{}, manner(w.rnd.IntN(int(manners))), false
	k.hb.Incarnation, k.hb.InFlightCount, k.hb.Pending, k.hb.HasPending = "1", 1, nil, false
	k.hb.InstanceID, k.silent, k.leaving, k.announced = fmt.Sprintf("w%d-%d", i, k.life), false, false, time.Time{}
	w.change(i)
}

// change has a worker serve something else from now on.
func (w *world) change(i int) {
	if k := w.workers[i]; k.manner == outlives && !k.announced.IsZero() {
		return
	}
	w.workers[i].hb.Subscriptions = []string{fmt.Sprintf("sub-%d", w.rnd.IntN(4))}
}

// swap has some silent workers wake, with the same or other work, and others fall silent.
func (w *world) swap() {
	for i, k := range w.workers {
		if w.chance(40) {
			k.silent = !k.silent
			if w.chance(50) {
				w.change(i)
			}
		}
	}
}
