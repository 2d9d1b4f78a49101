package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"time"
)

// runner runs stages, and collects their results.
type runner struct {
	out         io.Writer
	gotestsum   string
	mayLeaveOut bool
}

// runOnce runs all stages, whatever fails, and reports.
func (r *runner) runOnce(chosen []stage) (ok bool) {
	began := time.Now()
	var all, behind results
	// The background's output follows the rest, so that lines of two stages do not mix.
	var printedBehind bytes.Buffer
	var background sync.WaitGroup
	background.Go(func() {
		for _, s := range chosen[1:] { // the first compiles at once
			if s.race {
				s.precompile()
			}
		}
		for _, s := range chosen {
			if s.background {
				behind.add(r.run(s, &printedBehind))
			}
		}
	})
	var together []stage
	for _, s := range chosen {
		if s.background {
			continue
		}
		together = append(together, s)
		if !s.besideNext {
			all.add(r.runTogether(together))
			together = nil
		}
	}
	all.add(r.runTogether(together))
	background.Wait()
	_, _ = printedBehind.WriteTo(r.out)
	all.add(behind)
	return r.report(all, time.Since(began))
}

// runTogether prints the last stage's output at once, and that of the others after it.
func (r *runner) runTogether(stages []stage) (all results) {
	found := make([]results, len(stages))
	printed := make([]bytes.Buffer, len(stages))
	var running sync.WaitGroup
	for i, s := range stages {
		out := r.out
		if i < len(stages)-1 {
			out = &printed[i]
		}
		running.Go(func() { found[i] = r.run(s, out) })
	}
	running.Wait()
	for i := range stages {
		_, _ = printed[i].WriteTo(r.out)
		all.add(found[i])
	}
	return all
}

// precompile fills the build cache with the time that earlier stages leave idle. The stage itself reports errors.
func (s stage) precompile() {
	packages, _ := s.listPackages()
	args := []string{"-n", "19", "go", "list", "-race", "-test", "-export", "-tags", s.tag}
	_ = exec.Command("nice", append(args, packages...)...).Run() //nolint:gosec,noctx // the stages are ours; ends with this program
}

func (r *runner) run(s stage, out io.Writer) results {
	_, _ = fmt.Fprintf(out, "\n--- %s\n", s.name)
	var leftOut []string
	if s.race && !hasRaceDetector() {
		s.race = false
		leftOut = []string{"the race detector in the stage " + s.name + ": a C compiler is not installed"}
	}
	events, err := r.test(s, out)
	found := readResults(events)
	found.leftOut = append(found.leftOut, leftOut...)
	switch {
	case len(found.failed) > 0:
	case err != nil:
		found.failed = []string{fmt.Sprintf("the stage %s: %v", s.name, err)}
	case found.total == 0:
		found.failed = []string{"the stage " + s.name + " has no tests"}
	}
	return found
}

// test runs gotestsum, and returns the output of go test -json.
func (r *runner) test(s stage, out io.Writer) (events []byte, err error) {
	packages, err := s.listPackages()
	if err != nil {
		return nil, err
	}
	file, err := os.CreateTemp("", "coordsvc-suite")
	if err != nil {
		return nil, err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // a temporary file
	defer file.Close()           //nolint:errcheck // only read

	priority := "0"
	timeout := "10m"
	if s.background {
		priority = "19"
		timeout = "30m"
	}
	args := []string{
		"-n", priority, r.gotestsum, "--jsonfile", file.Name(), "--packages", strings.Join(packages, " "),
		"--format", "pkgname", "--format-hide-empty-pkg", "--format-icons", "text", "--hide-summary", "skipped",
	}
	if s.repeat {
		// A subtest that is repeated alone would hide the siblings that its failure prevented.
		args = append(args, "--rerun-fails=1", "--rerun-fails-run-root-test", "--rerun-fails-abort-on-data-race")
	}
	// The linters have vetted everything.
	args = append(args, "--", "-shuffle=on", "-count=1", "-vet=off", "-timeout", timeout, "-tags", s.tag)
	if s.race {
		// Before Go 1.27, the timers of a synctest bubble share one context of the race detector. If two threads fire
		// them at once, the detector crashes (golang/go#78156). It still finds races on one thread.
		args = append(args, "-race", "-cpu=1")
	}
	cmd := exec.Command("nice", append(args, s.flags...)...) //nolint:gosec,noctx // the stages are ours; ends with this program
	cmd.Dir = s.dir
	cmd.Stdout = out
	cmd.Stderr = out
	failure := cmd.Run()
	if ended := cmd.ProcessState; ended != nil { // stages overlap, so their durations do not show which one is costly
		_, _ = fmt.Fprintf(out, "processor time: %v\n", (ended.UserTime() + ended.SystemTime()).Round(time.Second))
	}
	if events, err = io.ReadAll(file); err != nil {
		return nil, err
	}
	return events, failure
}
