package sim

import (
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// These defaults keep `go test` short. The tiers raise them with SIM_SEEDS and SIM_MINUTES.
const (
	usualSeeds      = 32
	troubledMinutes = 6
)

// skipIfShort leaves a long scenario out of `go test -short`.
func skipIfShort(t *testing.T) {
	t.Helper()
	if testing.Short() {
		t.Skip("a long scenario")
	}
}

func fromEnv(name string, otherwise uint64) uint64 {
	if n, err := strconv.ParseUint(os.Getenv(name), 10, 64); err == nil {
		return n
	}
	return otherwise
}

// repeatedSeeds is how many seeds of a test run twice, to show that the same seed is the same run.
const repeatedSeeds = 16

// unrepeatable is the hash of a run that its seed does not determine.
const unrepeatable = 0

// eachSeed runs one in so many of the seeds that are asked for.
func eachSeed(t *testing.T, oneIn uint64, run func(*testing.T, uint64) uint64) {
	t.Helper()
	first, seeds := fromEnv("SIM_START", 1), max(1, fromEnv("SIM_SEEDS", usualSeeds)/oneIn)
	collect := debug.SetGCPercent(400)
	t.Cleanup(func() { debug.SetGCPercent(collect) }) // a third of the time was its own

	test := t.Name()
	// The slow seeds are all even, so a fixed share for each core would leave one idle.
	var taken atomic.Uint64
	next := func() uint64 { return first + taken.Add(1) - 1 }
	for core := range runtime.GOMAXPROCS(0) {
		t.Run(fmt.Sprint("core ", core), func(t *testing.T) {
			t.Parallel()
			for seed := next(); seed < first+seeds; seed = next() {
				play := func() (trace uint64) {
					synctest.Test(t, func(t *testing.T) { trace = run(t, seed) })
					return trace
				}
				trace := play()
				if os.Getenv("SIM_HASHES") != "" {
					t.Logf("hash %s %d %016x", test, seed, trace)
				}
				if trace != unrepeatable && seed < first+repeatedSeeds && play() != trace {
					t.Fatalf("seed %d ran in two ways", seed)
				}
			}
		})
	}
}
