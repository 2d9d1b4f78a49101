//go:build clients

package faults

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"
)

// round is faults that are played together: at most one in each group, and one of the service.
type round struct {
	workers map[string]workerFault
	service *serviceFault
}

func inEachGroup(f workerFault) round {
	return round{workers: map[string]workerFault{continuing: f, stopping: f, election: f, stepping: f}}
}

// deck returns a function that draws cards. Every card comes once before any comes twice.
func deck[T any](rng *rand.Rand, cards []T) (draw func() T) {
	var left []int
	return func() T {
		if len(left) == 0 {
			left = rng.Perm(len(cards))
		}
		card := cards[left[0]]
		left = left[1:]
		return card
	}
}

// playFor plays the seed's rounds. No round begins after the given time.
func (w *world) playFor(d time.Duration) {
	rng := rand.New(rand.NewPCG(w.seed, 1))
	drawService := deck(rng, serviceFaults)
	drawPlaced := deck(rng, workerFaults)
	placedOnly := func(f workerFault) bool { return f.placedOnly }
	drawElected := deck(rng, slices.DeleteFunc(slices.Clone(workerFaults), placedOnly))
	drawStepping := deck(rng, slices.DeleteFunc(slices.Clone(workerFaults), placedOnly))
	ofWorkers := func() map[string]workerFault {
		return map[string]workerFault{
			continuing: drawPlaced(), stopping: drawPlaced(), election: drawElected(), stepping: drawStepping(),
		}
	}
	drawRound := deck(rng, []func() round{
		func() round { return round{workers: ofWorkers()} },
		func() round { return round{workers: ofWorkers()} },
		func() round { return round{service: new(drawService())} },
		func() round { return round{service: new(drawService())} },
		func() round { return round{workers: ofWorkers(), service: new(drawService())} },
	})
	for end := w.now() + d; w.now() < end; {
		w.play(drawRound()(), rng)
	}
}

// playRestore backs the store up, moves work of each group to another worker, and restores the backup.
func (w *world) playRestore() {
	rng := rand.New(rand.NewPCG(w.seed, 2))
	restore := w.store.node.BackUp(w.t)
	w.edit(func(h *history) { h.backedUp = w.now() })
	w.play(inEachGroup(terminate), rng)
	w.collectEvents()
	w.play(round{service: new(restoreOf(restore))}, rng)
}

// stagger separates the faults of the groups, because connections that break together do not count as crashes.
const stagger = 2500 * time.Millisecond

// play plays a round, and waits for the recovery from it.
func (w *world) play(r round, rng *rand.Rand) {
	storm := r.service != nil && r.workers != nil
	first := len(w.history.episodes)
	var playing sync.WaitGroup
	for i, group := range append(allGroups, stepping) {
		fault, has := r.workers[group]
		if !has {
			continue
		}
		own := rand.New(rand.NewPCG(rng.Uint64(), 0))
		playing.Go(func() {
			hold(time.Duration(i) * stagger)
			victim := w.victim(fault, group, own)
			e := &episode{row: fault.row, detail: victim.label, storm: storm}
			if group == stepping {
				e.repeatsSteps = fault.row != terminate.row
				w.begin(e, nil)
			} else {
				w.begin(e, fault.promise, group)
			}
			fault.play(victim, own)
		})
	}
	if r.service != nil {
		own := rand.New(rand.NewPCG(rng.Uint64(), 0))
		if storm {
			hold(time.Duration(own.Int64N(int64(3 * stagger))))
		}
		leader := w.leader()
		victim := w.replicas[(leader+oneOf(own, 0, 0, 0, 1, 2))%len(w.replicas)]
		detail := fmt.Sprintf("%s leads, and %s was drawn", w.replicas[leader].label, victim.label)
		e := &episode{row: r.service.row, detail: detail, storm: storm, repeatsSteps: true}
		w.begin(e, r.service.promise, allGroups...)
		r.service.play(w, victim, own)
	}
	playing.Wait()
	// A broken connection could still count as a crash, and a worker may not have had its next answer yet.
	hold(disconnectTimeout + time.Second/2)

	var rows []string
	for _, e := range w.history.episodes[first:] {
		rows = append(rows, e.row)
	}
	w.awaitRecovery(strings.Join(rows, " and "), w.recovery)
	w.edit(func(h *history) {
		for _, e := range h.episodes[first:] {
			e.to = w.now()
		}
	})
	w.forgetCrashes()
}

// begin records the start of an episode.
func (w *world) begin(e *episode, promiseTo func(group string) promise, groups ...string) {
	e.span = span{w.now(), never}
	e.promises = map[string]promise{}
	for _, group := range groups {
		e.promises[group] = promiseTo(group)
	}
	w.edit(func(h *history) { h.episodes = append(h.episodes, e) })
}

// victim draws a worker of a group to which a fault applies, and if possible one that runs something.
func (w *world) victim(fault workerFault, group string, rng *rand.Rand) *slot {
	immune := func(s *slot) bool { return fault.ofLink && s.links == nil }
	slots := slices.DeleteFunc(slices.Clone(w.slots[group]), immune)
	order := rng.Perm(len(slots))
	for _, i := range order {
		for _, each := range worksOf(group) {
			if slices.ContainsFunc(w.running(each), func(r *run) bool { return r.owner == slots[i].life }) {
				return slots[i]
			}
		}
	}
	return slots[order[0]]
}
