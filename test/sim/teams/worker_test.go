package teams

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/model"
)

const group = "billing"

// worker is one process. It knows nothing of the service's view, so the checker takes the truth from it.
type worker struct {
	*day

	slot                     int
	id, incarnation, version string
	names                    []string
	dice                     dice
	exit                     context.CancelFunc

	mu sync.Mutex
	// It works from worksFrom until workedUntil. alive.to and workedUntil are never while it has not got there.
	alive                  period
	worksFrom, workedUntil time.Time
	// toldAt is when it was first told to stop, or zero. deadline is the one that it has announced then.
	toldAt, deadline time.Time
	// noticeArrived is true once the service knows of an orderly shutdown, and finished after a final notification.
	noticeArrived, finished bool
	crashed, standsBy       bool
	isReplacement           bool
	frozenUntil             time.Time
	messages                model.MessageCounts
	contact
}

// contact is what a worker knows of the responses to its heartbeats.
type contact struct {
	// heardAt is when its last accepted heartbeat was sent. reportedAt is when the first with its work was accepted.
	heardAt, reportedAt time.Time
	// launchedAt is when the agent has started the program, and awaitedAt when it was last told to wait. With
	// startedUnheard, it has given up on coordsvc.
	launchedAt, awaitedAt time.Time
	startedUnheard        bool
	// lostTo has the holders that a response has named in lost.
	lostTo []string
}

func (w *worker) has(name string) bool { return slices.Contains(w.names, name) }

// startedAt is when its program began. The agent reports the work before that.
func (w *worker) startedAt() time.Time {
	if w.Automation.UnderAgent {
		return cmp.Or(w.launchedAt, never)
	}
	return w.worksFrom
}

func (d *day) namesOf(slot int, id string) []string {
	switch d.Naming {
	case namesOfPods:
		return []string{"cache-" + id, "index-" + id}
	case oneQueue:
		return []string{"orders", "refunds"}
	case fixedNames:
	}
	return []string{fmt.Sprint("invoices-", slot), fmt.Sprint("ledger-", slot)}
}

func (d *day) versionName() string { return fmt.Sprint("v", d.version) }

// launch starts a worker in a slot. The slot's former worker runs on, unless it has ended.
func (d *day) launch(slot int, boot time.Duration) *worker {
	w := &worker{
		day: d, slot: slot, id: fmt.Sprint("pod-", slot), version: d.versionName(), dice: d.dice.fork(),
		alive: period{time.Now(), never}, worksFrom: time.Now().Add(boot), workedUntil: never,
	}
	if d.NewIDs {
		w.id = fmt.Sprint("task-", len(d.workers))
	}
	if d.Incarnation {
		w.incarnation = fmt.Sprint("start-", len(d.workers))
	}
	w.names = d.namesOf(slot, w.id)
	d.workers = append(d.workers, w)
	d.slots[slot] = w
	d.logf("%s starts in slot %d, and boots for %v", w.id, slot, boot)
	ctx, exit := context.WithCancel(d.t.Context())
	w.exit = exit
	d.running.Go(func() {
		for ctx.Err() == nil {
			elector.Sleep(ctx, w.beat(ctx))
		}
	})
	return w
}

// beat sends a heartbeat, and returns the pause before the next. A worker keeps working whatever happens to coordsvc.
func (w *worker) beat(ctx context.Context) time.Duration {
	hb, sends := w.heartbeat()
	if !sends {
		return min(w.Timeout/3, time.Second) // a process that thaws sends its overdue heartbeat at once
	}
	sentAt := time.Now()
	var reply coordinator.HeartbeatReply
	err := w.service.request(ctx, w.OverBus, func(ctx context.Context, r *replica) (err error) {
		if w.OverBus {
			return r.ReceiveHeartbeat(ctx, hb)
		}
		reply, err = r.Heartbeat(ctx, hb)
		return err
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	if err == nil {
		w.heardAt = sentAt
	}
	for _, loss := range reply.Lost {
		w.lostTo = append(w.lostTo, loss.Holder)
	}
	if len(hb.Subscriptions) > 0 && w.launchedAt.IsZero() {
		w.decideLaunch(sentAt, reply.AwaitsReplacement, err)
	}
	if len(hb.Subscriptions) > 0 && err == nil {
		w.reportedAt = cmp.Or(w.reportedAt, time.Now())
	}
	if w.Automation.UnderAgent && reply.AwaitsReplacement || w.hasLongTimeout() && reply.NextHeartbeat > 0 {
		return reply.NextHeartbeat
	}
	if err != nil && w.hasLongTimeout() { // as the manual's workers do
		return 5 * time.Second
	}
	return w.Timeout / 3
}

// decideLaunch starts the program as the agent would after a heartbeat.
func (w *worker) decideLaunch(sentAt time.Time, awaits bool, err error) {
	giveUpAt := sentAt.Add(3 * time.Second)
	if !w.awaitedAt.IsZero() {
		giveUpAt = w.awaitedAt.Add(w.Timeout + w.DrainTimeout)
	}
	switch {
	case time.Now().After(giveUpAt), err != nil && w.awaitedAt.IsZero():
		w.launchedAt = model.Earlier(giveUpAt, time.Now())
		w.startedUnheard = true
	case err != nil:
	case awaits:
		w.awaitedAt = sentAt
	default:
		w.launchedAt = time.Now()
	}
}

func (w *worker) heartbeat() (hb model.Heartbeat, sends bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	drains := !w.toldAt.IsZero()
	hb = model.Heartbeat{
		Group: group, InstanceID: w.id, Incarnation: w.incarnation, HasSubscriptions: true,
		HasInFlight: w.InFlight, HasProgress: w.Progress, Labels: map[string]string{},
	}
	if !now.Before(w.worksFrom) && !w.standsBy && (!drains || w.Drain == sendsFullList) {
		hb.Subscriptions = slices.Clone(w.names)
	}
	if w.Shuffled && w.dice.chance(50) {
		slices.Reverse(hb.Subscriptions)
	}
	if w.InFlight && (period{w.worksFrom, w.workedUntil}).contains(now) {
		hb.InFlightCount = int64(w.dice.IntN(3))
	}
	if w.Progress {
		hb.Progress = model.Earlier(now, w.workedUntil).Unix()
	}
	if w.Timestamp || w.OverBus {
		hb.Timestamp = now
	}
	if w.Version {
		hb.Labels[model.VersionLabel] = w.version
	}
	if w.ChangingLabel {
		hb.Labels["uptime"] = now.Sub(w.alive.from).String()
	}
	w.reportResults(&hb)
	return hb, (!drains || w.Drain != sendsNothing) && !now.Before(w.frozenUntil)
}

// notify sends a shutdown notification. The bus keeps it for as long as it takes. Over HTTP, the worker tries twice.
func (w *worker) notify(intent model.Intent, finished bool) {
	n := model.Shutdown{Group: group, InstanceID: w.id, Incarnation: w.incarnation, Intent: intent, Finished: finished}
	within := w.DrainTimeout
	if finished || intent == model.IntentHealthFailure {
		within = 0
	}
	if w.OverBus {
		n.InitiatedAt = time.Now()
		n.ExpectedCompletionAt = n.InitiatedAt.Add(within)
	} else {
		n.DrainTimeout = within
		n.HasDrainTimeout = true
	}
	send := func(ctx context.Context, r *replica) (err error) {
		if w.OverBus {
			err = r.ReceiveShutdown(ctx, n)
		} else {
			_, err = r.HandleShutdown(ctx, n)
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.noticeArrived = w.noticeArrived || err == nil && intent == model.IntentGraceful
		return err
	}
	if w.OverBus {
		w.running.Go(func() { _ = w.service.insist(w.t.Context(), true, send) })
	} else if w.service.request(w.t.Context(), false, send) != nil {
		_ = w.service.request(w.t.Context(), false, send)
	}
}

// goQuiet tells a worker to finish its work. It does not exit.
func (w *worker) goQuiet() {
	w.logf("%s is told to stop", w.id)
	w.mu.Lock()
	if w.toldAt.IsZero() {
		w.toldAt = time.Now()
		w.deadline = w.toldAt.Add(w.DrainTimeout)
		w.workedUntil = model.Earlier(w.workedUntil, w.toldAt.Add(w.dice.seconds(1, 5)))
	}
	busyUntil := w.workedUntil
	w.mu.Unlock()
	if w.Announces {
		w.notify(model.IntentGraceful, false)
	}
	time.Sleep(time.Until(busyUntil))
}

// standBy takes a worker's work away. It keeps sending heartbeats.
func (w *worker) standBy() {
	w.logf("%s stands by", w.id)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.standsBy = true
	w.workedUntil = time.Now()
}

// terminate stops a worker in order.
func (w *worker) terminate() {
	if w.hasEnded() {
		return
	}
	w.goQuiet()
	w.end(false)
	if w.Finishes {
		w.finished = true
		w.notify(model.IntentGraceful, true)
	}
}

// crash ends a worker whose own code has failed, so it may still say so.
func (w *worker) crash() {
	w.end(true)
	if w.AnnouncesCrashes {
		w.notify(model.IntentHealthFailure, w.Finishes)
	}
}

func (w *worker) kill() { w.end(true) }

func (w *worker) end(crashed bool) {
	if w.hasEnded() {
		return
	}
	w.logf("%s ends; crashed: %t", w.id, crashed)
	w.exit()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.alive.to = time.Now()
	w.workedUntil = model.Earlier(w.workedUntil, w.alive.to)
	w.crashed = crashed
}

func (w *worker) hasEnded() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.alive.to.Before(never)
}
