package teams

import (
	"context"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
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

// badDeploy is the time from a version's first crash until the team begins to roll it back.
type badDeploy struct {
	deploy

	// knownFrom is when the service has seen enough crashes to stop praising it.
	knownFrom time.Time
}

// deployBadVersion starts a worker that keeps crashing, before or after it reports work. Unless it needs an old
// worker's names, it runs beside the old workers. The team rolls it back at any moment, and may deploy its tag again.
func (d *day) deployBadVersion() {
	good, bad := d.version, 1000*(1+len(d.episodes))
	d.version = bad
	lives := d.dice.seconds(1, 25)
	boot := oneOf(d.dice, 0, time.Hour)
	slot := d.Size
	if d.Naming == fixedNames && boot == 0 {
		slot = 0
		d.slots[slot].terminate()
		lives = oneOf(d.dice, lives, lives, d.dice.seconds(65, 80))
	}
	version, meddles := d.versionName(), d.dice.chance(30) && !d.Automation.On
	rollBack := func() {
		delete(d.slots, d.Size)
		delete(d.slots, slot)
		d.version = good
		d.fillSlots()
	}
	var crashes []time.Time
	var rolledBackAt time.Time
	starts := oneOf(d.dice, 7, 1+d.dice.IntN(7))
	for delay := d.RestartDelay; len(crashes) < starts; delay = min(d.nextDelay(delay), 5*time.Minute) {
		time.Sleep(delay)
		w := d.launch(slot, boot)
		if len(crashes) == starts-1 && d.NewIDs && d.dice.chance(30) { // the rollback overtakes the last crash
			rolledBackAt = time.Now()
			rollBack()
		}
		time.Sleep(lives)
		w.crash()
		crashes = append(crashes, time.Now())
		if meddles && len(crashes) > 2 && d.dice.chance(50) {
			d.meddle(w)
		}
	}
	if rolledBackAt.IsZero() {
		time.Sleep(oneOf(d.dice, d.Timeout, min(d.dice.seconds(0, 120), d.longestRestartDelay(starts+1))))
		rolledBackAt = time.Now()
		rollBack()
	}
	d.expectBadDeploy(deploy{version, period{crashes[0], rolledBackAt}}, crashes, lives, slot, meddles)
	time.Sleep(2*d.longestRestartDelay(len(crashes)) + time.Minute)
	if d.dice.chance(25) { // the cause lay outside the version
		d.version = bad - 1
		d.job.setFate(succeeds)
		d.roll()
		time.Sleep(d.longestDelay() + 2*lives + 2*time.Minute)
		d.repairedTags = append(d.repairedTags, deploy{version, period{time.Now(), time.Now().Add(onTime)}})
		time.Sleep(onTime)
	}
}

// expectBadDeploy tells the checker what must follow from some crashes.
func (d *day) expectBadDeploy(bad deploy, crashes []time.Time, lives time.Duration, slot int, meddled bool) {
	needed := 0
	if lives > time.Minute { // each process lasts, so only a crash loop speaks against the version
		needed = 3
	}
	knownFrom := never
	// Without any of these, a process that restarts sends exactly what one sends that was cut off for a moment.
	if d.showsCrashes() && needed < len(crashes) {
		knownFrom = crashes[needed].Add(d.Timeout + onTime)
	}
	d.badDeploys = append(d.badDeploys, badDeploy{bad, knownFrom})
	// The service dates a crash by the last heartbeat, so the span that it sees may be an interval shorter.
	spansDelay := func(at time.Time) bool { return at.Sub(crashes[0]) >= d.AlertAfter+d.Timeout/3 }
	i := slices.IndexFunc(crashes, spansDelay)
	if last := max(i, 2, needed); i >= 0 && last < len(crashes) && !meddled {
		d.crashLoops = append(d.crashLoops, crashLoop{bad.version, outage{
			period: bad.period, what: "the version " + bad.version, due: crashes[last].Add(d.Timeout),
			repeats: bad.to.Sub(bad.from), besideOthers: slot == d.Size,
		}})
	}
}

// meddle lets a person tidy up after a crashed worker, once the service has noticed its end.
func (d *day) meddle(w *worker) {
	time.Sleep(d.Timeout + time.Second)
	forgets := d.dice.chance(50)
	d.logf("a person tidies up after %s; forgets it: %t", w.id, forgets)
	_ = d.service.request(d.t.Context(), false, func(ctx context.Context, r *replica) error { // coordsvc may be unwell
		if forgets {
			return r.RemovePeer(ctx, model.PeerKey{Group: group, InstanceID: w.id})
		}
		orphans, err := r.Reader().Orphans(query.OrphanQuery{Group: group, InstanceID: w.id, Claimable: true})
		for _, o := range orphans.Items {
			_, err = r.DismissOrphan(ctx, o.ID, "")
		}
		return err
	})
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
