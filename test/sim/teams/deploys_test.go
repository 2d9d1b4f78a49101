package teams

import (
	"slices"
	"time"
)

// These deploys take longer, or go wrong, so they test the verdicts of rollouts.

// redeploy restarts all workers under the same version.
func (d *day) redeploy() {
	d.version--
	d.roll()
}

func (d *day) promoteCanary() {
	d.version++
	for _, old := range d.inSlots() {
		old.terminate()
		d.launch(old.slot, d.Boot)
		time.Sleep(d.Boot + d.dice.seconds(0, 5))
		if old.slot == 0 && d.Size > 1 {
			time.Sleep(d.dice.seconds(610, 700))
		}
	}
}

// switchToGreen leaves the old workers up without work, until the rollout should long be complete.
func (d *day) switchToGreen() {
	if !d.NewIDs {
		d.roll()
		return
	}
	d.version++
	blue := d.inSlots()
	standsBy := d.dice.seconds(10, 150)
	for _, old := range blue {
		d.launch(old.slot, standsBy)
	}
	time.Sleep(standsBy)
	together(blue, (*worker).standBy)
	time.Sleep(d.longestDelay() + d.Timeout + 2*onTime)
	d.idleBlue = append(d.idleBlue, deploy{d.versionName(), period{time.Now(), time.Now().Add(onTime)}})
	time.Sleep(onTime)
	together(blue, (*worker).terminate)
}

// deploy is a period in which something must hold for a version.
type deploy struct {
	version string

	period
}

// crashLoop is a version that keeps crashing.
type crashLoop struct {
	version string
	outage
}

// deployBadVersion starts a worker that keeps crashing, before or after it reports work. Unless it needs an old
// worker's names, it runs beside the old workers. The team then rolls it back.
func (d *day) deployBadVersion() {
	good := d.version
	d.version = 1000 + len(d.episodes)
	lives := d.dice.seconds(1, 25)
	boot := oneOf(d.dice, 0, time.Hour)
	slot := d.Size
	if d.Naming == fixedNames && boot == 0 {
		slot = 0
		d.slots[slot].terminate()
	}
	var crashes []time.Time
	for delay := d.RestartDelay; len(crashes) < 7; delay = min(d.nextDelay(delay), 5*time.Minute) {
		time.Sleep(delay)
		w := d.launch(slot, boot)
		time.Sleep(lives)
		w.crash()
		crashes = append(crashes, time.Now())
	}
	time.Sleep(d.Timeout)
	// The service dates a crash by the last heartbeat, so the span that it sees may be an interval shorter.
	spansDelay := func(at time.Time) bool { return at.Sub(crashes[0]) >= d.AlertAfter+d.Timeout/3 }
	if i := slices.IndexFunc(crashes, spansDelay); i >= 0 {
		due := crashes[max(i, 2)].Add(d.Timeout)
		d.crashLoops = append(d.crashLoops, crashLoop{d.versionName(), outage{
			period: period{crashes[0], time.Now()}, what: "the version " + d.versionName(), due: due,
			repeats: time.Since(crashes[0]), besideOthers: slot == d.Size,
		}})
	}
	delete(d.slots, d.Size)
	d.version = good
	d.fillSlots()
	time.Sleep(2*d.longestRestartDelay(len(crashes)) + time.Minute)
}

func (t *team) nextDelay(delay time.Duration) time.Duration {
	if t.DoublesThatDelay {
		return 2 * delay
	}
	return delay
}

func (t *team) longestRestartDelay(starts int) time.Duration {
	delay := t.RestartDelay
	for range starts - 1 {
		delay = min(t.nextDelay(delay), 5*time.Minute)
	}
	return delay
}
