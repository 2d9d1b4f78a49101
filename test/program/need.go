package program

import (
	"os"
	"os/exec"
	"testing"
)

// LeaveOut ends a test that needs something which this machine lacks. The test fails, unless MAY_LEAVE_OUT is yes.
// `make test` sets that, and lists the skipped tests at its end. .ci/run forbids it.
func LeaveOut(tb testing.TB, missing string) {
	tb.Helper()
	if os.Getenv("MAY_LEAVE_OUT") != "yes" { //nolint:forbidigo // tests have no other way to learn it
		tb.Fatalf("%s is not installed; run make test-deps", missing)
	}
	tb.Skipf("left out: %s is not installed", missing)
}

// Find returns the path of the first of these programs that is installed, or "".
func Find(names ...string) string {
	for _, name := range names {
		// Debian keeps servers outside the PATH of ordinary users.
		for _, candidate := range []string{name, "/usr/sbin/" + name} {
			if path, err := exec.LookPath(candidate); err == nil {
				return path
			}
		}
	}
	return ""
}

// Need returns the path of a program, or leaves the test out.
func Need(tb testing.TB, name string) string {
	tb.Helper()
	path := Find(name)
	if path == "" {
		LeaveOut(tb, name)
	}
	return path
}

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

// ToolsPython returns the Python of scripts/install-python, or leaves the test out.
func ToolsPython(tb testing.TB) string {
	tb.Helper()
	Built(tb, "python/requirements.txt") // the script writes it last
	return Built(tb, "python/bin/python")
}

// Built returns the absolute path of a file that `make test-deps` puts into bin/, or leaves the test out.
func Built(tb testing.TB, name string) string {
	tb.Helper()
	path := Path(tb, "bin/"+name)
	if _, err := os.Stat(path); err != nil {
		LeaveOut(tb, "bin/"+name)
	}
	return path
}
