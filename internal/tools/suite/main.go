// Command suite runs the tests of this repository and ends with what a reader wants to know: the slowest tests, what
// was unsteady, and what failed, with the last lines of its log.
//
//	suite unit integration e2e             each stage once
//	suite -beside 'make lint' unit e2e     the same, with a command that takes what they leave of the processor
//	suite -stress 30m integration e2e      again and again, with every core kept busy by something else
//
// Where a stage says so, what failed is repeated once, by itself. A test that passes only then is listed as unsteady: a
// defect of the test or of the product, and no reason to hold up a change that has nothing to do with it. In a stress
// run nothing is repeated, and everything that ever failed is told.
//
// gotestsum repeats failed tests, too, but none of a package that ran out of time or whose TestMain failed, and it
// knows neither several stages in one report nor how often something failed over many rounds.
package main

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"runtime"
	"time"
)

// stage is one run of go test.
type stage struct {
	name string
	// dir is the module, from the root of the repository.
	dir  string
	args []string
	// timeout is of each package.
	timeout time.Duration
	// repeat what failed: its tests depend on other processes and on what else the machine does.
	repeat bool
}

func stages() []stage {
	return []stage{
		{name: "unit", dir: ".", timeout: 3 * time.Minute, args: []string{"-race", "./..."}},
		// In virtual time, where the race detector has nothing to find and costs ten times as much.
		{name: "sim", dir: ".", timeout: 3 * time.Minute, args: []string{"./test/sim"}},
		{name: "tools", dir: "internal/tools", timeout: 3 * time.Minute, args: []string{"./..."}},
		// These wait more than they work, each for engines of its own.
		{name: "integration", dir: ".", timeout: 3 * time.Minute, repeat: true, args: []string{
			"-race", "-p", "4", "-tags", "integration",
			"./internal/ledger/postgres", "./internal/ledger/consul", "./internal/consulelector", "./internal/amqpbus",
			"./test/engine", "./test/observability",
		}},
		// The program under test is another process: the race detector would only watch the tests. The browser is busy
		// all the time: its package takes five minutes of two cores, and shares them.
		{
			name: "e2e", dir: ".", timeout: 10 * time.Minute, repeat: true,
			args: []string{
				"-p", "2", "-parallel", "4", "-tags", "e2e",
				"./test/e2e", "./test/e2e/browser", "./test/e2e/compat", "./test/e2e/tour",
			},
		},
		// These measure how long a handover takes, so nothing else may compete for the processor.
		{
			name: "clients", dir: ".", timeout: 10 * time.Minute, repeat: true,
			args: []string{"-tags", "e2e", "-parallel", "12", "./test/e2e/clients"},
		},
	}
}

func main() {
	stress := flag.Duration("stress", 0, "run the stages again and again for this long, with every core kept busy")
	timeout := flag.Duration("timeout", 0, "of each package, instead of the stage's own")
	command := flag.String("beside", "",
		"run this command beside the stages, with the least priority; it must succeed, too")
	flag.Parse()
	var chosen []stage
	for _, name := range flag.Args() {
		found := false
		for _, s := range stages() {
			if s.name == name {
				// The linters have vetted everything.
				s.args = append([]string{
					"-shuffle=on", "-count=1", "-vet=off", "-timeout", cmp.Or(*timeout, s.timeout).String(),
				}, s.args...)
				chosen, found = append(chosen, s), true
			}
		}
		if !found {
			fmt.Fprintf(os.Stderr, "there is no stage %q\n", name)
			os.Exit(2)
		}
	}
	if len(chosen) == 0 {
		flag.Usage()
		os.Exit(2)
	}
	var ok bool
	if *stress > 0 {
		ok = runUnderStress(os.Stdout, chosen, *stress, runtime.NumCPU())
	} else {
		ok = runOnce(os.Stdout, chosen, *command)
	}
	if !ok {
		os.Exit(1)
	}
}
