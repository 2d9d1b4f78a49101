package main

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// results are those of one or more stages. A list has a line for each test.
type results struct {
	total                     int
	failed, unsteady, leftOut []string
	// measured has the durations that timed.Within has checked.
	measured []string
	// took has the name and the duration of each tier.
	took []string
	// events is the output of go test -json.
	events []byte
}

func (r *results) add(other results) {
	r.total += other.total
	r.failed = append(r.failed, other.failed...)
	r.unsteady = append(r.unsteady, other.unsteady...)
	r.leftOut = append(r.leftOut, other.leftOut...)
	r.measured = append(r.measured, other.measured...)
	r.events = append(r.events, other.events...)
}

// event is a line of go test -json. Without Test, it is about the package.
type event struct{ Action, Package, Test, Output string }

// history is what happened to a test in its first run and its repeat.
type history struct {
	// last is the newest of the actions run, pass, fail and skip.
	last       string
	everFailed bool
	// missing is what program.LeaveOut reported.
	missing  string
	measured []string
}

// packageRun is one run of a package's tests.
type packageRun struct {
	running, failures int
	output            string
}

func (p *packageRun) note(e event) {
	switch e.Action {
	case "run":
		p.running++
	case "pass", "skip":
		p.running--
	case "fail":
		p.running--
		p.failures++
	}
}

func (h *history) note(e event) {
	switch e.Action {
	case "run", "pass", "skip":
		h.last = e.Action
	case "fail":
		h.last = e.Action
		h.everFailed = true
	case "output":
		if _, missing, found := strings.Cut(e.Output, ": left out: "); found {
			h.missing = strings.TrimSpace(missing)
		}
		if _, duration, found := strings.Cut(e.Output, ": measured: "); found {
			h.measured = append(h.measured, strings.TrimSpace(duration))
		}
	}
}

// readResults does not rely on gotestsum's exit code. If a package fails after its tests have passed, as by a leaked
// goroutine, gotestsum repeats it without any test, and accepts that. It also ignores the tests that an exit prevented.
func readResults(events []byte) results {
	r := results{events: events}
	tests := map[string]*history{}
	runs := map[string]*packageRun{}
	for line := range bytes.Lines(events) {
		var e event
		if json.Unmarshal(line, &e) != nil {
			continue
		}
		if e.Action == "start" || runs[e.Package] == nil {
			runs[e.Package] = &packageRun{}
		}
		run := runs[e.Package]
		name := e.Package + " " + e.Test
		switch {
		case e.Test != "":
			if tests[name] == nil {
				tests[name] = &history{}
			}
			tests[name].note(e)
			run.note(e)
		case e.Action == "output":
			run.output += "\n    " + strings.TrimSuffix(e.Output, "\n")
		case e.Action == "fail" && run.running > 0:
			r.failed = append(r.failed, e.Package)
		case e.Action == "fail" && run.failures == 0:
			r.failed = append(r.failed, e.Package+run.output) // gotestsum drops this output after a repeat
		}
	}
	for _, name := range slices.Sorted(maps.Keys(tests)) {
		r.count(name, tests[name])
	}
	return r
}

func (r *results) count(name string, h *history) {
	_, test, _ := strings.Cut(name, " ")
	if !strings.Contains(test, "/") {
		r.total++
	}
	for _, duration := range h.measured {
		r.measured = append(r.measured, test+": "+duration)
	}
	switch {
	case h.last == "skip" && h.missing != "":
		r.leftOut = append(r.leftOut, name+": "+h.missing)
	case h.last == "skip":
		r.failed = append(r.failed, name+": skipped without program.LeaveOut")
	case h.last != "pass":
		r.failed = append(r.failed, name)
	case h.everFailed:
		r.unsteady = append(r.unsteady, name)
	}
}
