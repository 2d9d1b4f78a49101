package demo

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"
)

// worker is one simulated process. The script starts, kills and drains it. Its own loop sends heartbeats and takes over
// orphans, as a real worker would.
type worker struct {
	fleet              *fleet
	group, id, version string
	home               []string
	// claims is true if it takes over the orphans of its group.
	claims bool
	// wake ends the wait before the next heartbeat.
	wake chan struct{}

	mu     sync.Mutex
	random *rand.Rand
	// starts counts the incarnations.
	starts        int
	subscriptions []string
	// waiting has the claimed subscriptions that are not ready to start, and whose wait has been printed.
	waiting map[string]bool
	process
}

// process is the state of a worker's current process.
type process struct {
	running bool
	// extra is an additional subscription to report, with which the script causes a conflict.
	extra string
	// inFlight counts down while draining.
	inFlight int64
	draining bool
	// hung is true if it sends heartbeats, but its work makes no progress.
	hung     bool
	progress int64
	// stuck keeps the in-flight count from falling, so that the drain becomes overdue.
	stuck bool
	// finished is true if its last heartbeat reported that no work is left.
	finished bool
}

// begin starts the worker's process with a new incarnation and its own subscriptions.
func (w *worker) begin() {
	w.fleet.giveBack(w)
	w.beginWith(w.home)
}

func (w *worker) beginWith(subscriptions []string) {
	w.mu.Lock()
	w.starts++
	w.process = process{running: true, inFlight: w.random.Int64N(40) + 5}
	w.subscriptions = slices.Clone(subscriptions)
	w.waiting = map[string]bool{}
	w.mu.Unlock()
	w.hurry()
}

// crash ends the process without a shutdown notification.
func (w *worker) crash() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.running = false
}

func (w *worker) isRunning() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.running
}

// finish ends a drain that was stuck.
func (w *worker) finish() {
	w.change(func() {
		w.stuck = false
		w.inFlight = 0
	})
}

func (w *worker) hurry() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

func (w *worker) change(edit func()) {
	w.mu.Lock()
	edit()
	w.mu.Unlock()
	w.hurry()
}

func (w *worker) drop(names []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.subscriptions = slices.DeleteFunc(w.subscriptions, func(s string) bool { return slices.Contains(names, s) })
}

// drain announces that the worker leaves within d. A worker that is not stuck finishes early.
func (w *worker) drain(ctx context.Context, intent string, d time.Duration, stuck bool) {
	w.mu.Lock()
	if !w.running {
		w.mu.Unlock()
		return
	}
	w.draining = true
	w.stuck = stuck
	w.inFlight = max(w.inFlight, 8)
	body := object{
		"group": w.group, "instance_id": w.id, "incarnation": w.incarnation(), "intent": intent,
		"drain_timeout_seconds": d.Seconds(), "in_flight_count": w.inFlight, "progress": w.progress,
		"metadata": object{"host": "demo", "deployment": w.starts + 1},
	}
	w.mu.Unlock()
	if err := w.fleet.client.call(ctx, http.MethodPost, "/v1/shutdowns", body, nil); err != nil {
		w.fleet.reportOutage(ctx, err)
	}
	w.hurry()
}

// incarnation returns the id of the current process. The caller must hold the lock.
func (w *worker) incarnation() string {
	return fmt.Sprintf("%x.%d", w.fleet.start.UnixMilli(), w.starts)
}

// run sends heartbeats until the context is cancelled.
func (w *worker) run(ctx context.Context) {
	wait := time.Duration(0)
	for {
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-w.wake:
			timer.Stop()
		case <-timer.C:
		}
		wait = w.beat(ctx)
	}
}

// beat sends one heartbeat, acts on the response, and returns the time until the next.
func (w *worker) beat(ctx context.Context) time.Duration {
	third := w.fleet.options.HeartbeatTimeout / 3
	message, alive := w.message()
	if !alive {
		return third
	}
	var reply heartbeatReply
	err := w.fleet.client.call(ctx, http.MethodPost, "/v1/heartbeats", message, &reply)
	w.fleet.reportOutage(ctx, err)
	if err != nil {
		return third / 2
	}
	w.applyReply(ctx, &reply)
	if reply.NextHeartbeat > 0 {
		third = time.Duration(reply.NextHeartbeat * float64(time.Second))
	}
	return third
}

// message returns the next heartbeat, or false if the process is not running.
func (w *worker) message() (object, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.running {
		return nil, false
	}
	w.work()
	reported := append([]string{}, w.subscriptions...)
	if w.extra != "" {
		reported = append(reported, w.extra)
	}
	if w.finished {
		w.running = false
		reported = []string{}
	}
	return object{
		"group": w.group, "instance_id": w.id, "incarnation": w.incarnation(),
		"timestamp": time.Now().UTC().Format(time.RFC3339Nano), "subscriptions": reported,
		"in_flight_count": w.inFlight, "load_factor": float64(len(reported)) / float64(2*len(w.home)),
		"labels": map[string]string{"version": w.version, "zone": "eu-west-1" + string(rune('a'+w.id[len(w.id)-1]%3))},
	}, true
}

// work advances the simulated work in flight. The caller must hold the lock.
func (w *worker) work() {
	if w.hung {
		w.inFlight = max(w.inFlight, 1)
		return
	}
	w.progress += 1 + w.random.Int64N(50)
	switch {
	case w.draining && w.stuck:
		w.inFlight = max(w.inFlight-1, 1)
	case w.draining:
		w.inFlight = max(w.inFlight-w.inFlight/2-1, 0)
		w.finished = w.inFlight == 0
	default:
		w.inFlight = max(w.inFlight+w.random.Int64N(11)-5, 0)
	}
}

// applyReply acts on the response to a heartbeat.
func (w *worker) applyReply(ctx context.Context, reply *heartbeatReply) {
	w.mu.Lock()
	able := w.running && !w.draining
	w.mu.Unlock()
	if !able {
		return
	}
	for _, d := range reply.Directives {
		if d.Type == "drain" {
			w.fleet.printf("%s is asked by an operator to drain, and does", w.id)
			w.drain(ctx, "maintenance", 2*w.fleet.options.HeartbeatTimeout, false)
			return
		}
	}
	for _, a := range reply.Assignments {
		w.accept(ctx, a)
	}
	for _, c := range reply.Claims {
		w.startClaimed(c)
	}
	if w.claims {
		w.takeOver(ctx, len(reply.Claims))
	}
}

func (w *worker) accept(ctx context.Context, a assignment) {
	if err := w.fleet.client.call(ctx, http.MethodPost, "/v1/assignments/"+a.ID+"/ack", nil, nil); err != nil {
		return // the next response repeats the assignment
	}
	for _, s := range a.Subscriptions {
		w.add(s)
	}
	w.fleet.printf("%s accepts the assignment of %s", w.id, list(a.Subscriptions))
}

// add reports whether the subscription is new to the worker.
func (w *worker) add(subscription string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if slices.Contains(w.subscriptions, subscription) {
		return false
	}
	w.subscriptions = append(w.subscriptions, subscription)
	return true
}

// startClaimed starts a claimed subscription once its old owner has stopped.
func (w *worker) startClaimed(c claim) {
	if c.Ready {
		if w.add(c.Subscription) {
			w.hurry()
			w.fleet.printf("%s takes over %s (fencing token %d)", w.id, c.Subscription, c.FencingToken)
		}
		return
	}
	w.mu.Lock()
	announced := w.waiting[c.ID]
	w.waiting[c.ID] = true
	w.mu.Unlock()
	if !announced {
		w.fleet.printf("%s holds the claim on %s and waits until its old owner is done", w.id, c.Subscription)
	}
}

// takeOver claims one orphan of the group at a time. Several workers may try, and the service lets one have it.
func (w *worker) takeOver(ctx context.Context, owned int) {
	w.mu.Lock()
	hesitant := owned > 0 || len(w.subscriptions) > 2*len(w.home) || w.random.IntN(3) == 0
	w.mu.Unlock()
	if hesitant {
		return
	}
	orphans, err := w.fleet.client.claimable(ctx, w.group)
	if err != nil || len(orphans) == 0 {
		return
	}
	w.mu.Lock()
	chosen := orphans[w.random.IntN(len(orphans))]
	w.mu.Unlock()
	var granted claim
	err = w.fleet.client.call(ctx, http.MethodPost, "/v1/claims",
		object{"group": w.group, "instance_id": w.id, "subscription": chosen.Subscription}, &granted)
	switch {
	case errors.Is(err, ErrConflict):
		w.fleet.printf("%s is too late for %s", w.id, chosen.Subscription)
	case err == nil:
		w.fleet.printf("%s claims %s, which %s left", w.id, chosen.Subscription, chosen.InstanceID)
		w.startClaimed(granted)
	}
}
