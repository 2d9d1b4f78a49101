package sim

import (
	"bytes"
	"context"
	"fmt"
	"hash"
	"hash/fnv"
	"math/rand/v2"
	"net/http"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
	"github.com/coordsvc/coordsvc/internal/webhook"
)

const (
	timeout = 5 * time.Second
	steps   = 400
)

func TestWhateverHappensNothingIsLostOrToldTwice(t *testing.T) { eachSeed(t, 1, run) }

type replica struct {
	*coordinator.Coordinator

	term    text // "" when it does not lead, as far as it knows
	stopped bool
	crashed bool // whoever still waits for it hears nothing
	held    bool // inside of Append
	hooks   *webhook.Webhooks
	kill    context.CancelFunc
	// entrance is nil until a real worker needs it.
	entrance *entrance
}

type world struct {
	t        *testing.T
	seed     uint64
	rnd      *rand.Rand
	store    *engine
	replicas [3]*replica
	workers  []*worker
	terms    int
	depth    int
	pace     int // percent of the steps after which the leader writes
	faults   atomic.Bool
	trace    hash.Hash64 // of all entries: answers may come in any order
	mu       sync.Mutex
	// given is to whom each fencing token and each epoch was given.
	given    map[string]string
	log      bytes.Buffer
	receiver receiver
	// transport, if set, replaces the receiver.
	transport http.RoundTripper
	// fleet replaces the workers in the simulation of placement.
	fleet *fleet
	// settings, if set, changes those of the replicas that start afterwards.
	settings func(*model.GroupSettings)
}

func newWorld(t *testing.T, seed uint64) *world {
	t.Helper()
	w := &world{
		t: t, seed: seed, rnd: rand.New(rand.NewPCG(seed, 0)), trace: fnv.New64a(), given: map[string]string{},
	}
	w.faults.Store(true)
	w.pace = 10 + w.rnd.IntN(60)
	w.store = &engine{w: w, records: map[string][]byte{}, ever: state.New()}
	if seed%4 == 3 { // as in the embedded store
		w.store.size = ledger.LargeEntries
	}
	for i := range w.replicas {
		w.replicas[i] = w.start()
	}
	t.Cleanup(func() {
		if t.Failed() { // synctest panics if goroutines remain, and the other tests would not run
			w.stopAll()
			time.Sleep(time.Minute)
		}
	})
	return w
}

func run(t *testing.T, seed uint64) uint64 {
	t.Helper()
	w := newWorld(t, seed)
	if seed%4 == 0 { // they take as long as all the rest
		w.subscribe()
	}
	for i := range 6 {
		w.workers = append(w.workers,
			&worker{
				hb: model.Heartbeat{Group: "g", HasSubscriptions: true, HasInFlight: true, InFlightCount: 1},
			})
		w.restart(i)
	}
	for range steps {
		w.step()
	}
	w.settle()
	w.check()
	return w.end()
}

// end returns the hash of all entries.
func (w *world) end() uint64 {
	w.stopAll()
	w.sleep(time.Minute) // until all that they had begun is given up
	return w.trace.Sum64()
}

func (w *world) stopAll() {
	if w.fleet != nil {
		for _, p := range w.fleet.living() {
			w.fleet.kill(p)
		}
	}
	for _, r := range w.replicas {
		w.crash(r)
	}
}

// start runs a replica. Its elector keeps the promise of a trust window: it stops believing before another can lead.
func (w *world) start() *replica {
	r := &replica{}
	config := model.DefaultConfig()
	config.Default.HeartbeatTimeout = timeout
	if w.settings != nil {
		w.settings(&config.Default)
	}
	r.Coordinator = coordinator.New(coordinator.Options{
		Store: w.store, Elector: &seat{w: w, r: r}, Limits: model.DefaultLimits(),
		Rules: rules.Rules{Config: config, Sending: w.sending(r).NotifySettings()},
	})
	r.hooks = webhook.New(r, w.sending(r))
	var ctx context.Context
	ctx, r.kill = context.WithCancel(w.t.Context())
	go func() { _ = r.hooks.Run(ctx) }()
	return r
}

func (w *world) crash(r *replica) {
	r.term.set("")
	r.crashed = true
	r.kill()
	if r.entrance != nil {
		r.entrance.close()
	}
}

// seat is a replica's elector.
type seat struct {
	ports.Elector

	w *world
	r *replica
}

func (s *seat) Identity() string      { return "replica" }
func (s *seat) CurrentLeader() string { return s.w.store.leader.get() }

func (s *seat) IsLeader() bool {
	term := s.r.term.get()
	return term != "" && term == s.w.store.leader.get()
}

// text is read by whoever was just answered, while the world goes on.
type text struct{ v atomic.Value }

func (t *text) set(s string) { t.v.Store(s) }

func (t *text) get() string {
	s, _ := t.v.Load().(string)
	return s
}

func (w *world) logf(format string, args ...any) {
	w.mu.Lock() // several callers may be answered at once
	defer w.mu.Unlock()
	w.log.Write(fmt.Appendf(nil, format+"\n", args...))
}

func (w *world) failf(format string, args ...any) {
	w.t.Helper()
	w.t.Fatalf("seed %d: %s\n%s", w.seed, fmt.Sprintf(format, args...), w.log.Bytes())
}

func (w *world) chance(percent int) bool { return w.rnd.IntN(100) < percent }

// step lets one thing happen.
func (w *world) step() {
	i := w.rnd.IntN(6)
	switch n := w.rnd.IntN(100); {
	case n < 87 && w.fleet != nil:
		w.fleet.step()
	case n < 39:
		w.beat(i)
	case n < 42:
		w.begin(i)
	case n < 45:
		w.shorten(i)
	case n < 52:
		w.leave(i)
	case n < 57:
		w.workers[i].silent = w.faults.Load() && !w.workers[i].silent
		if !w.workers[i].silent && w.chance(50) {
			w.change(i)
		}
	case n < 62:
		w.restart(i)
	case n < 78:
		w.claim(i)
	case n < 82:
		w.release(i)
	case n < 85:
		w.stand(i)
	case n < 87:
		w.change(i)
	case n < 91 && w.faults.Load():
		w.elect()
	case n < 94 && w.faults.Load():
		r := w.replicas[w.rnd.IntN(len(w.replicas))]
		r.stopped = !r.stopped
	case n < 95 && w.faults.Load():
		i := w.rnd.IntN(len(w.replicas))
		w.crash(w.replicas[i])
		w.replicas[i] = w.start()
		w.logf("crash")
	default:
		w.sleep(time.Duration(w.rnd.IntN(400)) * time.Millisecond)
	}
	if w.chance(w.pace) { // else the next entry has more than one command
		w.turn()
	}
}

func (w *world) sleep(d time.Duration) {
	if w.fleet != nil {
		w.fleet.route()
	}
	time.Sleep(d)
	synctest.Wait() // whoever gave up meanwhile is heard first
	if w.fleet != nil {
		w.fleet.readReports()
		w.fleet.checkCutOff()
	}
	for _, r := range w.replicas {
		if !r.stopped && r.term.get() != "" { // a real replica's clock runs only in its term
			r.Tick()
		}
	}
}

// elect gives the lock to somebody else. Who held it hears of it from the store alone.
func (w *world) elect() {
	r := w.replicas[w.rnd.IntN(len(w.replicas))]
	if r.stopped || r.held {
		return
	}
	w.terms++
	term := fmt.Sprintf("term-%d", w.terms)
	w.store.leader.set(term)
	epoch, err := r.Begin(w.t.Context(), term)
	if err != nil {
		w.failf("begin: %v", err)
	}
	w.logf("%s with epoch %d", term, epoch)
	synctest.Wait() // who sends webhooks hears of it with the first entry
	r.term.set(term)
}

// turn lets every replica that believes to lead write.
func (w *world) turn() {
	for _, r := range w.replicas {
		if r.stopped || r.held || r.term.get() == "" {
			continue
		}
		if err := r.Turn(w.t.Context()); err != nil {
			w.logf("%s ends: %v", r.term.get(), err)
			r.term.set("")
		}
		synctest.Wait() // who was answered hears it before anything else happens
	}
	for _, r := range w.replicas {
		if name, newest := r.View().Events.Last(); newest != nil &&
			!reflect.DeepEqual(newest, w.store.ever.Events.Get(name)) {
			w.failf("a reader saw %s, which was never stored", newest.Events[0].JSON)
		}
	}
}

// heal ends the faults of replicas and store.
func (w *world) heal() {
	w.faults.Store(false)
	led := false
	for _, r := range w.replicas {
		r.stopped = false
		led = led || r.term.get() != "" && r.term.get() == w.store.leader.get()
	}
	for !led {
		w.elect()
		led = slices.ContainsFunc(w.replicas[:], func(r *replica) bool { return r.term.get() == w.store.leader.get() })
	}
}

// settle gives everybody time: until the silent ones are stale, and then until the last changes have settled.
func (w *world) settle() {
	w.heal()
	for round := range 40 {
		w.sleep(timeout / 12)
		w.turn()
		if round == 13 {
			w.replacePaused()
		}
		if round == 15 {
			w.swap()
		}
		for i := range w.workers {
			w.beat(i)
		}
		w.turn()
	}
	for n := 0; n < 1000 && notify.CountPending(w.stored(), hook) > 0; n++ { // a turn records one delivery
		w.sleep(2 * time.Millisecond) // attempts are paced
		w.turn()
	}
}

// meanwhile: the writer is held up, and another replica leads.
func (w *world) meanwhile(held string) {
	i := slices.IndexFunc(w.replicas[:], func(r *replica) bool { return r.term.get() == held })
	if i < 0 {
		return
	}
	waiting := w.replicas[i]
	waiting.held = true
	for range w.rnd.IntN(6) {
		w.step()
	}
	waiting.held = false
}
