package sim

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/health"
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
		o.DrainTimeout = d.tenants.longestStep() + 20*time.Second
	}
	for range 3 {
		d.join()
	}
	return d
}

func (d *day) join() *process { return d.spawn(fmt.Sprint("pod-", len(d.processes)), d.version) }

func (d *day) staying() []*process {
	return slices.DeleteFunc(d.living(), func(p *process) bool { return p.real.Snapshot().Draining })
}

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
	// lateWithin is how long a step may hang before it is shown as late, and stuckAfter before its alarm.
	lateWithin = 10 * time.Second
	stuckAfter = 5 * time.Minute
)

func (d *day) compare() {
	v := d.leaderView()
	for _, x := range v.Placements.All("g") {
		truth := d.tenants.truthOf(x.Subscription)
		status := health.OfPlacement(v, time.Now(), x)
		late := health.Lateness(v, time.Now(), x) > 0
		if fault := d.misjudged(&truth, status.NeedsPerson, late); fault != "" {
			d.failf("%s %s: %+v; %+v; %+v; %+v", x.Subscription, fault, truth, status,
				v.StepOf(x, time.Now()), x.StreakRuns())
		}
		if status.NeedsPerson && !d.alarmed[x.Subscription] {
			d.alarms[x.Subscription]++
		}
		d.alarmed[x.Subscription] = status.NeedsPerson
	}
	if v.Rollouts.Failing("g") != nil {
		d.failf("a good version is failing")
	}
	d.tenants.locked(func() {
		if len(d.tenants.faults) > 0 {
			d.failf("%v", d.tenants.faults)
		}
	})
}

// misjudged says what is wrong with the service's view of a tenant, or returns "".
func (d *day) misjudged(truth *truth, alarmed, late bool) string {
	hangs := time.Since(cmp.Or(truth.hangsSince, time.Now()))
	fails := min(time.Since(truth.failingSince), time.Since(d.backAt))
	idle := time.Since(truth.succeededAt)
	informed := time.Since(truth.recoveredAt) > noticedWithin && time.Since(d.backAt) > 2*noticedWithin
	switch {
	case alarmed && truth.errors < 3 && hangs < stuckAfter && informed:
		return "has a false alarm"
	case !alarmed && truth.errors > 0 && fails-hangs > alarmedWithin+4*truth.takes: // a retry may hang
		return "fails without an alarm"
	case !alarmed && hangs > 2*stuckAfter+time.Minute: // balancing may first wait for it
		return "hangs without an alarm"
	case !late && hangs > lateWithin:
		return "hangs, and is not late"
	case late && idle > noticedWithin && idle < truth.every/2 && informed && !d.tenants.mayHaveLost(truth):
		return "is on time, and shown as late"
	case !late && truth.pages > 0 && truth.every > 0 && idle > truth.every*3/2+lateWithin:
		return "has missed its time, and is not late"
	}
	return ""
}

func (d *day) deploy() {
	d.version += "+"
	for _, old := range d.staying() {
		d.join()
		d.live(10 * time.Second)
		d.announce(old, false)
	}
	for began := time.Now(); d.rollout(d.version).Verdict != model.VerdictComplete; d.live(time.Second) {
		if time.Since(began) > 5*time.Minute+3*d.tenants.longestStep() {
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
	d.tenants.locked(func() { d.tenants.crashedAt = time.Now() })
	d.kill(d.staying()[0])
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

func (d *day) hangAStep() {
	const name = "s2"
	before := d.alarms[name]
	d.tenants.locked(func() { d.tenants.hung = name })
	for d.alarms[name] == before {
		d.live(time.Second)
	}
	d.tenants.locked(func() { d.tenants.hung = "" })
	d.live(30 * time.Second)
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
		truth := d.tenants.truthOf(x.Subscription)
		if x.Running() && truth.errors > 0 && truth.triedAt.Add(truth.takes).Before(repaired) {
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
		if time.Since(began) > 15*time.Minute+d.tenants.longestStep() {
			d.failf("the group does not recover")
		}
		d.live(time.Second)
	}
}

// SIM_TENANTS and SIM_CALM_MINUTES make the day larger and longer.
func TestOnAnOrdinaryDayAlarmsMatchWhatTheStepsHaveDone(t *testing.T) {
	skipIfShort(t)
	eachSeed(t, 100, func(t *testing.T, seed uint64) uint64 {
		t.Helper()
		d := newDay(t, seed, int(fromEnv("SIM_TENANTS", smallDay)))
		incidents := []func(){
			d.deploy, d.scaleUpAndDown, d.loseANode, d.breakATenant, d.loseTheDatabase, d.loseTheService, d.hangAStep,
		}
		for _, i := range d.rnd.Perm(len(incidents)) {
			d.live(time.Duration(fromEnv("SIM_CALM_MINUTES", 1)) * time.Minute)
			incidents[i]()
		}
		d.end()
		return unrepeatable
	})
}
