package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
)

// pass lets time go by without faults: every process sends a heartbeat, gets its answer, and acts on it.
func (f *fleet) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		f.sleep(400 * time.Millisecond)
		f.exchange()
	}
}

func (f *fleet) exchange() {
	for _, p := range f.living() {
		f.send(p)
	}
	idle := false
	for range 2 {
		for len(f.letters) > 0 {
			f.deliver(0)
		}
		for i := 0; i < 2 && !idle; i++ { // further turns without a write would take half of all the time
			newest := f.store.newest
			f.turn()
			idle = f.store.newest == newest && f.realShare == 0
		}
		f.collect()
	}
	for _, p := range f.living() {
		f.work(p, 100)
	}
}

// finishHandovers exchanges heartbeats until nothing moves. No time passes.
func (f *fleet) finishHandovers() {
	f.exchange()
	for round := 0; f.leaderView().Placements.InTransition("g") > 0; round++ {
		if round == 1000 {
			f.failf("the handovers do not end")
		}
		f.exchange()
	}
}

// recover ends all faults, and all that an operator has ordered.
func (f *fleet) recover() {
	f.heal()
	ids := map[string]bool{}
	for _, p := range slices.Backward(f.living()) {
		p.frozen, p.cut, p.version = false, false, "last"
		if p.real != nil {
			f.setWeather(p, calm)
		}
		if ids[p.ID] || p.leaving {
			f.kill(p)
		}
		ids[p.ID] = true
	}
	f.spawn("spare", "last")
	for len(f.living()) < 3 { // with a capacity, two must suffice
		f.spawn(fmt.Sprint("w", len(f.processes)), "last")
	}
	f.pass(time.Second)
	f.uncordonAll()
	f.pass(24 * time.Second)
	for _, x := range f.stored().Placements.All() {
		if x.Pause != nil || x.PinnedTo != "" {
			f.remedy(model.RemedyResume, x.Subscription)
		}
	}
}

// passFinely is pass with a store that answers within 20 ms.
func (f *fleet) passFinely(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		f.sleep(20 * time.Millisecond)
		f.exchange()
	}
}
