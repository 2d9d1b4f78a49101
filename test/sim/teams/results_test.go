package teams

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// resultHabits is what a team's workers report of their work. On an ordinary day, it must raise no alarm.
type resultHabits struct {
	CountsMessages bool
	// BadPercent of its messages fail anyway.
	BadPercent int
	MaxBehind  time.Duration
}

// results says what is wrong with the work now.
type results struct {
	allFail      atomic.Bool
	failsOn      atomic.Pointer[string]
	slowFromUnix atomic.Int64
}

func drawResults(d dice, t *team) {
	if t.Period > 0 || t.hasLongTimeout() {
		return
	}
	t.Results = resultHabits{d.chance(50), oneOf(d, 0, 5, 30), oneOf(d, 0, time.Minute)}
}

// reportResults adds to a heartbeat. The caller holds w.mu.
func (w *worker) reportResults(hb *model.Heartbeat) {
	if len(hb.Subscriptions) == 0 {
		return
	}
	if w.Results.CountsMessages {
		failed := int64(w.Results.BadPercent / 5)
		if version := w.results.failsOn.Load(); w.results.allFail.Load() || version != nil && *version == w.version {
			failed = 20
		}
		w.messages = w.messages.Plus(model.MessageCounts{Succeeded: 20 - failed, Failed: failed})
		hb.Messages = new(w.messages)
	}
	if w.Results.MaxBehind > 0 {
		now := time.Now().Unix()
		behind := now % 40
		if from := w.results.slowFromUnix.Load(); from > 0 {
			behind = now - from
		}
		hb.Work = map[string]model.Work{w.names[0]: {Position: now, HasPosition: true, BehindSeconds: float64(behind)}}
	}
}

// playBadResults ends the day with work that fails or falls behind, although its workers are well.
func (d *day) playBadResults() {
	const stalled = string(model.EventSubscriptionStalled)
	expect := func(what string, within time.Duration, holds func() bool) {
		if !eventually(within+d.longestDelay()+2*onTime, holds) {
			d.t.Errorf("at %s, %s; the chat shows %v", d.clock(time.Now()), what, d.receivers.openAt(time.Now()))
		}
	}
	isPaged := func() bool { return d.receivers.openAt(time.Now())[stalled] }
	isQuiet := func() bool { return !isPaged() }
	if d.Results.MaxBehind > 0 {
		d.logf("--- the work falls behind")
		d.results.slowFromUnix.Store(time.Now().Unix())
		expect("a growing lag has raised no alarm", d.Results.MaxBehind, isPaged)
		d.results.slowFromUnix.Store(0)
		expect("the alarm about a lag has not ended", 0, isQuiet)
	}
	if !d.Results.CountsMessages {
		return
	}
	if d.Version && !d.Automation.On {
		d.logf("--- a version's messages fail")
		bad := fmt.Sprint("v", d.version+1)
		d.results.failsOn.Store(&bad)
		d.roll()
		expect(bad+" is not failing", 0, func() bool {
			leader, _ := d.service.leader(false)
			report, err := leader.Reader().JudgeRollout(group, bad)
			return err == nil && report.Verdict == model.VerdictFailing
		})
		d.results.failsOn.Store(nil)
		d.tidyUp()
	}
	d.logf("--- all messages fail")
	d.results.allFail.Store(true)
	expect("failing messages have raised no alarm", 3*time.Minute, isPaged)
	d.results.allFail.Store(false)
	expect("the alarm about messages has not ended", 5*time.Minute, isQuiet)
}
