package teams

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/internal/model"
)

// fate is what happens to the runs of a job.
type fate string

const (
	succeeds  fate = "succeeds"
	byHand    fate = "is run by hand"
	fails     fate = "fails"
	isKilled  fate = "is killed"
	isStopped fate = "is interrupted"
	hangsUp   fate = "hangs"
	isMissed  fate = "is not started"
)

func (f fate) isGood() bool { return f == succeeds || f == byHand }

const longestRun = 20 * time.Second

// job is a team's cron job under the agent.
type job struct {
	cancel  context.CancelFunc
	running sync.WaitGroup

	mu   sync.Mutex
	fate fate
	// sideStops has the times from a failure of the side job to its next success.
	sideStops []period

	// Only the cron goroutine uses the rest, until stop returns. down is the outage that no success has ended yet.
	succeededAt time.Time
	down        *outage
	outages     []outage
}

func jobActions() (all []action) {
	for _, f := range []fate{succeeds, byHand, fails, isKilled, isStopped, hangsUp, isMissed} {
		all = append(all, action{name: "a job that " + string(f), clean: f.isGood(), play: func(d *day) {
			d.job.setFate(f)
			time.Sleep(2 * d.Period)
		}})
	}
	return all
}

func (j *job) setFate(f fate) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.fate = f
}

func (j *job) currentFate() fate {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.fate
}

func (j *job) stop() {
	if j.cancel != nil {
		j.cancel()
		j.running.Wait()
	}
}

func (t *team) nextRunWithin() time.Duration { return t.Period + 10*time.Second }

// startCron starts a run in each period, unless the last one is still going.
func (d *day) startCron() {
	ctx, cancel := context.WithCancel(d.t.Context())
	d.job.cancel = cancel
	d.job.setFate(succeeds)
	dice := d.dice.fork()
	d.job.running.Go(func() {
		for n := 0; ctx.Err() == nil; n++ {
			next := time.Now().Add(d.Period)
			d.runJob(ctx, n, dice.seconds(0, int(longestRun.Seconds())))
			elector.Sleep(ctx, time.Until(next))
		}
	})
}

func (d *day) runJob(ctx context.Context, n int, length time.Duration) {
	j := &d.job
	f := j.currentFate()
	d.logf("run %d %s", n, f)
	// An alarm waits for the end of a run that has begun in time, and for its timeout if it is killed.
	delay := d.AlertAfter + longestRun + d.Timeout*4/3
	if f == isMissed {
		j.beginOutage(f, j.succeededAt.Add(d.nextRunWithin()), delay)
		return
	}
	hb := model.Heartbeat{
		Group: group, InstanceID: "host", Incarnation: fmt.Sprint("run-", n), Subscriptions: d.namesOf(0, ""),
		HasSubscriptions: true, NextRunWithin: d.nextRunWithin(),
	}
	if d.NewIDs {
		hb.InstanceID = hb.Incarnation
	}
	d.startOtherRuns(ctx, hb, f, length)
	if f == byHand && n > 0 { // without the flag
		hb.NextRunWithin = 0
	}
	alive, exit := context.WithCancel(ctx)
	d.running.Go(func() { d.beatForJob(alive, hb) })
	if f == hangsUp {
		j.beginOutage(f, time.Now().Add(d.nextRunWithin()), d.Timeout/3)
	}
	elector.Sleep(ctx, length)
	for f == hangsUp && j.currentFate() == hangsUp && ctx.Err() == nil {
		time.Sleep(time.Second)
	}
	if !f.isGood() {
		j.beginOutage(f, time.Now(), delay+d.Timeout*4/3)
	} else {
		j.endOutage()
	}
	if f == isStopped {
		d.announceStop(ctx, &hb)
	}
	if f == isKilled {
		exit()
		return
	}
	d.running.Go(func() {
		defer exit()
		d.reportRun(ctx, &hb, f)
	})
}

// startOtherRuns starts the good runs that begin just before a run, and end after it. Neither may hide its failure.
func (d *day) startOtherRuns(ctx context.Context, hb model.Heartbeat, f fate, length time.Duration) {
	start := func(other model.Heartbeat) {
		alive, exit := context.WithCancel(ctx)
		d.running.Go(func() { d.beatForJob(alive, other) })
		d.running.Go(func() {
			defer exit()
			elector.Sleep(ctx, length+5*time.Second)
			d.reportRun(ctx, &other, succeeds)
		})
	}
	if d.Overlaps && (f.isGood() || d.job.down == nil) { // during an outage, it would be a retry
		overlapping := hb
		overlapping.Incarnation += "-overlapping"
		start(overlapping)
	}
	if d.SecondMachine { // it has a name of its own, but perhaps the same id
		hb.Incarnation += "-elsewhere"
		hb.Subscriptions, hb.NextRunWithin = []string{"backup"}, 24*time.Hour
		start(hb)
	}
	time.Sleep(time.Second)
}

const sideJob, sideJobPeriod = "backup", 2 * time.Minute

func (j *job) noteSideRun(f fate) {
	j.mu.Lock()
	defer j.mu.Unlock()
	last := len(j.sideStops) - 1
	switch isDown := last >= 0 && j.sideStops[last].to.Equal(never); {
	case !isDown && !f.isGood():
		j.sideStops = append(j.sideStops, period{time.Now(), never})
	case isDown && f.isGood():
		j.sideStops[last].to = time.Now()
	}
}

func (j *job) stopsOfSideJob() []period {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.sideStops)
}

// runSideJob reports a short run in each period. It fails while a bad version is deployed, and must not hide that.
func (d *day) runSideJob(ctx context.Context) {
	for n := 0; ctx.Err() == nil; n++ {
		f := succeeds
		if d.job.currentFate() == fails {
			f = fails
		}
		d.job.noteSideRun(f)
		d.reportRun(ctx, &model.Heartbeat{
			InstanceID: "cron", Incarnation: fmt.Sprint("run-", n), Subscriptions: []string{sideJob},
			NextRunWithin: 24 * time.Hour,
		}, f)
		elector.Sleep(ctx, sideJobPeriod)
	}
}

func (d *day) beatForJob(ctx context.Context, hb model.Heartbeat) {
	for ; ctx.Err() == nil; elector.Sleep(ctx, d.Timeout/3) {
		_ = d.service.request(ctx, false, func(ctx context.Context, r *replica) error { // the next one may arrive
			_, err := r.Heartbeat(ctx, hb)
			return err
		})
	}
}

// announceStop tells that a run has got a signal, and lets it clean up.
func (d *day) announceStop(ctx context.Context, hb *model.Heartbeat) {
	_ = d.service.request(ctx, false, func(ctx context.Context, r *replica) error { // the result follows anyway
		_, err := r.HandleShutdown(ctx, model.Shutdown{
			Group: group, InstanceID: hb.InstanceID, Incarnation: hb.Incarnation, Intent: model.IntentGraceful,
			HasDrainTimeout: true, DrainTimeout: time.Hour,
		})
		return err
	})
	time.Sleep(2 * time.Second)
}

// reportRun retries the last notification for two minutes, as the agent does.
func (d *day) reportRun(ctx context.Context, hb *model.Heartbeat, f fate) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	n := model.Shutdown{
		Group: group, InstanceID: hb.InstanceID, Incarnation: hb.Incarnation, Intent: model.IntentHealthFailure,
		Finished: true, HasDrainTimeout: true, Subscriptions: hb.Subscriptions, HasSubscriptions: true,
		NextRunWithin: hb.NextRunWithin,
	}
	if f.isGood() {
		n.Intent = model.IntentGraceful
		n.Metadata = []byte(`{"exit_code": 0}`)
	} else if f == isStopped {
		n.Metadata = []byte(`{"exit_code": 0, "interrupted": true}`)
	}
	_ = d.service.insist(ctx, false, func(ctx context.Context, r *replica) error { // coordsvc may stay unwell
		_, err := r.HandleShutdown(ctx, n)
		return err
	})
}

func (j *job) beginOutage(f fate, from time.Time, delay time.Duration) {
	if j.down == nil {
		j.down = &outage{period: period{from: from}, what: "a job that " + string(f), due: from.Add(delay), ofJob: true}
	}
}

func (j *job) endOutage() {
	j.succeededAt = time.Now()
	if j.down != nil {
		j.down.to = time.Now()
		j.outages = append(j.outages, *j.down)
		j.down = nil
	}
}
