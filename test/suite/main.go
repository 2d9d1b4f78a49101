// Command suite runs tiers of this repository's tests, and ends with one verdict for all of them. Run it in the root.
//
//	suite quick processes                 each tier once, in this order
//	suite -since HEAD~1 quick processes   also name the other tiers whose inputs have changed since that commit
//	suite -stress 30m engines             again and again, while busy loops occupy every core
//
// gotestsum prints the results and the logs of failures, repeats failed tests, and finds the slowest. This program
// knows the tiers, and lists the tests that failed, were unsteady or were left out.
//
// With MAY_LEAVE_OUT=yes, a test is skipped if the machine lacks what it needs. Otherwise a skipped test is a failure.
// With CORE_FOLLOWS=yes, the gate leaves out the tests that the tier core runs with the race detector.
package main

import (
	"flag"
	"fmt"
	"os"
	"runtime"
)

func main() {
	ok, err := run()
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	if !ok {
		os.Exit(1)
	}
}

func run() (ok bool, err error) {
	stress := flag.Duration("stress", 0, "repeat the tiers for this long, with every core kept busy")
	since := flag.String("since", "", "also name the tiers whose inputs have changed since this commit")
	flag.Parse()
	chosen, err := choose(flag.Args())
	if err != nil {
		return false, err
	}
	r := &runner{
		out: os.Stdout, dir: ".", installer: "scripts/install", gotestsum: "bin/gotestsum",
		mayLeaveOut: os.Getenv("MAY_LEAVE_OUT") == "yes", since: *since,
	}
	if *stress > 0 {
		return r.runUnderStress(chosen, *stress, runtime.NumCPU()), nil
	}
	return r.runOnce(chosen), nil
}
