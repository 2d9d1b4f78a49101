//go:build e2e

package e2e

import (
	"testing"

	"github.com/coordsvc/coordsvc/test/program"
	"github.com/coordsvc/coordsvc/test/timed"
)

// The tier clients runs the tests that need eventsource-py, and compat those with a released service.
func TestThePythonPackagePassesItsOwnTests(t *testing.T) {
	t.Parallel()
	args := []string{"-n", "5", "--dist", "worksteal"}
	if timed.On() {
		args = []string{"-m", "timed"}
	}
	args = append(args, "--ignore=tests/eventsource_py", "--ignore=tests/test_released.py")
	program.Pytest(t, program.ToolsPython(t), args...)
}
