package program

import (
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// Python returns the interpreter that python3 starts in the checkout, or leaves the test out. A version manager's
// shim would choose another one in another directory, and would stand between a test and its worker's signals.
func Python(tb testing.TB) string {
	tb.Helper()
	cmd := exec.CommandContext(tb.Context(), Need(tb, "python3"), "-c", "import sys; print(sys.executable, end='')") //nolint:gosec // a fixed name
	cmd.Dir = Path(tb, ".")
	out, err := cmd.Output()
	if err != nil {
		tb.Fatal("python3:", err)
	}
	return string(out)
}

// ToolsPython returns the Python that has the linters and pytest, or leaves the test out.
func ToolsPython(tb testing.TB) string {
	tb.Helper()
	return Built(tb, "python/bin/python")
}

// NewestPython returns the newest version of Python, with pytest, or leaves the test out.
func NewestPython(tb testing.TB) string {
	tb.Helper()
	return Built(tb, "newest-python/bin/python")
}

// EventsourcePython returns the Python that also has eventsource-py, or leaves the test out.
func EventsourcePython(tb testing.TB) string {
	tb.Helper()
	return Built(tb, "eventsource/bin/python")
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
