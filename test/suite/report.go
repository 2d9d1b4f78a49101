package main

import (
	"bytes"
	"fmt"
	"strings"
	"time"
)

// report ends with the verdict and the number of tests. An unsteady test failed, and passed when it was repeated. That
// is a defect, but no reason to hold up an unrelated change.
func (r *runner) report(all results, took time.Duration) (ok bool) {
	_, _ = fmt.Fprintln(r.out, "\n--- the slowest tests")
	slowest := r.command(r.gotestsum, "tool", "slowest", "--num", "10")
	slowest.Stdin = bytes.NewReader(all.events)
	_ = slowest.Run() // the verdict does not depend on it

	_, _ = fmt.Fprintln(r.out, "\ntiers:", strings.Join(all.took, ", "))
	if r.since != "" {
		_, _ = fmt.Fprintln(r.out, adviceSince(r.dir, r.since))
	}
	r.list("measured", all.measured)
	r.list("left out", all.leftOut)
	r.list("unsteady", all.unsteady)
	r.list("failed", all.failed)
	ok = len(all.failed) == 0 && (len(all.leftOut) == 0 || r.mayLeaveOut)
	verdict := "FAILED"
	if ok {
		verdict = "ok"
	}
	_, _ = fmt.Fprintf(r.out, "%s: %d tests in %v, %d failed, %d unsteady, %d left out\n", verdict, all.total,
		took.Round(time.Second), len(all.failed), len(all.unsteady), len(all.leftOut))
	return ok
}

func (r *runner) list(label string, lines []string) {
	for _, line := range lines {
		_, _ = fmt.Fprintf(r.out, "%s: %s\n", label, line)
	}
}
