package program

import (
	"os"
	"os/exec"
	"runtime"
	"testing"
)

// LeaveOut ends a test that needs something which this machine lacks. The test fails, unless MAY_LEAVE_OUT is yes.
// The Makefile sets that, and the skipped tests are listed at the end. .ci/run forbids it.
func LeaveOut(tb testing.TB, missing string) {
	tb.Helper()
	if os.Getenv("MAY_LEAVE_OUT") != "yes" { //nolint:forbidigo // tests have no other way to learn it
		tb.Fatalf("%s is not installed; the make target of its tier installs it", missing)
	}
	tb.Skipf("left out: %s is not installed", missing)
}

// NeedLinux leaves a test out on other systems, which have no /proc.
func NeedLinux(tb testing.TB) {
	tb.Helper()
	if runtime.GOOS != "linux" {
		LeaveOut(tb, "Linux")
	}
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

// Built returns the absolute path of a file that scripts/install links into bin/, or leaves the test out.
func Built(tb testing.TB, name string) string {
	tb.Helper()
	path := Path(tb, "bin/"+name)
	if _, err := os.Stat(path); err != nil {
		LeaveOut(tb, "bin/"+name)
	}
	return path
}
