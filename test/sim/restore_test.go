package sim

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// backup is a copy of the store.
type backup struct {
	records map[string][]byte
	entry   uint64
	// byCommand is true for `coordsvc store restore`. The service is not told of a restore by the engine's tools.
	byCommand bool
}

func (w *world) backUp() backup {
	return backup{records: maps.Clone(w.store.records), entry: w.store.entry}
}

// restore stops all replicas, puts a backup in place, and starts them again. That breaks every connection.
func (f *fleet) restore(b backup) {
	f.logf("restore to entry %d", b.entry)
	for i, r := range f.replicas {
		f.crash(r)
		f.replicas[i] = f.start()
	}
	f.store.leader.set("")
	f.store.records, f.store.entry, f.store.newest = maps.Clone(b.records), b.entry, b.entry
	if b.byCommand {
		gap := state.SkippedRange{LastStored: b.entry, LastSkipped: f.store.highest + 100}
		if err := state.AddGap(f.store.records, gap, true); err != nil {
			f.failf("%v", err)
		}
		f.store.entry, f.store.highest = gap.LastSkipped+1, gap.LastSkipped+1
	}
	f.store.ever = *f.stored()
	f.sleep(time.Second) // until the callers have given up
	f.collect()
	f.letters, f.restoredAt = nil, f.store.highest
	f.elect()
}

// contender takes turns with others at one election, and at one claim.
type contender struct {
	id    string
	route worker

	mu      sync.Mutex
	waiting bool
	epoch   uint64 // 0 unless it leads
	// next is the call that an answer has led to. Calls that several answers made at once would arrive in any order.
	next func(context.Context, *replica) error
}

// contest has the largest epoch and the largest claim's token that work has started with.
type contest struct {
	*world

	contenders []*contender
	mu         sync.Mutex
	started    map[string]uint64
}

// start notes that work starts with a token. floor is the largest one that had started when it was asked for.
func (c *contest) start(what string, token, floor uint64) {
	if token < floor {
		c.failf("%s starts with %d, after %d", what, token, floor)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.started[what] = max(c.started[what], token)
}

// step has a contender make its next call, unless it waits for an answer.
func (c *contest) step() {
	k, leaves := c.contenders[c.rnd.IntN(len(c.contenders))], c.chance(30)
	call := c.stand
	if c.chance(50) {
		call = c.claim
	}
	c.mu.Lock()
	floors := maps.Clone(c.started)
	c.mu.Unlock()
	k.mu.Lock()
	waiting := k.waiting
	k.mu.Unlock()
	if waiting {
		return
	}
	c.send(k, func(ctx context.Context, r *replica) error { return call(ctx, r, k, leaves, floors) })
}

// followUp makes the calls that answers have led to.
func (c *contest) followUp() {
	for _, k := range c.contenders {
		k.mu.Lock()
		next := k.next
		k.next = nil
		k.mu.Unlock()
		if next != nil {
			c.send(k, next)
		}
	}
}

func (c *contest) send(k *contender, call func(context.Context, *replica) error) {
	c.ask(&k.route, func(ctx context.Context, r *replica) error {
		wait := func(is bool) { k.mu.Lock(); k.waiting = is; k.mu.Unlock() }
		wait(true)
		defer wait(false)
		return call(ctx, r)
	})
}

func (c *contest) stand(ctx context.Context, r *replica, k *contender, leaves bool, floors map[string]uint64) error {
	lease := coordinator.Lease{Group: "c", Name: "chief", Identity: k.id, TTL: timeout, Starting: k.epoch == 0}
	if leaves {
		k.epoch = 0
		_, err := r.ReleaseElection(ctx, lease)
		return err
	}
	e, won, err := r.AcquireElection(ctx, lease)
	switch {
	case err == nil && won && lease.Starting:
		c.start("the election", e.Epoch, floors["the election"])
		k.epoch = e.Epoch
	case !won || e.Epoch != k.epoch:
		k.epoch = 0
	}
	return err
}

// claim starts the work of a claim, and stops it at once, so that the claim stays active.
func (c *contest) claim(ctx context.Context, r *replica, k *contender, leaves bool, floors map[string]uint64) error {
	reply, err := r.Heartbeat(ctx, model.Heartbeat{Group: "c", InstanceID: k.id})
	if err != nil {
		return err
	}
	request := coordinator.ClaimRequest{Group: "c", Subscription: "work", InstanceID: k.id}
	claim := func(ctx context.Context, r *replica) error {
		_, _, err := r.Claim(ctx, request)
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case len(reply.Claims) == 0:
		k.next = claim
	case leaves:
		c.once("the release of work", reply.Claims[0].Token, k.id)
		k.next = func(ctx context.Context, r *replica) error {
			_, err := r.ReleaseClaim(ctx, reply.Claims[0].ID)
			return err
		}
	case reply.Claims[0].Inherited:
		request.Starting = true
		k.next = claim
	default:
		c.start("the claim", reply.Claims[0].Token, floors["the claim"])
	}
	return nil
}

func TestWhateverIsRestoredNoStartUsesALowerToken(t *testing.T) {
	eachSeed(t, 16, func(t *testing.T, seed uint64) uint64 {
		t.Helper()
		f := newFleet(t, seed, 6, func(w *model.Workload) { w.StopWhenCutOff = seed%3 == 0 })
		f.useFeatures()
		c := &contest{world: f.world, started: map[string]uint64{}}
		for i := range 3 {
			c.contenders = append(c.contenders, &contender{id: fmt.Sprint("c", i)})
		}
		f.faults.Store(true)
		var backups []backup
		for range 10 {
			backups = append(backups, f.backUp())
			for range 100 + f.rnd.IntN(400) {
				f.world.step()
				c.followUp()
				if f.chance(15) {
					c.step()
				}
			}
			if f.chance(60) { // one of the newest, which may itself be from a history that was lost
				b := backups[len(backups)-1-f.rnd.IntN(min(len(backups), 3))]
				b.byCommand = f.chance(30)
				f.restore(b)
			}
		}
		f.recover()
		f.pass(10 * time.Second)
		f.failFencedHandlers()
		f.pass(10 * time.Second)
		f.finishHandovers() // balancing may just have begun
		f.checkServed()
		return f.end()
	})
}

// failFencedHandlers ends the handlers whose writes the database rejects, as the guide demands. The service cannot know
// of them if every worker that saw a lost entry has died.
func (f *fleet) failFencedHandlers() {
	for _, p := range f.living() {
		for _, sub := range slices.Sorted(maps.Keys(p.running)) {
			if token := p.running[sub].token; token < f.fence[sub] {
				p.cannot[sub] = token
				delete(p.running, sub)
			}
		}
	}
}

func TestScenarioAnOwnerThatMissedWhatARestoreUndidGetsANewToken(t *testing.T) {
	scenario(t, 2, 2, defaults, func(_ *testing.T, f *fleet) {
		before, away := f.backUp(), f.processes[0]
		away.cut = true
		f.pass(3 * timeout)
		f.restore(before)
		f.heal()
		f.turn()
		f.elect() // the proof may arrive only in a later term
		away.cut = false
		f.pass(5 * time.Second)
		f.checkServed()
	})
}

func TestScenarioAnOwnerThatStoppedItselfStartsWithANewTokenAfterARestore(t *testing.T) {
	scenario(t, 2, 2, func(w *model.Workload) { w.StopWhenCutOff = true }, func(_ *testing.T, f *fleet) {
		before, away := f.backUp(), f.processes[0]
		away.cut = true
		f.pass(3 * timeout)
		f.kill(f.processes[1]) // so no worker proves the restore
		f.restore(before)
		f.heal()
		away.cut = false
		f.pass(3 * timeout)
		f.checkServed()
	})
}

func TestScenarioChangesOfLeaderRestartNothing(t *testing.T) {
	scenario(t, 2, 4, defaults, func(t *testing.T, f *fleet) {
		for turns := range 3 { // a term may end before its first entry, and may answer a heartbeat before it
			f.elect()
			f.send(f.processes[0])
			f.deliver(len(f.letters) - 1)
			f.collect()
			for range turns {
				f.turn()
			}
			f.elect()
			f.pass(2 * time.Second)
		}
		f.checkServed()
		assert.Zero(t, f.moves())
	})
}
