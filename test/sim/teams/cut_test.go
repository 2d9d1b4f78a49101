package teams

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
)

const cutOfThePath = "a cut of the path"

// sharedBy is how many workers must fall silent together, until coordsvc doubts the path.
const sharedBy = 3

func (d *day) cutPath(_ context.Context, dice dice) { d.cutPathFor(dice.seconds(5, 60)) }

// cutPathFor cuts HTTP and the bus. Each worker then returns with its next heartbeat.
func (d *day) cutPathFor(length time.Duration) {
	d.logf("the path is cut for %v", length)
	d.service.proxyIsAway.Store(true)
	d.service.brokerIsUnreachable.Store(true)
	time.Sleep(length)
	d.service.proxyIsAway.Store(false)
	d.service.brokerIsUnreachable.Store(false)
}

// checkCuts demands that a cut which enough workers have shared doubles none of their work, and blames no version.
func (d *day) checkCuts() {
	for i := range d.episodes {
		e := &d.episodes[i]
		cut := period{e.disturbed.from, e.disturbed.to.Add(d.Timeout)}
		isNoWitness := func(w *worker) bool { return !w.wasHealthyAt(cut.from) }
		witnesses := slices.DeleteFunc(slices.Clone(d.workers), isNoWitness)
		if e.surrounding.name != cutOfThePath || len(witnesses) < sharedBy {
			continue
		}
		for _, run := range d.replacementRuns() {
			worksToo := func(w *worker) bool {
				return slices.ContainsFunc(run.names, w.has) && w.wasHealthyAt(run.from)
			}
			if j := slices.IndexFunc(witnesses, worksToo); j >= 0 && cut.contains(run.from) {
				d.t.Errorf("twice: after a cut, %s starts beside %s at %s", run.id, witnesses[j].id, d.clock(run.from))
			}
		}
		for _, m := range d.receivers.all() {
			if e.action.clean && e.disturbed.contains(m.at) && strings.Contains(m.Text, " back if") {
				d.t.Errorf("at %s, a cut is blamed on a version: %q", d.clock(m.at), m.Text)
			}
		}
	}
}

func (d *day) wasCutShortlyBefore(t time.Time) bool {
	return slices.ContainsFunc(d.episodes, func(e episode) bool {
		return e.surrounding.name == cutOfThePath && period{e.disturbed.from, e.disturbed.to.Add(d.Timeout)}.contains(t)
	})
}

// wasHealthyAt reports whether a worker had been heard by a time, and still worked then.
func (w *worker) wasHealthyAt(t time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.reportedAt.IsZero() && w.reportedAt.Before(t) && w.workedUntil.After(t) && !w.standsBy &&
		(w.toldAt.IsZero() || w.toldAt.After(t)) && w.frozenUntil.IsZero()
}

// withReplacements plays a story for a team whose receiver starts a replacement within a second.
func withReplacements(t *testing.T, size int, overBus bool, story func(*testing.T, *day)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		d := newDay(t, 1)
		d.team = team{
			Incarnation: true, Version: true, Naming: fixedNames, Size: size, OverBus: overBus, Drain: sendsNothing,
			Timeout: 15 * time.Second, AlertAfter: 30 * time.Second,
			Automation: automationHabits{On: true, SlowestStart: time.Second},
		}
		d.begin()
		story(t, d)
		if t.Failed() {
			t.Log(d.story())
		}
	})
}

func TestCut_ThreeInARowDoubleNoWorkAndRaiseNoAlarm(t *testing.T) {
	t.Parallel()
	for _, overBus := range []bool{false, true} {
		withReplacements(t, 3, overBus, func(t *testing.T, d *day) {
			for range 4 {
				d.cutPathFor(32 * time.Second)
				time.Sleep(time.Minute)
			}
			assert.Empty(t, d.replacementRuns())
			assert.Empty(t, d.receivers.all())
			leader, _ := d.service.leader(false)
			assert.Zero(t, leader.View().Peers.Flapping(group))
			assert.Zero(t, leader.View().Cuts.Len()+leader.View().Crashes.Len()+leader.View().Outages.Len())
		})
	}
}

func TestCut_TheWaitOutlastsAFailoverAndARelapse(t *testing.T) {
	t.Parallel()
	withReplacements(t, 3, false, func(t *testing.T, d *day) {
		d.running.Go(func() {
			time.Sleep(20 * time.Second)
			d.failOver(t.Context(), d.dice.fork())
		})
		together(d.inSlots(), func(w *worker) { w.freezeFor(93 * time.Second) }) // they miss the brief return
		d.cutPathFor(time.Minute)
		time.Sleep(time.Second)
		d.cutPathFor(29 * time.Second)
		time.Sleep(time.Minute)
		assert.Empty(t, d.replacementRuns())
	})
}

func TestCut_AProxyThatReturnsOnlyForMomentsKeepsTheWaitGoing(t *testing.T) {
	t.Parallel()
	withReplacements(t, 4, false, func(t *testing.T, d *day) {
		d.slots[0].freezeFor(100 * time.Second) // it misses each moment
		for range 8 {
			d.cutPathFor(11 * time.Second)
			time.Sleep(time.Second)
		}
		time.Sleep(time.Minute)
		assert.Empty(t, d.replacementRuns())
	})
}

func TestCut_AReplacementWaitsForASuccessorThatStartedInIt(t *testing.T) {
	t.Parallel()
	withReplacements(t, 4, false, func(t *testing.T, d *day) {
		d.slots[0].notify(model.IntentGraceful, true)
		d.slots[0].end(false)
		time.Sleep(time.Second)
		d.service.proxyIsAway.Store(true)
		d.launch(0, 0).freezeFor(44 * time.Second)
		d.cutPathFor(40 * time.Second)
		time.Sleep(time.Minute)
		assert.Empty(t, d.replacementRuns())
	})
}

func TestCut_TheAlarmComesOnTimeAndBlamesNoVersion(t *testing.T) {
	t.Parallel()
	withReplacements(t, 3, false, func(t *testing.T, d *day) {
		d.version++
		for slot := range 2 {
			d.slots[slot].goQuiet()
			d.slots[slot].end(false)
			d.launch(slot, 0)
			time.Sleep(time.Second)
		}
		began := time.Now()
		d.cutPathFor(time.Minute)
		messages := d.receivers.all()
		require.NotEmpty(t, messages)
		assert.WithinRange(t, messages[0].at, began.Add(40*time.Second), began.Add(46*time.Second))
		assert.Regexp(t, `(?s)no worker at all has been heard over HTTP for 4\d s.*check the proxy`, messages[0].Text)
		assert.NotContains(t, messages[0].Text, "v1")
		time.Sleep(10 * time.Second)
		leader, _ := d.service.leader(false)
		assert.Zero(t, leader.View().Crashes.Len())
		assert.Nil(t, leader.View().Peers.OtherAtWork(group, "v1", began), "the old worker's return is no rollback")
	})
}

func TestCut_OnlyADeathOfAllWorkersDelaysReplacementsByOneTimeout(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		size, killed int
		overBus      bool
		latest       time.Duration
	}{
		{3, 3, false, 33 * time.Second},
		{3, 3, true, 33 * time.Second},
		{3, 2, false, 17 * time.Second},
		{2, 2, false, 17 * time.Second},
	} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			withReplacements(t, c.size, c.overBus, func(t *testing.T, d *day) {
				together(d.inSlots()[:c.killed], (*worker).kill)
				killedAt := time.Now()
				time.Sleep(c.latest)
				runs := d.replacementRuns()
				require.Len(t, runs, c.killed)
				assert.Greater(t, runs[0].from.Sub(killedAt), c.latest-8*time.Second)
			})
		})
	}
}

func TestRepeat_AReceiverWhoseCommandFailsIsCalledAtGrowingIntervals(t *testing.T) {
	t.Parallel()
	withReplacements(t, 1, false, func(t *testing.T, d *day) {
		failPercent := func(n int) { d.automation.update(func() { d.Automation.FailPercent = n }) }
		failPercent(600) // every launch
		d.slots[0].kill()
		time.Sleep(5 * time.Minute)
		d.failOver(t.Context(), d.dice)
		time.Sleep(2 * time.Hour)
		var calls []string
		d.automation.update(func() {
			for _, e := range d.automation.accepted {
				calls = append(calls, fmt.Sprint(e.Data.Repeat, " at ",
					e.Timestamp.Sub(d.automation.accepted[0].Timestamp).Round(time.Minute).Minutes()))
			}
		})
		assert.Equal(t,
			[]string{"0 at 0", "1 at 1", "2 at 3", "3 at 7", "4 at 15", "5 at 31", "6 at 63", "7 at 123"}, calls)
		assert.Equal(t, 1, d.countInJournal(model.EventOrphanDetected))

		failPercent(0)
		time.Sleep(time.Hour)
		assert.Len(t, d.replacementRuns(), 1)
	})
}

func TestRepeat_ABrokenReceiverGetsNoPileOfCalls(t *testing.T) {
	t.Parallel()
	withReplacements(t, 1, false, func(t *testing.T, d *day) {
		d.automation.update(func() { d.automation.fault = failsQuickly })
		d.slots[0].kill()
		time.Sleep(time.Hour)
		leader, _ := d.service.leader(false)
		assert.Equal(t, 1, notify.CountPending(leader.View(), d.automation.webhookID))
	})
}

func (d *day) countInJournal(kind model.EventType) (n int) {
	leader, _ := d.service.leader(false)
	for _, entry := range leader.View().Events.All() {
		for _, e := range entry.Events {
			if e.Type == kind {
				n++
			}
		}
	}
	return n
}
