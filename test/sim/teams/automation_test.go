package teams

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

const automationURL = "http://127.0.0.1/orphans"

// automationHabits describe a receiver that keeps no state, and starts a replacement for every orphan.detected.
type automationHabits struct {
	On bool
	// UnderAgent runs the ordinary workers under the agent. Twice acts twice on each call.
	UnderAgent, Twice bool
	SlowestStart      time.Duration
	FailPercent       int
}

// drawAutomation gives some teams an automation. Work that is named after its pod would never be handed back, and
// coordsvc cannot tell a restart from a drain if neither the id nor an incarnation changes.
func drawAutomation(d dice, t *team) {
	if !d.chance(60) || t.hasLongTimeout() || t.Naming == namesOfPods || !t.NewIDs && !t.Incarnation {
		return
	}
	t.Automation = automationHabits{
		On: true, UnderAgent: d.chance(50), Twice: d.chance(50), FailPercent: oneOf(d, 0, 30, 60),
		SlowestStart: oneOf(d, time.Second, 20*time.Second, 2*time.Minute),
	}
	if t.Automation.UnderAgent {
		t.Incarnation, t.Announces, t.Finishes, t.AnnouncesCrashes = true, true, true, true
		t.Drain, t.DrainTimeout, t.OverBus = sendsFullList, 30*time.Second, false
	}
}

// withMoreLosses replaces some actions of a team that has an automation, because few of them start a replacement.
func (d *day) withMoreLosses(drawn action) action {
	var dice dice
	d.automation.update(func() { dice = d.automation.dice.fork() })
	if !d.Automation.On || dice.chance(60) {
		return drawn
	}
	return oneOf(dice, slices.DeleteFunc(d.possibleActions(), func(a action) bool { return a.clean })...)
}

// fault is how the automation's receiver misbehaves.
type fault string

const (
	failsQuickly fault = "fails quickly"
	failsSlowly  fault = "fails slowly"
	rejectsSome  fault = "rejects some events"
)

// automation is the receiver, with the processes that it has started.
type automation struct {
	webhookID string

	mu    sync.Mutex
	dice  dice
	fault fault
	// statusOf has the receiver's response to each event while it rejects some.
	statusOf map[string]int
	rejected []model.Event
	accepted []model.Event
	// orphaned is what a receiver believes that applies each call as it arrives.
	orphaned map[string]bool
	runs     []replacementRun
	// gaveUpAt is when a process last failed to launch, or a program ended by itself. Nothing follows either.
	gaveUpAt   time.Time
	dismissals []dismissal
}

type dismissal struct {
	name string
	at   time.Time
}

func (a *automation) update(change func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	change()
}

// receive handles one call, and returns the response's status.
func (d *day) receive(req *http.Request) (status int, err error) {
	var e model.Event
	if err := json.NewDecoder(req.Body).Decode(&e); err != nil {
		return 0, err
	}
	a := d.automation
	a.mu.Lock()
	defer a.mu.Unlock()
	switch a.fault {
	case failsQuickly:
		return oneOf(a.dice, http.StatusInternalServerError, http.StatusBadGateway), nil
	case failsSlowly:
		return hangs, nil
	case rejectsSome:
		if _, seen := a.statusOf[e.ID]; !seen {
			a.statusOf[e.ID] = oneOf(a.dice, 0, 0, 0, http.StatusBadRequest, http.StatusInternalServerError)
		}
		if status := a.statusOf[e.ID]; status != 0 {
			d.logf("the receiver rejects %s %v with %d", e.Type, e.Data.Subscriptions, status)
			a.rejected = append(a.rejected, e)
			return status, nil
		}
	}
	d.logf("CALL %s %s %v, uncovered %v", e.Type, e.Data.InstanceID, e.Data.Subscriptions, e.Data.Uncovered)
	a.accepted = append(a.accepted, e)
	for _, name := range e.Data.Subscriptions {
		delete(a.orphaned, name)
	}
	for _, name := range e.Data.Uncovered {
		a.orphaned[name] = true
	}
	if e.Type == model.EventOrphanDetected {
		d.startReplacement(e.Data.Uncovered)
		if d.Automation.Twice {
			d.startReplacement(e.Data.Uncovered)
		}
	}
	return 0, nil
}

// accompany lets the receiver fail and a person dismiss an orphan during an episode. It reports whether the receiver
// has failed, which may page somebody.
func (d *day) accompany(a action, others *sync.WaitGroup) (fails bool) {
	if !d.Automation.On {
		return false
	}
	var ofReceiver, ofPerson dice
	d.automation.update(func() { ofReceiver, ofPerson = d.automation.dice.fork(), d.automation.dice.fork() })
	if ofPerson.chance(30) && !a.loops { // a dismissal ends a crash loop
		others.Go(func() {
			time.Sleep(ofPerson.seconds(1, 60))
			if open := d.openOrphans(); len(open) > 0 {
				d.dismiss(new(oneOf(ofPerson, open...)))
			}
		})
	}
	fails = ofReceiver.chance(40)
	if fails {
		others.Go(func() { d.breakReceiver(ofReceiver) })
	}
	return fails
}

func (d *day) breakReceiver(dice dice) {
	set := func(f fault) {
		d.logf("the receiver's fault: %q", f)
		d.automation.update(func() { d.automation.fault = f })
	}
	time.Sleep(dice.seconds(0, 20))
	for range 1 + dice.IntN(2) {
		set(oneOf(dice, failsQuickly, failsSlowly, rejectsSome))
		time.Sleep(dice.seconds(5, 120))
		if dice.chance(40) {
			d.logf("the receiver gets a new URL")
			moved := webhook.Patch{URL: new(fmt.Sprint(automationURL, dice.Uint64()))}
			d.operate(func(ctx context.Context, r *replica) error {
				_, err := r.hooks.Patch(ctx, d.automation.webhookID, moved)
				return err
			})
		}
	}
	set("")
}

func (d *day) openOrphans() (open []query.Orphan) {
	d.operate(func(_ context.Context, r *replica) error {
		list, err := r.Reader().Orphans(query.OrphanQuery{Group: group, State: []model.OrphanState{model.OrphanOpen}})
		open = list.Items
		return err
	})
	return open
}

func (d *day) dismiss(o *query.Orphan) {
	d.operate(func(ctx context.Context, r *replica) error {
		_, err := r.DismissOrphan(ctx, o.ID, "retired")
		if errors.Is(err, model.ErrEnded) {
			return nil
		}
		if err == nil {
			d.logf("a person dismisses %s", o.Subscription)
			a := d.automation
			a.update(func() { a.dismissals = append(a.dismissals, dismissal{o.Subscription, time.Now()}) })
		}
		return err
	})
}

// endScaledDown does what the manual asks for after a scale-down, for the names that no slot has any more.
func (d *day) endScaledDown() {
	wanted := map[string]bool{}
	for _, w := range d.inSlots() {
		maps.Copy(wanted, setOf(w.names))
	}
	for _, w := range d.workers {
		if !wanted[w.names[0]] { // coordsvc may not have noticed its end yet
			d.forget(model.PeerKey{Group: group, InstanceID: w.id})
		}
	}
	isOver := func() (over bool) {
		over = true
		for _, o := range d.openOrphans() {
			if !wanted[o.Subscription] {
				d.dismiss(&o)
			}
		}
		for _, run := range d.replacementRuns() {
			// The end of a killed one is noticed after a timeout, which may be delayed by another.
			if wanted[run.names[0]] || time.Since(run.to) > 3*d.Timeout {
				continue
			}
			over = false
			d.operate(func(ctx context.Context, r *replica) error {
				_, _, _ = r.RequestDrain(ctx, model.PeerKey{Group: group, InstanceID: run.id}, "") // it may have ended
				return nil
			})
		}
		return over
	}
	if !eventually(10*time.Minute, isOver) {
		d.t.Errorf("at %s, a person has not been able to end the work of a scale-down", d.clock(time.Now()))
	}
}

func setOf(names []string) map[string]bool {
	set := map[string]bool{}
	for _, name := range names {
		set[name] = true
	}
	return set
}

func (d *day) replacementRuns() (runs []replacementRun) {
	d.automation.update(func() { runs = slices.Clone(d.automation.runs) })
	return runs
}
