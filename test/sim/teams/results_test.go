package teams

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// resultHabits is what a team's workers report of their work. On an ordinary day, it must raise no alarm.
type resultHabits struct {
	CountsMessages bool
	// BadPercent of its messages fail anyway.
	BadPercent int
	MaxBehind  time.Duration
	// ReportsLag is true for the first subscription of each worker. Every team with MaxBehind does that.
	ReportsLag bool
}

func drawResults(d dice, t *team) {
	if t.Period > 0 || t.hasLongTimeout() {
		return
	}
	r := resultHabits{CountsMessages: d.chance(50), BadPercent: oneOf(d, 0, 5, 30), MaxBehind: oneOf(d, 0, time.Minute)}
	r.ReportsLag = r.MaxBehind > 0 || d.chance(50)
	t.Results = r
}

// ailment is a way in which work is not done, although its worker is alive and mostly sends heartbeats.
type ailment string

const (
	messagesFail ailment = "messages fail"
	fallsBehind  ailment = "the work falls behind"
	standsStill  ailment = "a position stands still"
	getsStuck    ailment = "workers get stuck"
	// A worker that is frozen sends nothing, and one that has dropped its work sends an empty list.
	isFrozen   ailment = "workers are frozen"
	hasDropped ailment = "workers have dropped their work"
)

// stuckAfter is the service's default.
const stuckAfter = 5 * time.Minute

// spell is a period in which some workers have an ailment.
type spell struct {
	period

	ailment ailment
	hits    func(*worker) bool
}

// results has what is or was wrong with the work.
type results struct {
	dice dice

	mu     sync.Mutex
	spells []*spell
}

// begin starts a spell, and returns the function that ends it.
func (r *results) begin(a ailment, hits func(*worker) bool) (end func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := &spell{period{time.Now(), never}, a, hits}
	r.spells = append(r.spells, s)
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		s.to = model.Earlier(s.to, time.Now())
	}
}

func (r *results) of(w *worker) (spells []spell) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.spells {
		if s.hits(w) {
			spells = append(spells, *s)
		}
	}
	return spells
}

// since returns when a worker got an ailment that it has now.
func (w *worker) since(a ailment) (_ time.Time, has bool) {
	for _, s := range w.results.of(w) {
		if s.ailment == a && s.contains(time.Now()) {
			return s.from, true
		}
	}
	return time.Time{}, false
}

// reportResults adds to a heartbeat. The caller holds w.mu.
func (w *worker) reportResults(hb *model.Heartbeat) {
	if len(hb.Subscriptions) == 0 {
		return
	}
	if from, isStuck := w.since(getsStuck); isStuck {
		hb.InFlightCount, hb.Progress = 1, from.Unix()
	}
	if w.Results.CountsMessages {
		failed := int64(w.Results.BadPercent / 5)
		if _, fails := w.since(messagesFail); fails {
			failed = 20
		}
		w.messages = w.messages.Plus(model.MessageCounts{Succeeded: 20 - failed, Failed: failed})
		hb.Messages = new(w.messages)
	}
	if w.Results.ReportsLag {
		now := time.Now().Unix()
		work := model.Work{Position: now, HasPosition: true, BehindSeconds: float64(now % 40)}
		if from, isSlow := w.since(fallsBehind); isSlow {
			work.BehindSeconds = time.Since(from).Seconds()
		}
		if from, stands := w.since(standsStill); stands {
			work.Position, work.BehindSeconds = from.Unix(), time.Since(from).Seconds()
		}
		hb.Work = map[string]model.Work{w.names[0]: work}
	}
}

// ailments returns those that a team's heartbeats can show.
func (t *team) ailments() (all []ailment) {
	for _, row := range []struct {
		ailment ailment
		shows   bool
	}{
		{messagesFail, t.Results.CountsMessages},
		{fallsBehind, t.Results.MaxBehind > 0},
		{standsStill, t.Results.ReportsLag},
		{getsStuck, t.InFlight && t.Progress && t.Period == 0 && !t.hasLongTimeout()},
	} {
		if row.shows {
			all = append(all, row.ailment)
		}
	}
	return all
}

// infect gives an ailment to some slots, or to all of a queue. A restart cures only a stuck worker.
func (d *day) infect(a ailment, dice dice) (end func()) {
	workers := d.inSlots()
	if d.Naming != oneQueue {
		workers = workers[:oneOf(dice, len(workers), 1+dice.IntN(len(workers)))]
	}
	d.logf("--- %s in %d slots", a, len(workers))
	return d.results.begin(a, func(w *worker) bool {
		if a == getsStuck {
			return slices.Contains(workers, w)
		}
		return d.Naming == oneQueue || w.slot < len(workers)
	})
}

// drawAilment lets the work be bad in some episodes, from some time before their action. It returns the function that
// ends that, or nil.
func (d *day) drawAilment(ctx context.Context) (end func()) {
	dice := d.results.dice.fork()
	if len(d.ailments()) == 0 || d.Automation.On || !dice.chance(30) {
		return nil
	}
	end = d.infect(oneOf(dice, d.ailments()...), dice)
	if lasts := dice.seconds(30, 600); dice.chance(40) {
		time.AfterFunc(lasts, end)
	}
	elector.Sleep(ctx, dice.seconds(0, 420))
	return end
}

// playBadResults ends the day with each ailment by itself, and demands its alarm.
func (d *day) playBadResults() {
	if d.Results.CountsMessages && d.Version && !d.Automation.On {
		d.deployFailingMessages()
	}
	for _, a := range d.ailments() {
		alarm := model.EventSubscriptionStalled
		if a == getsStuck {
			alarm = model.EventSubscriptionStuck
		}
		isPaged := func() bool { return d.receivers.openAt(time.Now())[string(alarm)] }
		time.Sleep(2 * state.SteadyAfter)
		end := d.infect(a, d.results.dice)
		d.expect(string(a)+", and there is no alarm", d.delayOf(a), isPaged)
		end()
		d.expect(string(a)+" no more, but the alarm goes on", d.delayOf(a), func() bool { return !isPaged() })
		d.endChapter()
	}
}

// delayOf returns how long coordsvc may have to watch for an ailment or its end, apart from the usual delays.
func (t *team) delayOf(a ailment) time.Duration {
	switch {
	case a == messagesFail:
		return 5 * time.Minute
	case a != getsStuck && t.Results.MaxBehind > 0:
		return t.Results.MaxBehind
	}
	return stuckAfter
}

func (d *day) deployFailingMessages() {
	d.logf("--- a version's messages fail")
	bad := fmt.Sprint("v", d.version+1)
	end := d.results.begin(messagesFail, func(w *worker) bool { return w.version == bad })
	d.roll()
	d.expect(bad+" is not failing", 0, func() bool {
		leader, _ := d.service.leader(false)
		report, err := leader.Reader().JudgeRollout(group, bad)
		return err == nil && report.Verdict == model.VerdictFailing
	})
	end()
	time.Sleep(d.delayOf(messagesFail))
	d.tidyUp()
	d.endChapter()
}

func (d *day) expect(complaint string, within time.Duration, holds func() bool) {
	if !eventually(within+d.longestDelay()+2*onTime, holds) {
		d.t.Errorf("at %s, %s; the chat shows %v", d.clock(time.Now()), complaint, d.receivers.openAt(time.Now()))
	}
}
