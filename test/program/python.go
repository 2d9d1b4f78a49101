package program

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// SystemPython returns the Python of the operating system, or leaves the test out if that lacks one of the modules.
func SystemPython(tb testing.TB, modules ...string) string {
	tb.Helper()
	python := Need(tb, "/usr/bin/python3")
	for _, module := range modules {
		if exec.CommandContext(tb.Context(), python, "-c", "import "+module).Run() != nil { //nolint:gosec // the tests name the modules
			LeaveOut(tb, "the module "+module+" of "+python)
		}
	}
	return python
}

// ToolsPython returns the Python that has the linters and pytest, or leaves the test out.
func ToolsPython(tb testing.TB) string {
	tb.Helper()
	return Built(tb, "python/bin/python")
}

// EventsourcePython returns the Python that also has eventsource-py, or leaves the test out.
func EventsourcePython(tb testing.TB) string {
	tb.Helper()
	return Built(tb, "python313/bin/python")
}

// Pytest runs some of the Python package's own tests against this build of the service.
func Pytest(tb testing.TB, python string, args ...string) {
	tb.Helper()
	args = append([]string{"-m", "pytest", "-q", "-rfEs", "-p", "no:cacheprovider"}, args...)
	cmd := exec.CommandContext(tb.Context(), python, args...) //nolint:gosec // the tests give the arguments
	cmd.Dir = Path(tb, "clients/python")
	cmd.Env = append(os.Environ(), "COORDSVC_BINARY="+Current(tb)) //nolint:forbidigo // pytest needs the test's
	out, err := cmd.CombinedOutput()
	tb.Log(string(out))
	if err != nil {
		tb.Fatal("pytest:", err)
	}
	var missing []string
	for _, m := range regexp.MustCompile(`left out: (.*) is not installed`).FindAllSubmatch(out, -1) {
		missing = append(missing, string(m[1]))
	}
	if len(missing) > 0 {
		LeaveOut(tb, strings.Join(missing, " or "))
	}
	if regexp.MustCompile(`\d+ skipped`).Match(out) {
		tb.Error("pytest has skipped tests")
	}
}
