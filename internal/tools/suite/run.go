package main

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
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
	// A stage with the race detector uses one core. Alone in the background, it would leave the other idle.
	var foreground, oneCore, allCores []stage
	for _, s := range chosen {
		switch {
		case !s.background:
			foreground = append(foreground, s)
		case s.race:
			oneCore = append(oneCore, s)
		default:
			allCores = append(allCores, s)
		}
	}
	all := atOnce(r.out,
		func(out io.Writer) results { return r.inTurn(foreground, out) },
		func(out io.Writer) results { return r.inTurn(allCores, out) },
		func(out io.Writer) results {
			for _, s := range chosen[1:] { // the first compiles at once
				if s.race {
					s.precompile()
				}
			}
			return r.inTurn(oneCore, out)
		})
	return r.report(all, time.Since(began))
}

// A job runs stages, and prints to out.
type job func(out io.Writer) results

// inTurn runs one stage after the other, or beside it if the earlier one asks for that.
func (r *runner) inTurn(stages []stage, out io.Writer) (all results) {
	var together []job
	for i, s := range stages {
		together = slices.Insert(together, 0, func(out io.Writer) results { return r.run(s, out) })
		if !s.besideNext || i == len(stages)-1 {
			all.add(atOnce(out, together...))
			together = nil
		}
	}
	return all
}

// atOnce prints the first job's output as it comes, and that of the others after it, so that their lines do not mix.
func atOnce(out io.Writer, jobs ...job) (all results) {
	found := make([]results, len(jobs))
	printed := make([]bytes.Buffer, len(jobs))
	var running sync.WaitGroup
	for i, run := range jobs {
		to := out
		if i > 0 {
			to = &printed[i]
		}
		running.Go(func() { found[i] = run(to) })
	}
	running.Wait()
	for i := range jobs {
		_, _ = printed[i].WriteTo(out)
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
		timeout = "1h" // on a slow machine, it may get little time until the others have ended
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
