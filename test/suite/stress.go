package main

import (
	"fmt"
	"maps"
	"runtime"
	"slices"
	"sync/atomic"
	"time"
)

// runUnderStress repeats the tiers until the time is over, beside a busy loop for each core. It counts every failure.
func (r *runner) runUnderStress(chosen []tier, lasts time.Duration, cores int) (ok bool) {
	var stages []stage
	for _, t := range chosen {
		r.install(t)
		stages = append(stages, t.stages...)
	}
	var stop atomic.Bool
	defer stop.Store(true)
	// One thread more, which copies the tests' output.
	runtime.GOMAXPROCS(cores + 1)
	for range cores {
		go func() {
			for n := 0; !stop.Load(); n++ {
				_ = n * n
			}
		}()
	}
	failures := map[string]int{}
	rounds := 0
	for began := time.Now(); rounds == 0 || time.Since(began) < lasts; rounds++ {
		for _, s := range stages {
			s.repeat = false
			s.cached = false
			for _, name := range r.run(s).failed {
				failures[name]++
			}
		}
	}
	_, _ = fmt.Fprintf(r.out, "\n%d tests were unsteady under stress\n", len(failures))
	for _, name := range slices.Sorted(maps.Keys(failures)) {
		_, _ = fmt.Fprintf(r.out, "failed %d of %d times: %s\n", failures[name], rounds, name)
	}
	return len(failures) == 0
}
