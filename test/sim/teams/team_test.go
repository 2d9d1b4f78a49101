package teams

import (
	"math/rand/v2"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// naming is how workers name their subscriptions.
type naming string

const (
	fixedNames  naming = "fixed"
	namesOfPods naming = "per pod"
	oneQueue    naming = "shared"
)

// drainHabit is what a worker sends after it was told to stop.
type drainHabit string

const (
	sendsNothing   drainHabit = "silence"
	sendsFullList  drainHabit = "the full list"
	sendsEmptyList drainHabit = "an empty list"
)

// team is what a seed has drawn. It stays the same in all episodes.
type team struct {
	// The optional fields that its workers send.
	Incarnation, InFlight, Progress, Timestamp, Version, ChangingLabel bool

	Naming naming
	// Shuffled lists come in a new order each time. Boot is how long a new worker sends an empty list.
	Shuffled bool
	Boot     time.Duration
	Drain    drainHabit
	// Announces sends a notification when a worker is told to stop, and Finishes when it has stopped.
	Announces, Finishes, AnnouncesCrashes bool
	DrainTimeout                          time.Duration
	OverBus                               bool

	// The scheduler keeps Size workers running. With NewIDs, each start has another instance id.
	Size             int
	NewIDs           bool
	RestartDelay     time.Duration
	DoublesThatDelay bool

	// With SetsUpItself, Shared and Timeout are in the workload instead of the service's file.
	Declared, Shared, SetsUpItself    bool
	Timeout, AlertAfter, DismissAfter time.Duration

	// ScalesToZero sets min_workers to 0, and NeedsAll to Size.
	ScalesToZero, NeedsAll bool
	// Period is set if the team runs a job instead of lasting workers.
	Period time.Duration
	// SideJob is true if a job runs beside the lasting workers.
	SideJob bool
	// Overlaps is true if two runs of the job go at once, and SecondMachine if another runs a job of its own.
	Overlaps, SecondMachine bool

	Automation automationHabits
	// NarrowPager adds a pager beside the chat, which takes only one kind of alarm.
	NarrowPager bool
	Neighbours  neighbourHabits
	Results     resultHabits
}

// dice draws the choices of one seed.
type dice struct{ *rand.Rand }

func (d dice) chance(percent int) bool { return d.IntN(100) < percent }

func (d dice) seconds(least, most int) time.Duration {
	return time.Duration(least*1000+d.IntN((most-least)*1000+1)) * time.Millisecond
}

// fork returns dice for another goroutine.
func (d dice) fork() dice { return dice{rand.New(rand.NewPCG(d.Uint64(), 0))} }

func oneOf[T any](d dice, choices ...T) T { return choices[d.IntN(len(choices))] }

func drawTeam(d dice) team {
	t := team{
		Incarnation: d.chance(70), InFlight: d.chance(40), Progress: d.chance(30), Timestamp: d.chance(50),
		Version: d.chance(70), ChangingLabel: d.chance(15),
		Naming: oneOf(d, fixedNames, namesOfPods, oneQueue), Shuffled: d.chance(50),
		Boot:      oneOf(d, 0, d.seconds(1, 5)),
		Drain:     oneOf(d, sendsNothing, sendsFullList, sendsEmptyList),
		Announces: d.chance(75), Finishes: d.chance(50), AnnouncesCrashes: d.chance(30),
		DrainTimeout: oneOf(d, 0, 10*time.Second, time.Minute), OverBus: d.chance(30),
		Size: 1 + d.IntN(5), NewIDs: d.chance(50), RestartDelay: d.seconds(1, 10), DoublesThatDelay: d.chance(50),
		Timeout:    oneOf(d, 6*time.Second, 15*time.Second, 15*time.Second, 30*time.Second),
		AlertAfter: oneOf(d, 30*time.Second, 30*time.Second, time.Minute),
	}
	t.Shared = t.Naming == oneQueue || d.chance(10)
	t.Declared = t.Naming != namesOfPods && d.chance(40)
	t.SetsUpItself = d.chance(50)
	t.DismissAfter = oneOf(d, 0, 0, t.AlertAfter, 4*t.AlertAfter)
	if t.Naming == namesOfPods {
		t.NewIDs = true
		t.DismissAfter = oneOf(d, t.AlertAfter, t.DismissAfter)
	}
	return t
}

// drawRareHabits gives a few teams a timeout beyond the usual ones, and some a second receiver of alarms.
func drawRareHabits(d dice, t *team) {
	t.NarrowPager = d.chance(30)
	switch n := d.IntN(100); {
	case n < 8:
		t.Timeout = 5 * time.Second
	case n < 22:
		t.Timeout = d.seconds(31, 300)
	case n < 24:
		t.Timeout = time.Hour
	}
	if t.hasLongTimeout() {
		t.Boot = 0 // such a worker would report its work only minutes later
		// On the bus, it would not learn that the timeout is still short until the workload is applied.
		t.SetsUpItself = t.SetsUpItself && !t.OverBus
	}
}

// drawNeeds lets some teams set min_workers, and turns some into jobs.
func drawNeeds(d dice, t *team) {
	t.ScalesToZero = t.DismissAfter > 0 && d.chance(40)
	t.NeedsAll = !t.ScalesToZero && !t.Automation.On && !t.hasLongTimeout() && d.chance(40)
	if !t.hasLongTimeout() && d.chance(12) {
		t.Period = d.seconds(50, 90)
		t.Size, t.Naming, t.Boot = 1, fixedNames, 0
		t.NeedsAll, t.Version = false, false
		t.Automation = automationHabits{}
	}
}

// drawSideJob leaves out the teams that count their group's workers or work, because an idle job counts too.
func drawSideJob(d dice, t *team) {
	t.SideJob = t.Period == 0 && t.DismissAfter == 0 && !t.NeedsAll && !t.Automation.On && d.chance(50)
	t.Overlaps = t.Period > 0 && d.chance(50)
	t.SecondMachine = t.Period > 0 && !t.NeedsAll && d.chance(50)
}

func (t *team) hasLongTimeout() bool { return t.Timeout > model.LongTimeout }

// longestDelay is the most that the documented delays of a page add up to.
func (t *team) longestDelay() time.Duration {
	return t.DrainTimeout + t.Timeout + t.AlertAfter + 3*t.Period
}

// showsCrashes is false if a worker that crashes and restarts looks like one that has paused.
func (t *team) showsCrashes() bool { return t.NewIDs || t.Incarnation || t.AnnouncesCrashes }
