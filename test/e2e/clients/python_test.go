//go:build e2e

package clients_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

const pythonPackage = root + "/clients/python"

// timedPythonTests selects those that measure how long a handover takes.
const timedPythonTests = "after_kill_and"

// pytest runs some of the package's own tests.
func pytest(t *testing.T, args ...string) {
	t.Helper()
	out := in(t, pythonPackage, "env", append([]string{
		"COORDSVC_BINARY=" + program.Current(t), program.ToolsPython(t),
		"-m", "pytest", "-q", "-rfEs", "-p", "no:cacheprovider",
	}, args...)...)
	t.Log(out)
	var missing []string
	for _, m := range regexp.MustCompile(`left out: (.*) is not installed`).FindAllStringSubmatch(out, -1) {
		missing = append(missing, m[1])
	}
	if len(missing) > 0 {
		program.LeaveOut(t, strings.Join(missing, " or "))
	}
	assert.NotRegexp(t, `\d+ skipped`, out)
}

func TestThePythonPackagePassesItsOwnTests(t *testing.T) {
	t.Parallel()
	program.Need(t, "openssl")
	pytest(t, "-k", "not "+timedPythonTests, "-n", "4", "--dist", "worksteal")
}

func TestThePythonPackageBuildsAndInstallsFromGitOnTheSystemsPython(t *testing.T) {
	t.Parallel()
	program.Need(t, "git")
	python, tools := program.SystemPython(t, "pip"), program.ToolsPython(t)
	repository, site := t.TempDir(), t.TempDir()
	copied := filepath.Join(repository, "clients", "python")
	require.NoError(t, os.CopyFS(copied, os.DirFS(pythonPackage)))
	in(t, repository, "sh", "-c",
		"git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -q --no-verify -m test")
	in(t, site, python, "-m", "pip", "install", "--target", ".",
		"git+file://"+repository+"#subdirectory=clients/python")
	assert.FileExists(t, filepath.Join(site, "coordsvc", "py.typed"))
	built := in(t, copied, tools, "-m", "hatchling", "build")
	assert.Contains(t, built, "-py3-none-any.whl")
	assert.Contains(t, built, ".tar.gz")

	for _, example := range blocks(t, pythonPackage+"/README.md", "python")[:3] { // coroutines, threads, a Worker
		t.Run("", func(t *testing.T) {
			t.Parallel()
			passesWorkerCheck(t, "env", "PYTHONPATH="+site, python, "-W", "error", "-c", string(example))
		})
	}
}
