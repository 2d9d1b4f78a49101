//go:build e2e

package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/coordsvc/coordsvc/test/program"
)

// sample is a stage of packages in testdata/sample, whose names say what they do.
func sample(packages ...string) stage {
	return stage{name: "sample", packages: strings.Join(packages, " "), flags: "-shuffle=off"}
}

func repeated(s stage) stage {
	s.repeat = true
	return s
}

func newRunner(t *testing.T) (*runner, *strings.Builder) {
	t.Helper()
	t.Setenv("SAMPLE_DIR", t.TempDir())
	var out strings.Builder
	return &runner{out: &out, dir: "testdata/sample", installer: "true", gotestsum: program.Built(t, "gotestsum")}, &out
}

func checkOutput(t *testing.T, out *strings.Builder, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(out.String(), want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
}

func TestRunOnce(t *testing.T) {
	for name, c := range map[string]struct {
		stage           stage
		mayLeaveOut, ok bool
		prints          []string
	}{
		"all pass": {
			stage: sample("./steady"), ok: true,
			prints: []string{"ok: 1 tests", "0 failed, 0 unsteady", "\nmeasured: TestSteady: a handover: 20ms\n"},
		},
		"a test passes when repeated": {
			stage: repeated(sample("./steady", "./unsteady")), ok: true,
			prints: []string{"the first time", "\nunsteady: sample/unsteady TestUnsteady/part\n"},
		},
		"an unsteady subtest hides a broken one": {
			stage: repeated(sample("./hiding")), prints: []string{"\nfailed: sample/hiding TestHides/broken\n"},
		},
		"a test is not repeated": {
			stage: sample("./unsteady"), prints: []string{"the first time", "\nfailed: sample/unsteady TestUnsteady\n"},
		},
		"a test fails when repeated": {
			stage:  repeated(sample("./broken", "./steady")),
			prints: []string{"always", "\nfailed: sample/broken TestBroken\n"},
		},
		"a test never ends": {
			stage:  stage{packages: "./slow", flags: "-timeout=1s", repeat: true},
			prints: []string{"test timed out", "\nfailed: sample/slow TestHangs\n"},
		},
		"a package fails after its tests": {
			stage:  repeated(sample("./leaves")),
			prints: []string{"something is left behind", "\nfailed: sample/leaves\n"},
		},
		"a test exits before another runs": {
			stage: repeated(sample("./cut")), prints: []string{"\nfailed: sample/cut\n"},
		},
		"a package does not compile": {
			stage:  repeated(sample("./unbuilt", "./steady")),
			prints: []string{"undefined: undefined", "\nfailed: sample/unbuilt\n"},
		},
		"a package does not exist": {stage: sample("./absent"), prints: []string{"\nfailed: "}},
		"a test may be left out": {
			stage: sample("./lacking"), mayLeaveOut: true, ok: true,
			prints: []string{"\nleft out: sample/lacking TestNeeds: nginx is not installed\n", "1 left out"},
		},
		"no test may be left out": {
			stage: sample("./lacking"), prints: []string{"\nleft out: sample/lacking TestNeeds"},
		},
		"a test is skipped for another reason": {
			stage: sample("./skipped"), mayLeaveOut: true,
			prints: []string{"\nfailed: sample/skipped TestSkips: skipped"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r, out := newRunner(t)
			r.mayLeaveOut = c.mayLeaveOut
			r.since = "HEAD"
			if ok := r.runOnce([]tier{{stages: []stage{c.stage}}}); ok != c.ok {
				t.Errorf("ok is %t:\n%s", ok, out)
			}
			checkOutput(t, out, c.prints...)
			if !regexp.MustCompile(`\n(ok|FAILED): \d+ tests .*\n$`).MatchString(out.String()) {
				t.Errorf("the last line is not the count of the tests:\n%s", out)
			}
		})
	}
}

func TestRunUnderStress_CountsEveryFailure(t *testing.T) {
	r, out := newRunner(t)
	if r.runUnderStress([]tier{{stages: []stage{repeated(sample("./unsteady"))}}}, 1, 1) {
		t.Error("it accepts a failure")
	}
	checkOutput(t, out, "the first time", "failed 1 of 1 times: sample/unsteady TestUnsteady\n")
}
