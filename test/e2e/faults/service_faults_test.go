//go:build clients

package faults

import (
	"math/rand/v2"
	"sync"
	"syscall"
	"time"

	"github.com/coordsvc/coordsvc/test/loopback"
)

// serviceFault hits the replicas or their store.
type serviceFault struct {
	row     string
	promise func(group string) promise
	// play gets the leader, or one of the standbys.
	play func(w *world, r *replica, rng *rand.Rand)
}

// Workers with when_cut_off: stop, and leaders, outlast an outage of 9 s. A short one leaves time for a new leader.
const shortOutage, longOutage = 4 * time.Second, 20 * time.Second

// afterOutage is the promise for a long outage. With stop, and in the election, work stops until the service is back.
func afterOutage(group string) promise {
	if group == continuing {
		return promise{steady: true}
	}
	return promise{gap: longOutage + disconnectTimeout}
}

// afterRestore is the promise for a restore. The backup may name an owner that has ended since, which must time out.
func afterRestore(group string) promise { return promise{gap: silent(group).gap + heartbeatTimeout/3} }

var linkFaults = []func(*loopback.Proxy){(*loopback.Proxy).Refuse, (*loopback.Proxy).Cut, (*loopback.Proxy).LoseAnswers}

var serviceFaults = []serviceFault{
	{"a replica gets SIGTERM", unnoticed, func(_ *world, r *replica, rng *rand.Rand) {
		r.restart(syscall.SIGTERM, oneOf(rng, 0, 3*time.Second))
	}},
	{"a replica is killed", unnoticed, func(_ *world, r *replica, rng *rand.Rand) {
		r.restart(syscall.SIGKILL, oneOf(rng, 0, 5*time.Second))
	}},
	{"a replica is frozen for up to 20 s", unnoticed, func(_ *world, r *replica, rng *rand.Rand) {
		r.freeze(oneOf(rng, time.Second, shortOutage, longOutage))
	}},
	{"a replica loses the store for up to 20 s", unnoticed, func(_ *world, r *replica, rng *rand.Rand) {
		disturb([]*loopback.Proxy{r.toStore}, oneOf(rng, linkFaults...), oneOf(rng, shortOutage, longOutage))
	}},
	{"the others cannot reach a replica for up to 20 s", unnoticed, func(_ *world, r *replica, rng *rand.Rand) {
		disturb([]*loopback.Proxy{r.fromPeers}, oneOf(rng, linkFaults...), oneOf(rng, shortOutage, longOutage))
	}},
	{"the leader hands off twice", unnoticed, func(w *world, _ *replica, rng *rand.Rand) {
		for range 2 {
			w.must("POST", "/v1/leader/handoff", nil, nil)
			hold(oneOf(rng, 300*time.Millisecond, 2*time.Second))
		}
	}},
	{"all replicas are restarted in turn", unnoticed, func(w *world, _ *replica, rng *rand.Rand) {
		for _, i := range rng.Perm(len(w.replicas)) {
			w.replicas[i].restart(syscall.SIGTERM, 0)
			hold(2 * time.Second)
		}
	}},
	{"all proxied connections are reset", unnoticed, func(w *world, _ *replica, _ *rand.Rand) {
		for _, slots := range w.slots {
			for _, s := range slots {
				disturb(s.links, (*loopback.Proxy).Reset, 0)
			}
		}
	}},
	{"the store is slow", unnoticed, func(w *world, _ *replica, rng *rand.Rand) {
		delay := oneOf(rng, 20*time.Millisecond, 100*time.Millisecond)
		disturb(w.linksToStore(), func(p *loopback.Proxy) { p.Delay(delay) }, 10*time.Second)
	}},
	{"the store is away for 4 s", unnoticed, storeAway(shortOutage)},
	{"the store is away for 20 s", afterOutage, storeAway(longOutage)},
	{"the store is killed and restarted", afterOutage, func(w *world, _ *replica, _ *rand.Rand) {
		w.store.node.Kill(1)
		w.store.node.Start(1)
	}},
	{"all replicas are down for 4 s", unnoticed, replicasDown(shortOutage)},
	{"all replicas are down for 20 s", afterOutage, replicasDown(longOutage)},
}

func (r *replica) restart(signal syscall.Signal, down time.Duration) {
	r.end(signal)
	hold(down)
	r.start()
	r.awaitReady()
}

func (w *world) linksToStore() (links []*loopback.Proxy) {
	for _, r := range w.replicas {
		links = append(links, r.toStore)
	}
	return links
}

func storeAway(d time.Duration) func(*world, *replica, *rand.Rand) {
	return func(w *world, _ *replica, rng *rand.Rand) { disturb(w.linksToStore(), oneOf(rng, linkFaults...), d) }
}

func replicasDown(d time.Duration) func(*world, *replica, *rand.Rand) {
	return func(w *world, _ *replica, rng *rand.Rand) {
		signal := oneOf(rng, syscall.SIGTERM, syscall.SIGKILL)
		var all sync.WaitGroup
		for _, r := range w.replicas {
			all.Go(func() { r.restart(signal, d) })
		}
		all.Wait()
	}
}

// restoreOf returns a fault that restores a backup under the running replicas and workers.
func restoreOf(restore func()) serviceFault {
	return serviceFault{"the store is restored", afterRestore, func(w *world, _ *replica, _ *rand.Rand) {
		w.edit(func(h *history) { h.restored = w.now() })
		restore()
		hold(heartbeatTimeout / 3) // until the leader has reloaded the store
	}}
}
