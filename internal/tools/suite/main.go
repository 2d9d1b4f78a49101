// Command suite runs stages of this repository's tests through gotestsum, and ends with one verdict for all of them.
//
//	suite                               all stages
//	suite lint unit e2e                 each stage once, in this order
//	suite -stress 30m integration e2e   again and again, while busy loops occupy every core
//
// gotestsum prints the results and the logs of failures, repeats failed tests, and finds the slowest. This program
// knows the stages, and lists the tests that failed, were unsteady or were left out.
//
// With MAY_LEAVE_OUT=yes, a test is skipped if the machine lacks what it needs. Otherwise a skipped test is a failure.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
)

func main() {
	stress := flag.Duration("stress", 0, "repeat the stages for this long, with every core kept busy")
	flag.Parse()
	chosen, err := choose(flag.Args())
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	gotestsum, err := filepath.Abs("bin/gotestsum")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	r := &runner{out: os.Stdout, gotestsum: gotestsum, mayLeaveOut: os.Getenv("MAY_LEAVE_OUT") == "yes"}
	var ok bool
	if *stress > 0 {
		ok = r.runUnderStress(chosen, *stress, runtime.NumCPU())
	} else {
		ok = r.runOnce(chosen)
	}
	if !ok {
		os.Exit(1)
	}
}
