package sim

import (
	"context"
	"math/rand/v2"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/model"
)

const (
	// lease is that of the election in which every real worker stands.
	lease = 4 * time.Second
	// stopTime is how long a real worker's handler needs to stop.
	stopTime = 200 * time.Millisecond
)

// realWorker is a process that runs the Go package, and reaches the service through its API.
type realWorker struct {
	*client.Worker
	link  *link
	leave context.CancelFunc
}

// reports are what the real workers' handlers have done since the world last looked, in order.
type reports struct {
	mu   sync.Mutex
	list []func()
}

// report lets the world's own goroutine note something, unless the process has died by then.
func (f *fleet) report(p *process, note func()) {
	f.reports.mu.Lock()
	defer f.reports.mu.Unlock()
	f.reports.list = append(f.reports.list, func() {
		if !p.dead {
			note()
		}
	})
}

func (f *fleet) readReports() {
	f.reports.mu.Lock()
	list := f.reports.list
	f.reports.list = nil
	f.reports.mu.Unlock()
	for _, note := range list {
		note()
	}
}

func (f *fleet) startReal(p *process) {
	ctx, leave := context.WithCancel(context.WithoutCancel(f.t.Context()))
	way := &link{rnd: rand.New(rand.NewPCG(f.seed, uint64(len(f.processes)))), weather: calm}
	way.resets = map[*http.Request]context.CancelFunc{}
	handlers := map[string]client.Handler{}
	for _, names := range p.canServe {
		handlers[names] = func(ctx context.Context, share *client.Share) error { return f.serve(ctx, p, share) }
	}
	o := client.Options{
		Servers: []string{"http://coordsvc"}, HTTPClient: &http.Client{Transport: way},
		Group: "g", InstanceID: p.ID, Incarnation: p.Incarnation, Handlers: handlers,
		Labels: map[string]string{model.VersionLabel: p.version}, DrainTimeout: 10 * time.Second,
	}
	if f.adjustReal != nil {
		f.adjustReal(&o)
	}
	w, err := client.Start(ctx, o)
	require.NoError(f.t, err)
	p.real = &realWorker{Worker: w, link: way, leave: leave}
	_, err = w.Campaign(client.Candidacy{
		Name: "chief", TTL: lease, Lead: func(ctx context.Context, epoch int64) { f.lead(ctx, p, epoch) },
	})
	require.NoError(f.t, err)
	go func() {
		<-w.Done()
		f.report(p, func() { f.kill(p) })
	}()
}

// serve is a real worker's handler.
func (f *fleet) serve(ctx context.Context, p *process, share *client.Share) error {
	sub := share.Subscription
	f.report(p, func() {
		p.listed = map[string]uint64{sub: uint64(share.Token)}
		f.begin(p, sub)
	})
	<-ctx.Done()
	time.Sleep(stopTime + time.Duration(f.slowStop.Load()))
	f.report(p, func() { delete(p.running, sub) })
	return nil
}

// lead is where two leaders of the election would show.
func (f *fleet) lead(ctx context.Context, p *process, epoch int64) {
	f.report(p, func() {
		f.logf("%v leads with %d", p.Process, epoch)
		if f.chief != nil && !f.chief.dead {
			f.failf("%v leads while %v does", p.Process, f.chief.Process)
		}
		if epoch <= f.epoch {
			f.failf("%v leads with the epoch %d, after %d", p.Process, epoch, f.epoch)
		}
		f.chief = p
		f.epoch = epoch
	})
	<-ctx.Done()
	f.report(p, func() { f.chief = nil })
}

// checkCutOff: under when_cut_off: stop, handlers stop one timeout after the last answered heartbeat was sent.
func (f *fleet) checkCutOff() {
	for _, p := range f.living() {
		if p.real == nil || !f.workload.StopWhenCutOff || len(p.running) == 0 {
			continue
		}
		var silence time.Duration
		p.real.link.edit(func() { silence = time.Since(p.real.link.answered) })
		if silence > timeout+stopTime {
			f.failf("%v still works %v after it sent its last answered heartbeat", p.Process, silence)
		}
	}
}

func (f *fleet) setWeather(p *process, w weather) {
	f.logf("%v has the weather %+v", p.Process, w)
	p.real.link.edit(func() { p.real.link.weather = w })
}

// stepReal is one thing that happens to a real worker. Its heartbeats and handlers need only time.
func (f *fleet) stepReal(p *process) {
	switch n := f.rnd.IntN(100); {
	case n < 4:
		f.setWeather(p, []weather{calm, calm, calm, stormy, stormy, cutOff}[f.rnd.IntN(6)])
	case n < 5 && f.chance(50):
		f.kill(p)
	case n < 5:
		f.announce(p, false)
	default:
		f.work(p, 0)
		f.sleep(time.Duration(f.rnd.IntN(100)) * time.Millisecond)
	}
}

// The package chooses its own delays at random. So a seed repeats the odds of the faults, but not the history.
func TestWhateverHappensRealWorkersHaveOneOwnerAndOneLeader(t *testing.T) {
	eachSeed(t, 8, func(t *testing.T, seed uint64) uint64 {
		t.Helper()
		f := newFleet(t, seed, 8, func(w *model.Workload) { w.StopWhenCutOff = seed%2 == 0 })
		f.realShare = 60
		f.steered = seed%3 == 0
		f.faults.Store(true)
		for range 2500 {
			f.world.step()
		}
		f.realShare = 100 // for the spare
		f.recover()
		f.pass(45 * time.Second)
		for f.movesOrProves() && time.Since(f.processes[0].born) < time.Hour {
			f.pass(time.Second)
		}
		f.checkServed()
		if f.chief == nil {
			f.failf("no real worker leads")
		}
		f.end()
		return unrepeatable
	})
}

// movesOrProves reports whether a subscription moves, or has yet to outlast its bad runs. Those have any length.
func (f *fleet) movesOrProves() bool {
	s := f.leaderView()
	for _, x := range s.Placements.All() {
		if x.Streak > 0 && time.Since(x.Since) < x.TimeToProveHealthy()+timeout {
			return true
		}
	}
	return s.Placements.InTransition("g") > 0
}

// realScenario starts two real workers, and lets them share the work.
func realScenario(t *testing.T, adjust func(*model.Workload), play func(*testing.T, *fleet)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, 1, 4, adjust)
		f.realShare = 100
		f.spawn("a", "old")
		f.spawn("b", "old")
		f.passFinely(10 * time.Second)
		f.checkServed()
		require.NotNil(t, f.chief)
		play(t, f)
		f.end()
	})
}

func TestScenarioARealWorkerWithLateAnswersStopsInTimeWhenItIsCutOff(t *testing.T) {
	realScenario(t, func(w *model.Workload) { w.StopWhenCutOff = true }, func(t *testing.T, f *fleet) {
		away := f.chief
		f.setWeather(away, weather{lag: time.Second})
		f.passFinely(2 * lease)
		require.Same(t, away, f.chief, "late answers cost no term")
		require.Len(t, away.running, 2, "late answers stop no handler")
		f.setWeather(away, cutOff)
		f.passFinely(3 * timeout)
		f.checkServed()
		assert.Empty(t, away.running)
		assert.NotContains(t, []*process{nil, away}, f.chief)
	})
}

// The README's figures, without the machine's own time.
func TestScenarioRealWorkersHandOverInTime(t *testing.T) {
	for name, c := range map[string]struct {
		end    func(*fleet, *process)
		within time.Duration
	}{
		"an orderly stop": {func(f *fleet, p *process) { f.announce(p, false) }, stopTime + 300*time.Millisecond},
		"a crash":         {(*fleet).kill, 3300 * time.Millisecond},
		"a lost machine":  {func(f *fleet, p *process) { f.setWeather(p, cutOff) }, timeout + 300*time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			realScenario(t, defaults, func(t *testing.T, f *fleet) {
				c.end(f, f.processes[0])
				f.passFinely(c.within)
				assert.Len(t, f.processes[1].running, 4, f.log.String())
			})
		})
	}
}

// The old process is cut off when it loses its id. It returns, and stops more slowly than a cut-off one may.
func TestScenarioANewProcessWaitsForTheOldOneOfItsIDThatStillSendsHeartbeats(t *testing.T) {
	realScenario(t, func(w *model.Workload) { w.StopWhenCutOff = true }, func(t *testing.T, f *fleet) {
		old := f.processes[0]
		f.slowStop.Store(int64(3 * timeout))
		f.setWeather(old, cutOff)
		f.passFinely(time.Second)
		f.spawn(old.ID, "new")
		f.passFinely(time.Second)
		f.setWeather(old, calm)
		f.passFinely(2 * timeout)
		assert.Len(t, old.running, 2, "a start of these elsewhere would have failed the scenario")
		f.slowStop.Store(0)
		f.passFinely(2 * timeout)
		f.checkServed()
	})
}
