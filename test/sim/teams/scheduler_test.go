package teams

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// action is what the scheduler does in an episode.
type action struct {
	name string
	// clean actions must page nobody. The others leave work down until the episode's repair.
	clean bool
	// shrinks is true if subscriptions go away on purpose, and overlaps if old and new workers run side by side.
	shrinks, overlaps, emptiesGroup bool
	// loops is true for a crash loop, and losesWorkers if workers are killed for good.
	loops, losesWorkers bool
	// declares is true if a person declares the work meanwhile. quick actions need frequent heartbeats to be seen.
	declares, quick bool
	// repeats is true if the workers keep failing, which no automation is checked against.
	repeats bool
	play    func(*day)
}

func actions() []action {
	return []action{
		{name: "a rolling deploy", clean: true, play: (*day).roll},
		{name: "a deploy that surges", clean: true, overlaps: true, play: (*day).surge},
		{name: "a deploy that recreates", clean: true, play: (*day).recreate},
		{name: "a deploy that kills", clean: true, play: (*day).killAndReplace},
		{name: "the same version again", clean: true, play: (*day).redeploy},
		{name: "a canary", clean: true, play: (*day).promoteCanary},
		{name: "a blue/green deploy", clean: true, quick: true, play: (*day).switchToGreen},
		{name: "a version that keeps crashing", loops: true, quick: true, play: (*day).deployBadVersion},
		{name: "an autoscaler", clean: true, quick: true, shrinks: true, play: (*day).autoscale},
		{name: "scaling to zero", clean: true, shrinks: true, emptiesGroup: true, play: (*day).scaleToZero},
		{name: "a deploy that fails after quieting", play: (*day).quietAndFail},
		{name: "a deploy that stops halfway", play: (*day).stopHalfway},
		{name: "a lost node", losesWorkers: true, play: (*day).loseNode},
		{name: "a lost node whose work is declared meanwhile", declares: true, play: (*day).loseNodeAndDeclare},
		{name: "crashes and restarts", quick: true, play: (*day).crashRepeatedly},
		{name: "crashes after long runs", quick: true, repeats: true, play: (*day).crashAfterLongRuns},
		{name: "workers that freeze", quick: true, repeats: true, play: (*day).keepFreezing},
		{name: "work that keeps stopping", quick: true, repeats: true, play: (*day).keepStopping},
	}
}

func (d *day) possibleActions() []action {
	if d.Period > 0 {
		return jobActions()
	}
	return slices.DeleteFunc(actions(), func(a action) bool {
		return a.quick && d.hasLongTimeout() || a.repeats && d.Automation.On
	})
}

// never is a time after the end of every day.
var never = time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC)

func (d *day) inSlots() (workers []*worker) {
	for _, slot := range slices.Sorted(maps.Keys(d.slots)) {
		workers = append(workers, d.slots[slot])
	}
	return workers
}

// victims returns all workers, or only some.
func (d *day) victims() []*worker { return d.inSlots()[:oneOf(d.dice, d.Size, 1+d.dice.IntN(d.Size))] }

func together(workers []*worker, do func(*worker)) {
	var all sync.WaitGroup
	for _, w := range workers {
		all.Go(func() { do(w) })
	}
	all.Wait()
}

func (d *day) replaceEach(stop func(*worker)) {
	d.version++
	for _, old := range d.inSlots() {
		stop(old)
		time.Sleep(d.dice.seconds(0, 5))
		d.launch(old.slot, d.Boot)
		time.Sleep(d.Boot + d.dice.seconds(0, 5))
	}
}

func (d *day) roll()           { d.replaceEach((*worker).terminate) }
func (d *day) killAndReplace() { d.replaceEach((*worker).kill) }

func (d *day) surge() {
	if !d.NewIDs { // two processes cannot share an id
		d.roll()
		return
	}
	d.version++
	for _, old := range d.inSlots() {
		d.launch(old.slot, d.Boot)
		time.Sleep(d.Boot + d.dice.seconds(0, 20))
		old.terminate()
	}
}

func (d *day) recreate() {
	d.version++
	together(d.inSlots(), (*worker).terminate)
	time.Sleep(d.dice.seconds(0, 5))
	d.fillSlots()
}

func (d *day) fillSlots() {
	for slot := range d.Size {
		if w := d.slots[slot]; w == nil || w.hasEnded() {
			d.launch(slot, d.Boot)
		}
	}
}

func (d *day) autoscale() {
	for range 1 + d.dice.IntN(3) {
		extra := []*worker{d.launch(d.Size, d.Boot), d.launch(d.Size+1, d.Boot)}
		time.Sleep(d.dice.seconds(10, 70))
		together(extra, (*worker).terminate)
		delete(d.slots, d.Size)
		delete(d.slots, d.Size+1)
		time.Sleep(d.dice.seconds(1, 20))
	}
}

func (d *day) scaleToZero() {
	from := time.Now()
	together(d.inSlots(), (*worker).terminate)
	time.Sleep(d.longestDelay() + d.dice.seconds(0, 30))
	d.fillSlots()
	d.unwanted = append(d.unwanted, period{from, time.Now().Add(d.Boot)})
}

func (d *day) quietAndFail() {
	quiet := d.victims()
	together(quiet, (*worker).goQuiet)
	if d.dice.chance(30) { // the pipeline is run again, and fails again
		time.Sleep(d.longestDelay() + d.dice.seconds(20, 40))
		together(quiet, (*worker).goQuiet)
	}
}

// stopHalfway stops old workers. Their successors are never started, or never finish booting.
func (d *day) stopHalfway() {
	d.version++
	old := d.victims()
	together(old, (*worker).terminate)
	if d.dice.chance(50) {
		time.Sleep(d.dice.seconds(0, 5))
		for _, w := range old {
			d.launch(w.slot, time.Until(never))
		}
	}
}

func (d *day) loseNode() { together(d.victims(), (*worker).kill) }

func (d *day) loseNodeAndDeclare() {
	d.loseNode()
	time.Sleep(d.dice.seconds(0, 40) + d.Timeout + d.AlertAfter/2)
	if d.Naming != namesOfPods {
		d.logf("a person declares the work")
		_ = d.service.request(d.t.Context(), false, d.declaring(true)) // coordsvc may be unwell
	}
}

// crashRepeatedly restarts crashing workers a few times, until the scheduler gives up.
func (d *day) crashRepeatedly() {
	crashing := d.victims()
	delay := d.RestartDelay
	for range d.dice.IntN(5) {
		together(crashing, (*worker).crash)
		time.Sleep(delay)
		delay = d.nextDelay(delay)
		for i, w := range crashing {
			crashing[i] = d.launch(w.slot, d.Boot)
		}
		time.Sleep(d.Boot + d.Timeout/3 + d.dice.seconds(1, 30))
	}
	together(crashing, (*worker).crash)
}

// repair replaces every worker that does not work.
func (d *day) repair() {
	d.job.setFate(succeeds)
	if d.Period > 0 {
		return
	}
	idle := slices.DeleteFunc(d.inSlots(),
		func(w *worker) bool { return w.toldAt.IsZero() && w.worksFrom.Before(never) })
	together(idle, oneOf(d.dice, (*worker).terminate, (*worker).kill))
	time.Sleep(d.dice.seconds(1, 2))
	d.fillSlots()
}
