package sim

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coordsvc/coordsvc/client"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// process is a worker that follows the service's lists.
type process struct {
	state.Process

	// real is nil unless the Go package sends the heartbeats and follows the lists.
	real    *realWorker
	route   worker
	version string
	// machine is where a supervisor restarts it, and born when that was.
	machine  int
	born     time.Time
	canServe []string
	follows  uint64
	listed   map[string]uint64
	// configs are by subscription and token.
	configs map[model.Grant]string
	// floors are the largest tokens that had started when its list was asked for.
	floors  map[string]uint64
	running map[string]*handler
	// loading is nil unless the process prepares subscriptions.
	loading map[string]*preparation
	cannot  map[string]uint64
	// answered is when the newest heartbeat was sent that got an answer.
	answered time.Time
	// goneAt is the newest entry in which the service gave up on it.
	goneAt                                uint64
	dead, frozen, cut, leaving, everFroze bool
	// unready is true if its newest answer says that its version is failing.
	unready bool
}

type handler struct {
	token  uint64
	config string
	began  time.Time
	// loadedAt is the earliest time at which it can have started.
	loadedAt          time.Time
	started, stopping bool
	// position is where it believes the subscription to be.
	position int
}

// letter is a request or an answer on its way.
type letter struct {
	number   int
	of       *process
	sent     time.Time
	hb       *model.Heartbeat
	list     *model.ServeList
	floors   map[string]uint64
	unready  bool
	receipts []model.Receipt
}

// fleet is a group whose work the service places, and the network between them.
type fleet struct {
	*world

	workload model.Workload
	// open are the open ranges that its workers offer besides.
	open []string
	// staged is the percentage of new processes that prepare, and loadTime how long a handler needs to load.
	staged   int
	loadTime time.Duration
	// capacity is that of each worker, or 0.
	capacity int
	// realShare is the percentage of new processes that are real workers.
	realShare int
	// slowStop is how many nanoseconds more than usual their handlers need to stop.
	slowStop atomic.Int64
	reports  reports
	// chief is the real worker that leads their election, and epoch the newest term.
	chief *process
	epoch int64
	// drainTime is the workers' drain window, if it is not 10 s.
	drainTime time.Duration
	// steered is true if an operator moves and cordons, weights change, and a router reads.
	steered bool
	// loadOf is nil unless the handlers report their loads.
	loadOf    func(p *process, sub string) float64
	processes []*process
	letters   []letter
	posted    int
	inbox     struct {
		sync.Mutex
		answers []letter
	}
	// fence is the largest token that the workers' database has seen of each subscription. grants counts the owners.
	fence  map[string]uint64
	grants map[string]int
	// position counts the writes that the database has accepted.
	position map[string]int
	// restoredAt is the highest number that was given out before the newest restore.
	restoredAt uint64
	// saves is nil unless the handlers save checkpoints.
	saves *saveLog
	// adjustReal, if set, changes the options of each real worker.
	adjustReal func(*client.Options)
	// onPlacement, if set, sees each placement before and after each entry.
	onPlacement func(old, x *state.Placement)
}

func (f *fleet) spawn(id, version string) *process {
	p := &process{
		Process: state.Process{ID: id, Incarnation: fmt.Sprint("i", len(f.processes))}, version: version,
		canServe: slices.Concat(f.workload.Subscriptions, f.open), running: map[string]*handler{},
		cannot: map[string]uint64{}, configs: map[model.Grant]string{}, born: time.Now(),
	}
	if f.staged > 0 && f.chance(f.staged) {
		p.loading = map[string]*preparation{}
	}
	if f.realShare > 0 && f.chance(f.realShare) {
		f.startReal(p)
	}
	f.processes = append(f.processes, p)
	f.logf("%v of version %s starts", p.Process, version)
	return p
}

func (f *fleet) living() []*process {
	return slices.DeleteFunc(slices.Clone(f.processes), func(p *process) bool { return p.dead })
}

func (f *fleet) kill(p *process) {
	f.logf("%v dies", p.Process)
	p.dead = true
	clear(p.running)
	if p.real != nil {
		p.real.Abandon()
		p.real.leave()
	}
}

// send puts a heartbeat on its way.
func (f *fleet) send(p *process) {
	if p.real != nil {
		return
	}
	f.stopIfCutOff(p)
	f.posted++
	hb := &model.Heartbeat{
		Group: "g", InstanceID: p.ID, Incarnation: p.Incarnation, CanServe: p.canServe, Follows: int64(p.follows),
		Timestamp: time.Now().Add(time.Duration(f.posted)), Labels: map[string]string{model.VersionLabel: p.version},
		Capacity: int64(f.capacity),
	}
	for _, sub := range slices.Sorted(maps.Keys(p.running)) {
		if h := p.running[sub]; h.started && !h.stopping {
			hb.Subscriptions = append(hb.Subscriptions, sub)
		} else {
			hb.Pending = append(hb.Pending, sub)
		}
	}
	for sub := range p.cannot {
		if hb.Cannot == nil {
			hb.Cannot = map[string]string{}
		}
		hb.Cannot[sub] = "it failed"
	}
	p.reportPreparations(hb)
	f.reportLoads(p, hb)
	f.saves.send(p, hb)
	f.letters = append(f.letters, letter{number: f.posted, of: p, sent: time.Now(), hb: hb})
}

// deliver hands over the letter at a place, unless the network loses it.
func (f *fleet) deliver(at int) {
	l := f.letters[at]
	if l.hb == nil && l.of.frozen {
		return
	}
	f.letters = slices.Delete(f.letters, at, at+1)
	switch {
	case l.of.cut, f.faults.Load() && f.chance(3):
	case l.hb != nil:
		floors := maps.Clone(f.fence)
		f.ask(&l.of.route, func(ctx context.Context, r *replica) error {
			reply, err := r.Heartbeat(ctx, *l.hb)
			if err == nil {
				f.inbox.Lock()
				defer f.inbox.Unlock()
				answer := letter{l.number, l.of, l.sent, nil, reply.List, floors, reply.VersionFailing, reply.Receipts}
				f.inbox.answers = append(f.inbox.answers, answer)
			}
			return err
		})
	case !l.of.dead:
		f.receive(l)
	}
}

// collect puts the answers on their way, in an order that does not depend on the scheduler.
func (f *fleet) collect() {
	f.readReports()
	f.inbox.Lock()
	defer f.inbox.Unlock()
	slices.SortFunc(f.inbox.answers, func(a, b letter) int { return a.number - b.number })
	f.letters, f.inbox.answers = append(f.letters, f.inbox.answers...), nil
}

func (f *fleet) receive(l letter) {
	p := l.of
	f.checkSaves(l)
	if l.sent.After(p.answered) {
		p.answered = l.sent
		p.unready = l.unready
	}
	if l.list == nil || l.list.Revision < p.follows {
		return
	}
	p.follows, p.listed = l.list.Revision, map[string]uint64{}
	p.floors = l.floors
	for _, g := range l.list.Grants {
		p.listed[g.Subscription] = g.Token
		if g.Config != "" {
			p.configs[model.Grant{Subscription: g.Subscription, Token: g.Token}] = g.Config
			f.once("the config of "+g.Subscription, g.Token, g.Config)
		}
	}
	maps.DeleteFunc(p.cannot, func(sub string, token uint64) bool { return p.listed[sub] != token })
	f.follow(p)
	f.followPreparations(p, l.list.Prepare)
}

// follow tells handlers to stop, and begins those that the list has.
func (f *fleet) follow(p *process) {
	f.readReports()
	f.stopIfCutOff(p)
	for sub, h := range p.running {
		h.stopping = h.stopping || p.listed[sub] != h.token
	}
	for _, sub := range slices.Sorted(maps.Keys(p.listed)) {
		if p.running[sub] == nil && p.cannot[sub] == 0 && !p.leaving && !p.dead {
			f.begin(p, sub)
		}
	}
}

func (f *fleet) stopIfCutOff(p *process) {
	if f.workload.StopWhenCutOff && p.real == nil && !p.frozen && time.Since(p.answered) >= timeout {
		p.listed = nil
		clear(p.running)
	}
}

// begin is where two owners would show.
func (f *fleet) begin(p *process, sub string) {
	token := p.listed[sub]
	f.once("the token of "+sub, token, fmt.Sprint(p.Process))
	f.logf("%v begins %s with %d", p.Process, sub, token)
	if token < p.floors[sub] {
		f.failf("%v starts %s with the token %d, after %d", p.Process, sub, token, p.floors[sub])
	}
	for _, other := range f.processes {
		f.stopIfCutOff(other)
		h := other.running[sub]
		if h == nil {
			continue
		}
		older, olderToken := other, h.token
		if token < h.token {
			older, olderToken = p, token
		}
		if olderToken <= f.restoredAt { // the service may know nothing of that owner
			continue
		}
		if older.goneAt <= olderToken || f.workload.StopWhenCutOff && !older.everFroze {
			f.failf("%v and %v both run %s, with the tokens %d and %d", p.Process, other.Process, sub, token, h.token)
		}
	}
	f.fence[sub] = max(f.fence[sub], token)
	config := p.configs[model.Grant{Subscription: sub, Token: token}]
	p.running[sub] = &handler{token: token, config: config, began: time.Now(), position: f.position[sub]}
	p.running[sub].loadedAt = time.Now().Add(f.loadTime)
	if prepared := p.loading[sub]; prepared != nil && !prepared.failed {
		p.running[sub].loadedAt = prepared.loadedAt
	}
}

// write handles the next event. If the database accepts two owners, one of them repeats an event.
func (f *fleet) write(sub string, h *handler) {
	if h.token < f.fence[sub] {
		return
	}
	if h.position != f.position[sub] {
		f.failf("event %d of %s is accepted twice, now with the token %d", h.position, sub, h.token)
	}
	h.position++
	f.position[sub], f.fence[sub] = h.position, h.token
}

// work lets handlers finish starting or stopping, each with a chance in percent. A drained process says so, and ends.
func (f *fleet) work(p *process, chance int) {
	for _, sub := range slices.Sorted(maps.Keys(p.running)) {
		f.write(sub, p.running[sub])
		if p.real != nil || !f.chance(chance) {
			continue
		}
		h := p.running[sub]
		h.started = !time.Now().Before(h.loadedAt)
		if h.stopping {
			delete(p.running, sub)
		}
	}
	if p.real != nil {
		return
	}
	f.load(p, chance)
	f.follow(p)
	if p.leaving && len(p.running) == 0 && !p.dead {
		f.announce(p, true)
		f.kill(p)
	}
}

func (f *fleet) announce(p *process, finished bool) {
	p.leaving = true
	if p.real != nil {
		p.real.leave()
		return
	}
	if p.cut {
		return
	}
	f.ask(&p.route, func(ctx context.Context, r *replica) error {
		_, err := r.HandleShutdown(ctx, model.Shutdown{
			Group: "g", InstanceID: p.ID, Incarnation: p.Incarnation, Intent: model.IntentGraceful, Finished: finished,
			HasDrainTimeout: true, DrainTimeout: cmp.Or(f.drainTime, 10*time.Second),
		})
		return err
	})
}

// checkEntry: tokens only grow. It notes whom the service has given up on.
func (f *fleet) checkEntry(before, after *state.State) {
	for _, p := range f.processes {
		is := func(s *state.State) bool {
			peer := s.Peers.Get(state.Name("g", p.ID))
			return peer.Placed() && peer.Process() == p.Process
		}
		if is(before) && !is(after) {
			p.goneAt = f.store.newest
		}
	}
	for name, x := range after.Placements.All() {
		old := before.Placements.Get(name)
		if f.onPlacement != nil {
			f.onPlacement(old, x)
		}
		if !x.Owned() || old != nil && old.Owner == x.Owner && old.Token == x.Token {
			continue
		}
		if old != nil && old.Token == x.Token && !old.Owned() { // only the process that had this token may go on
			if run, _ := before.Runs.Find("g", x.Subscription, x.Token); run.Process == x.Owner {
				continue
			}
		}
		f.grants[x.Subscription]++
		f.checkCordon(before, after, old, x)
		if old != nil && x.Token <= old.Token {
			f.failf("%v got %s with the token %d, after %d", x.Owner, x.Subscription, x.Token, old.Token)
		}
	}
}
