package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// runner runs tiers, and collects their results.
type runner struct {
	out io.Writer
	// dir is the module. installer and gotestsum are paths of programs, from there.
	dir, installer, gotestsum string
	mayLeaveOut               bool
	// since, if set, is a commit. The report names the tiers whose inputs have changed after it.
	since string
}

// runOnce runs one stage after the other, whatever fails, and reports.
func (r *runner) runOnce(chosen []tier) (ok bool) {
	began := time.Now()
	var all results
	for _, t := range chosen {
		tierBegan := time.Now()
		all.add(r.install(t))
		for _, s := range t.stages {
			all.add(r.run(s))
		}
		all.took = append(all.took, fmt.Sprint(t.name, " ", time.Since(tierBegan).Round(time.Second)))
	}
	return r.report(all, time.Since(began))
}

// install goes on after a failure. Each test that lacks something then says so.
func (r *runner) install(t tier) (found results) {
	_, _ = fmt.Fprintf(r.out, "\n=== %s\n", t.name)
	needs := slices.Compact(slices.Sorted(strings.FieldsSeq("gotestsum " + t.needs)))
	if err := r.command(r.installer, needs...).Run(); err != nil {
		found.leftOut = []string{"the tier " + t.name + " could not install all that it needs"}
	}
	return found
}

func (r *runner) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir = r.dir
	cmd.Stdout = r.out
	cmd.Stderr = r.out
	return cmd
}

// timeStage runs a stage's command, and prints what it has cost.
func (r *runner) timeStage(cmd *exec.Cmd) error {
	began := time.Now()
	err := cmd.Run()
	if ended := cmd.ProcessState; ended != nil {
		_, _ = fmt.Fprintf(r.out, "took %v, and %v of processor time\n", time.Since(began).Round(time.Second),
			(ended.UserTime() + ended.SystemTime()).Round(time.Second))
	}
	return err
}

func (r *runner) run(s stage) (found results) {
	_, _ = fmt.Fprintf(r.out, "\n--- %s\n", s.name)
	if s.target != "" {
		if r.timeStage(r.command("make", "--silent", "--keep-going", "--jobs=2", s.target)) != nil {
			found.failed = []string{"make " + s.target}
		}
		return found
	}
	var leftOut []string
	if s.race && !hasRaceDetector() {
		s.race = false
		leftOut = []string{"the race detector in the stage " + s.name + ": a C compiler is not installed"}
	}
	events, err := r.test(s)
	found = readResults(events)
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

// hasRaceDetector is false on Linux without a C compiler.
func hasRaceDetector() bool {
	_, err := output(".", "go", "list", "-race", "errors")
	return err == nil
}

// test runs gotestsum, and returns the output of go test -json.
func (r *runner) test(s stage) (events []byte, err error) {
	packages, filter, err := selection(r.dir, s)
	if err != nil || len(packages) == 0 {
		return nil, err
	}
	file, err := os.CreateTemp("", "coordsvc-suite")
	if err != nil {
		return nil, err
	}
	defer os.Remove(file.Name()) //nolint:errcheck // a temporary file
	defer file.Close()           //nolint:errcheck // only read

	args := []string{
		"--jsonfile", file.Name(), "--packages", strings.Join(packages, " "),
		"--format", "pkgname", "--format-hide-empty-pkg", "--format-icons", "text", "--hide-summary", "skipped",
	}
	if s.repeat {
		// A subtest that is repeated alone would hide the siblings that its failure prevented.
		args = append(args, "--rerun-fails=1", "--rerun-fails-run-root-test", "--rerun-fails-abort-on-data-race")
	}
	cmd := r.command(r.gotestsum, slices.Concat(args, []string{"--"}, filter, s.testFlags())...)
	cmd.Env = append(os.Environ(), strings.Fields(s.env)...)
	failure := r.timeStage(cmd)
	if events, err = io.ReadAll(file); err != nil {
		return nil, err
	}
	return events, failure
}

func (s stage) testFlags() []string {
	flags := []string{"-vet=off", "-timeout=20m", "-tags=" + s.tags} // the linters have vetted everything
	if !s.cached {
		flags = append(flags, "-count=1", "-shuffle=on")
	}
	if s.race {
		flags = append(flags, "-race")
	}
	return append(flags, strings.Fields(s.flags)...)
}

// selection returns the packages of a stage's tests, and the flag that chooses the tests among them.
func selection(dir string, s stage) (packages, filter []string, err error) {
	all, err := listTests(dir, s)
	if err != nil {
		return nil, nil, err
	}
	taken := map[string]bool{}
	for _, t := range all {
		if s.takes == nil || s.takes(t) {
			taken[t.name] = true
			packages = append(packages, t.pkg)
		}
	}
	packages = slices.Compact(packages)
	slices.Reverse(packages) // those in test/ take longest, so they must not start last
	// Go's cache is keyed by the flag. A list of the other tests stays the same when a test is added to the stage.
	var others []string
	for _, t := range all {
		if !taken[t.name] && slices.Contains(packages, t.pkg) {
			others = append(others, t.name)
		}
	}
	if len(others) > 0 {
		filter = []string{"-skip=^(" + strings.Join(others, "|") + ")$"}
	}
	return packages, filter, nil
}
