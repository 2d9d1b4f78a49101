package teams

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/model"
)

// replacementRun is the time in which a replacement's program ran. It ends never while the program runs.
type replacementRun struct {
	period

	id    string
	names []string
	// stopsIn is how long the program needs to stop. intent is how it has left, or "" if it was killed.
	stopsIn time.Duration
	intent  model.Intent
}

// replacement is a process that follows the contract of POST /v1/replacements.
type replacement struct {
	*day

	key  model.PeerKey
	dice dice
}

// startReplacement launches a process. The caller holds the automation's lock.
func (d *day) startReplacement(names []string) {
	dice := d.automation.dice.fork()
	if dice.chance(d.Automation.FailPercent / 6) {
		d.logf("a replacement of %v fails to launch", names)
		d.automation.gaveUpAt = time.Now()
		return
	}
	p := &replacement{d, model.PeerKey{Group: group, InstanceID: fmt.Sprintf("replacement-%x", dice.Uint32())}, dice}
	d.service.running.Go(func() {
		ctx := d.t.Context()
		elector.Sleep(ctx, dice.seconds(0, int(d.Automation.SlowestStart.Seconds())))
		if granted := p.ask(ctx, names); granted != nil {
			p.run(ctx, granted)
		}
	})
}

func (p *replacement) ask(ctx context.Context, names []string) []string {
	for ; ctx.Err() == nil; elector.Sleep(ctx, time.Second) {
		var decision model.ReplacementDecision
		err := p.service.request(ctx, false, func(ctx context.Context, r *replica) (err error) {
			decision, err = r.Replace(ctx, p.key, names)
			return err
		})
		if err == nil && decision.Outcome != model.ReplacementWaits {
			p.logf("%s of %v: %s %v %s", p.key.InstanceID, names, decision.Outcome, decision.Subscriptions,
				decision.Detail)
			return decision.Subscriptions
		}
	}
	return nil
}

func (p *replacement) run(ctx context.Context, names []string) {
	a := p.automation
	run := replacementRun{
		period: period{time.Now(), never}, id: p.key.InstanceID, names: names, stopsIn: p.dice.seconds(0, 3),
	}
	var index int
	a.update(func() {
		index = len(a.runs)
		a.runs = append(a.runs, run)
	})
	living, end := context.WithCancel(ctx)
	defer end()
	if p.dice.chance(p.Automation.FailPercent) {
		run.intent = oneOf(p.dice, model.IntentHealthFailure, model.IntentHealthFailure, model.IntentGraceful, "")
		defer time.AfterFunc(p.dice.seconds(0, 70), end).Stop()
	}
	if intent := p.beatUntilRecalled(living, names); intent != "" {
		run.intent = intent
		p.service.running.Go(func() { p.notify(ctx, names, intent, false) })
		elector.Sleep(ctx, run.stopsIn)
	}
	if ctx.Err() != nil {
		return
	}
	run.to = time.Now()
	p.logf("%s ends with the intent %q", run.id, run.intent)
	a.update(func() {
		a.runs[index] = run
		if run.intent == model.IntentGraceful {
			a.gaveUpAt = run.to
		}
	})
	if run.intent != "" {
		p.notify(ctx, names, run.intent, true)
	}
}

// beatUntilRecalled returns the intent with which the replacement must leave, or "" if ctx ends first.
func (p *replacement) beatUntilRecalled(ctx context.Context, names []string) model.Intent {
	for pause := time.Second; ctx.Err() == nil; elector.Sleep(ctx, pause) {
		var reply coordinator.HeartbeatReply
		err := p.service.request(ctx, false, func(ctx context.Context, r *replica) (err error) {
			reply, err = r.Heartbeat(ctx, model.Heartbeat{
				Group: group, InstanceID: p.key.InstanceID, Incarnation: "only", Replacement: true,
				Subscriptions: slices.Clone(names), HasSubscriptions: true,
				Labels: map[string]string{model.VersionLabel: "v0"},
			})
			return err
		})
		switch {
		case err != nil:
		case len(reply.Lost) > 0:
			return model.IntentPreemption
		case len(reply.Directives) > 0:
			return model.IntentMaintenance
		default:
			pause = reply.NextHeartbeat
		}
	}
	return ""
}

// notify tries three times, which takes about as long as the agent tries.
func (p *replacement) notify(ctx context.Context, names []string, intent model.Intent, finished bool) {
	n := model.Shutdown{
		Group: group, InstanceID: p.key.InstanceID, Incarnation: "only", Intent: intent, Finished: finished,
		Subscriptions: slices.Clone(names), HasSubscriptions: true, HasDrainTimeout: true,
	}
	if !finished {
		n.DrainTimeout = 30 * time.Second
	}
	for range 3 {
		err := p.service.request(ctx, false, func(ctx context.Context, r *replica) error {
			_, err := r.HandleShutdown(ctx, n)
			return err
		})
		if err == nil {
			return
		}
	}
}

// asWorkers returns the replacements as workers, so that their work counts against outages.
func (d *day) asWorkers(runs []replacementRun) (workers []*worker) {
	for _, run := range runs {
		slot := d.workers[slices.IndexFunc(d.workers, func(w *worker) bool { return w.has(run.names[0]) })].slot
		workers = append(workers, &worker{
			day: d, slot: slot, id: run.id, names: run.names, alive: run.period, worksFrom: run.from,
			workedUntil: run.to, isReplacement: true,
			crashed: run.intent == "" || run.intent == model.IntentHealthFailure,
		})
	}
	return workers
}
