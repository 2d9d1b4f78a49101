package sim

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/health"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

// day has the incidents of an ordinary day, without most of the calm between them. Real workers poll for tenants. Each
// second, the service's alarms are compared with what the steps have really done.
type day struct {
	*fleet

	tenants *tenants
	version string
	// backAt is when the service last returned from an outage.
	backAt time.Time
	// alarmed has the names whose alarm is open, and alarms counts how often each one's began.
	alarmed map[string]bool
	alarms  map[string]int
}

func newDay(t *testing.T, seed uint64, count int) *day {
	t.Helper()
	d := &day{
		fleet: newFleet(t, seed, count, defaults), tenants: newTenants(seed, count), version: "v1",
		alarmed: map[string]bool{}, alarms: map[string]int{},
	}
	d.realShare = 100
	d.adjustReal = func(o *client.Options) {
		o.Handlers = d.tenants.handlers()
		o.DrainTimeout = 30 * time.Second
	}
	for range 3 {
		d.join()
	}
	return d
}

func (d *day) join() *process { return d.spawn(fmt.Sprint("pod-", len(d.processes)), d.version) }

func (d *day) live(length time.Duration) {
	for end := time.Now().Add(length); time.Now().Before(end); {
		d.pass(time.Second)
		d.compare()
	}
}

const (
	// noticedWithin is how long the service may take to learn of a success.
	noticedWithin = 5 * time.Second
	// alarmedWithin is alert_after, with time for the tries before it.
	alarmedWithin = 90 * time.Second
)

func (d *day) compare() {
	v := d.leaderView()
	for _, x := range v.Placements.All("g") {
		truth := d.tenants.truthOf(x.Subscription)
		alarmed := health.OfPlacement(v, time.Now(), x).NeedsPerson
		switch {
		case alarmed && truth.errors < 3 && time.Since(truth.recoveredAt) > noticedWithin:
			d.failf("%s has an alarm after %d errors in a row; its streak: %+v", x.Subscription, truth.errors,
				x.StreakRuns())
		case !alarmed && truth.errors > 0 && min(time.Since(truth.failingSince), time.Since(d.backAt)) > alarmedWithin:
			d.failf("%s has no alarm after %d errors in %v", x.Subscription, truth.errors,
				time.Since(truth.failingSince))
		case alarmed && !d.alarmed[x.Subscription]:
			d.alarms[x.Subscription]++
		}
		d.alarmed[x.Subscription] = alarmed
	}
	if v.Rollouts.Failing("g") != nil {
		d.failf("a good version is failing")
	}
}

func (d *day) deploy() {
	d.version += "+"
	for _, old := range d.living() {
		d.join()
		d.live(10 * time.Second)
		d.announce(old, false)
	}
	for began := time.Now(); d.rollout(d.version).Verdict != query.VerdictComplete; d.live(time.Second) {
		if time.Since(began) > 5*time.Minute {
			d.failf("the rollout does not complete")
		}
	}
}

func (d *day) scaleUpAndDown() {
	extra := d.join()
	d.live(time.Minute)
	d.announce(extra, false)
	d.live(30 * time.Second)
}

func (d *day) loseANode() {
	d.kill(d.living()[0])
	d.live(20 * time.Second)
	d.join()
	d.live(time.Minute)
}

func (d *day) breakATenant() {
	const name = "s1"
	before := d.alarms[name]
	d.tenants.breakOnly(name)
	d.live(2 * time.Minute)
	d.tenants.breakOnly("")
	d.awaitRecovery()
	assert.Equal(d.t, before+1, d.alarms[name])
}

func (d *day) loseTheDatabase() {
	d.tenants.breakOnly(allTenants)
	d.live(2 * time.Minute)
	d.tenants.breakOnly("")
	d.awaitRecovery()
}

// loseTheService lets the database blink meanwhile.
func (d *day) loseTheService() {
	for _, r := range d.replicas {
		r.term.set("")
	}
	d.tenants.breakOnly(allTenants)
	d.pass(20 * time.Second)
	d.tenants.breakOnly("")
	repaired := time.Now()
	d.pass(35 * time.Second)
	for _, x := range d.stored().Placements.All("g") {
		if truth := d.tenants.truthOf(x.Subscription); truth.errors > 0 && truth.triedAt.Before(repaired) {
			d.failf("%s has not resumed without the service", x.Subscription)
		}
	}
	d.elect()
	d.backAt = time.Now()
	d.awaitRecovery()
}

// awaitRecovery allows for a tenant whose next try meets a random error.
func (d *day) awaitRecovery() {
	began := time.Now()
	d.live(noticedWithin)
	for d.leaderView().Placements.CountIn("g", state.Served) < d.leaderView().Placements.CountIn("g", "") {
		if time.Since(began) > 15*time.Minute {
			d.failf("the group does not recover")
		}
		d.live(time.Second)
	}
}

// SIM_TENANTS and SIM_CALM_MINUTES make the day larger and longer.
func TestOnAnOrdinaryDayAlarmsMatchWhatTheStepsHaveDone(t *testing.T) {
	eachSeed(t, 100, func(t *testing.T, seed uint64) uint64 {
		t.Helper()
		d := newDay(t, seed, int(fromEnv("SIM_TENANTS", 12)))
		incidents := []func(){
			d.deploy, d.scaleUpAndDown, d.loseANode, d.breakATenant, d.loseTheDatabase, d.loseTheService,
		}
		for _, i := range d.rnd.Perm(len(incidents)) {
			d.live(time.Duration(fromEnv("SIM_CALM_MINUTES", 1)) * time.Minute)
			incidents[i]()
		}
		d.end()
		return unrepeatable
	})
}
