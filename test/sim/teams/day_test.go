package teams

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

const episodesPerDay = 3

func fromEnv(name string, otherwise uint64) uint64 {
	if n, err := strconv.ParseUint(os.Getenv(name), 10, 64); err == nil {
		return n
	}
	return otherwise
}

func TestWhenWorkStopsAPersonFindsOut(t *testing.T) {
	t.Parallel()
	first := fromEnv("TEAM_START", 1)
	end := first + fromEnv("TEAM_SEEDS", 8)
	var taken atomic.Uint64
	next := func() uint64 { return first + taken.Add(1) - 1 }
	census := &census{needed: map[string]int{}}
	var cores sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		cores.Go(func() {
			for seed := next(); seed < end; seed = next() {
				t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { playDay(t, seed, census) })
				})
			}
		})
	}
	cores.Wait()
	if os.Getenv("TEAM_SEEDS") != "" {
		fmt.Print(census) //nolint:forbidigo // the result of `make teams`
	}
}

func playDay(t *testing.T, seed uint64, census *census) {
	t.Helper()
	time.Sleep(2 * time.Hour) // virtual time begins at midnight, and the clock may step back
	d := newDay(t, seed)
	d.census = census
	d.begin()
	for range episodesPerDay {
		d.play(d.withMoreLosses(oneOf(d.dice, d.possibleActions()...)), oneOf(d.dice, surroundings()...))
	}
	d.job.stop()
	d.checkAutomation()
	d.checkOneAlarmEach()
	d.checkPages()
	d.checkCuts()
	d.replacements = d.asWorkers(d.replacementRuns())
	for _, x := range d.automation.dismissals {
		d.unwanted = append(d.unwanted, period{x.at, x.at.Add(1)})
	}
	d.logging.Lock()
	d.check()
	d.logging.Unlock()
	d.playBadResults()
	d.checkFigures()
	if t.Failed() || os.Getenv("TEAM_STORY") != "" {
		t.Logf("%+v\n%s", d.team, d.story())
	}
}

// period includes from, and excludes to.
type period struct{ from, to time.Time }

func (p period) contains(t time.Time) bool { return !t.Before(p.from) && t.Before(p.to) }
func (p period) overlaps(q period) bool    { return p.from.Before(q.to) && q.from.Before(p.to) }

// episode is one action of the scheduler in some surroundings, with the calm after it.
type episode struct {
	period

	action      action
	surrounding surrounding
	// disturbed is when the surroundings were at work.
	disturbed period
	// version is the one that ran at its end.
	version, versionBefore string
}

// day is the life of one team. Only the test's own goroutine changes it, apart from what logging guards.
type day struct {
	team

	t          *testing.T
	dice       dice
	began      time.Time
	service    *service
	receivers  *receivers
	chatID     string
	automation *automation
	neighbours neighbours
	running    sync.WaitGroup

	version int
	slots   map[int]*worker
	// workers has all that ever ran. unwanted has the periods in which the team wanted none.
	workers, replacements []*worker
	unwanted              []period
	episodes              []episode
	// In these periods, a version must be failing, must not be praised, or must be complete.
	crashLoops             []crashLoop
	badDeploys             []badDeploy
	idleBlue, repairedTags []deploy
	// repeated has the times in which work has kept stopping.
	repeated []outage
	job      job
	results  results
	figures  figures
	census   *census

	logging sync.Mutex
	log     bytes.Buffer
	glances []glance
}

func newDay(t *testing.T, seed uint64) *day {
	t.Helper()
	d := &day{t: t, dice: dice{rand.New(rand.NewPCG(seed, 0))}, began: time.Now(), slots: map[int]*worker{}}
	d.team = drawTeam(d.dice)
	d.automation = &automation{
		dice: dice{rand.New(rand.NewPCG(seed, 1))}, statusOf: map[string]int{}, orphaned: map[string]bool{},
	}
	drawRareHabits(dice{rand.New(rand.NewPCG(seed, 2))}, &d.team)
	drawAutomation(d.automation.dice, &d.team)
	drawNeeds(dice{rand.New(rand.NewPCG(seed, 3))}, &d.team)
	drawSideJob(dice{rand.New(rand.NewPCG(seed, 5))}, &d.team)
	drawNeighbours(dice{rand.New(rand.NewPCG(seed, 4))}, &d.team)
	d.results.dice = dice{rand.New(rand.NewPCG(seed, 6))}
	drawResults(d.results.dice, &d.team)
	d.figures.unwanted = map[string][]period{}
	return d
}

func (d *day) begin() {
	t := d.t
	d.receivers = &receivers{log: d.logf, automation: d.receive}
	d.service = &service{
		store: &store{records: map[string][]byte{}}, config: model.DefaultConfig(), receivers: d.receivers,
	}
	d.service.config.Memory = d.service.memoryUse
	if !d.SetsUpItself {
		d.service.config.Default.HeartbeatTimeout = d.Timeout
		d.service.config.Default.Shared = d.Shared
	}
	d.service.store.delay.Store(int64(oneOf(d.dice, 0, 5*time.Millisecond, 100*time.Millisecond)))
	t.Cleanup(func() {
		d.running.Wait()
		d.service.running.Wait()
	})
	for i := range d.service.replicas {
		d.service.start(t.Context(), i)
	}
	d.running.Go(func() { d.watchRollouts(t.Context()) })
	d.running.Go(func() { d.watchFigures(t.Context()) })
	if d.Period > 0 {
		d.startCron()
	} else {
		d.fillSlots()
	}
	if d.SideJob {
		d.running.Go(func() { d.runSideJob(t.Context()) })
	}
	d.startNeighbours()
	time.Sleep(20 * time.Second)
	d.setUp()
	time.Sleep(time.Minute)
}

// declaring returns the request that applies the team's workload, with or without its subscriptions.
func (d *day) declaring(subscriptions bool) func(context.Context, *replica) error {
	w := model.DefaultWorkload(group)
	w.AlertAfter = d.AlertAfter
	w.DismissAfter = d.DismissAfter
	w.MaxBehind = d.Results.MaxBehind
	switch {
	case d.ScalesToZero:
		w.MinWorkers = new(0)
	case d.NeedsAll:
		w.MinWorkers = &d.Size
	}
	if d.SetsUpItself {
		w.Overrides = model.Overrides{Shared: &d.Shared, HeartbeatTimeout: &d.Timeout}
	}
	for slot := range d.Size {
		if subscriptions {
			w.Subscriptions = append(w.Subscriptions, d.namesOf(slot, "")...)
		}
	}
	return func(ctx context.Context, r *replica) error {
		_, err := r.Declare(ctx, w, coordinator.DeclareOptions{})
		return err
	}
}

func (d *day) setUp() {
	d.operate(d.declaring(d.Declared))
	if d.NarrowPager {
		d.operate(func(ctx context.Context, r *replica) error {
			_, err := r.hooks.Create(ctx, webhook.Registration{
				URL: pagerURL, Format: "slack", EventTypes: []string{string(model.EventSubscriptionUnserved)},
			})
			return err
		})
	}
	d.operate(func(ctx context.Context, r *replica) error {
		_, err := r.hooks.Create(ctx, webhook.Registration{
			URL: dutyURL, Format: "pagerduty", RoutingKey: strings.Repeat("k", 32), Groups: []string{group},
		})
		return err
	})
	ownChat := webhook.Registration{URL: chatURL, Template: keyedTemplate}
	if d.Neighbours.Groups > 0 {
		ownChat.Groups = []string{group}
		d.setUpRoom()
	}
	d.operate(func(ctx context.Context, r *replica) error {
		chat, err := r.hooks.Create(ctx, ownChat)
		d.chatID = chat.ID
		return err
	})
	d.operate(func(ctx context.Context, r *replica) error {
		_, err := r.hooks.Create(ctx, webhook.Registration{URL: monitorURL, Format: "ping"})
		return err
	})
	if d.Automation.On {
		d.operate(func(ctx context.Context, r *replica) error {
			hook, err := r.hooks.Create(ctx, webhook.Registration{
				URL: automationURL, EventTypes: []string{"orphan.*"}, Groups: []string{group},
			})
			d.automation.webhookID = hook.ID
			return err
		})
	}
}

// operate sends a person's request.
func (d *day) operate(request func(context.Context, *replica) error) {
	assert.NoError(d.t, d.service.insist(d.t.Context(), false, request))
}

func (d *day) play(a action, s surrounding) {
	cure := d.drawAilment(d.t.Context())
	a.clean = a.clean && cure == nil
	d.logf("--- %s, with %s", a.name, s.name)
	e := episode{period: period{from: time.Now()}, action: a, surrounding: s, versionBefore: d.versionName()}
	disturbing, endDisturbance := context.WithCancel(d.t.Context())
	defer endDisturbance()
	// Either may come first, and most disturbances that can last do so until the repair.
	headStart, dice := d.dice.seconds(0, 40)-20*time.Second, d.dice.fork()
	if d.dice.chance(25) {
		time.AfterFunc(d.dice.seconds(25, 150), endDisturbance)
	}
	var disturbance sync.WaitGroup
	disturbance.Go(func() {
		time.Sleep(headStart)
		e.disturbed.from = time.Now()
		s.play(d, disturbing, dice)
		e.disturbed.to = time.Now()
		d.logf("%s is over", s.name)
	})
	if d.accompany(a, &disturbance) {
		e.surrounding.routine = false
	}
	time.Sleep(-headStart)
	if !a.clean {
		d.loseNeighboursNode(e.surrounding)
	}
	if d.SideJob && a.loops {
		d.job.setFate(fails)
		time.Sleep(sideJobPeriod + d.AlertAfter)
	}
	a.play(d)
	switch {
	case a.clean:
		time.Sleep(20 * time.Second)
	case s.well:
		time.Sleep(d.longestDelay() + 2*onTime + d.dice.seconds(0, 60))
	default:
		time.Sleep(d.longestDelay() + d.whileUnwell() + monitorGrace)
	}
	endDisturbance()
	disturbance.Wait()
	if d.Automation.On {
		d.awaitAutomation(&e)
	}
	if cure != nil {
		cure()
	}
	d.repair()
	if d.Automation.On {
		d.endScaledDown()
	}
	time.Sleep(d.longestDelay() + 2*onTime)
	if a.declares && !d.Declared {
		d.operate(d.declaring(false))
		d.roll() // the processes that had the removed names would end them quietly
		time.Sleep(d.longestDelay() + 2*onTime)
	}
	d.endNeighboursEpisode(&e)
	e.to = time.Now()
	e.version = d.versionName()
	d.episodes = append(d.episodes, e)
	if cure != nil {
		time.Sleep(d.delayOf(messagesFail))
	}
	d.tidyUp()
	d.endChapter()
}

// tidyUp lets a person forget the workers that will not return. Every alarm must then end.
func (d *day) tidyUp() {
	gone := map[string]bool{}
	for _, w := range d.workers {
		gone[w.id] = w.hasEnded()
	}
	for id, ended := range gone {
		if ended {
			d.forget(model.PeerKey{Group: group, InstanceID: id})
		}
	}
	time.Sleep(onTime)
	const longestProof = 21 * time.Minute // after a crash loop
	if !eventually(longestProof, func() bool { return len(d.receivers.openAt(time.Now())) == 0 }) {
		now := time.Now()
		d.t.Errorf("all work runs, but at %s the chat still shows %v", d.clock(now), d.receivers.openAt(now))
	}
}

func (d *day) forget(worker model.PeerKey) {
	d.operate(func(ctx context.Context, r *replica) error {
		err := r.RemovePeer(ctx, worker)
		if errors.Is(err, model.ErrNotFound) {
			return nil
		}
		return err
	})
}

// workersIn returns the workers that were alive in a period.
func (d *day) workersIn(p period) []*worker {
	return slices.DeleteFunc(slices.Clone(d.workers), func(w *worker) bool { return !w.alive.overlaps(p) })
}

func (d *day) clock(t time.Time) string { return fmt.Sprintf("%.1f", t.Sub(d.began).Seconds()) }

func (d *day) logf(format string, args ...any) {
	d.logging.Lock()
	defer d.logging.Unlock()
	fmt.Fprintf(&d.log, "%7s %s\n", d.clock(time.Now()), fmt.Sprintf(format, args...))
}

func (d *day) story() string {
	d.logging.Lock()
	defer d.logging.Unlock()
	return d.log.String()
}
