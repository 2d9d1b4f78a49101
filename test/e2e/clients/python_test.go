//go:build clients

package clients_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
	"github.com/coordsvc/coordsvc/test/timed"
)

const pythonPackage = root + "/clients/python"

func TestThePythonPackagePassesItsOwnTests(t *testing.T) {
	t.Parallel()
	runPythonTests(t, program.NewestPython(t))
}

func TestThePythonPackageWorksOnItsOldestPython(t *testing.T) {
	t.Parallel()
	runPythonTests(t, program.ToolsPython(t))
}

// runPythonTests leaves out the tests that need eventsource-py or a released service.
func runPythonTests(t *testing.T, python string) {
	t.Helper()
	args := []string{"-n", "5", "--dist", "worksteal"}
	if timed.On() {
		args = []string{"-m", "timed"}
	}
	args = append(args, "--ignore=tests/eventsource_py", "--ignore=tests/test_released.py")
	program.Pytest(t, python, args...)
}

func TestThePythonPackageWorksWithEventsource(t *testing.T) {
	t.Parallel()
	python := program.EventsourcePython(t)
	if timed.On() {
		program.Pytest(t, python, "-m", "timed", "--basetemp", inMemory(t), "tests/eventsource_py")
		return
	}
	in(t, pythonPackage, python, "-m", "mypy", "--cache-dir", ".mypy_cache/eventsource")
	program.Pytest(t, python, "-n", "3", "--dist", "worksteal", "tests/eventsource_py",
		"tests/test_examples.py::test_the_examples_of_the_readme_run_and_end_in_silence")
}

func TestThePythonPackageBuildsAndInstallsFromGit(t *testing.T) {
	t.Parallel()
	program.Need(t, "git")
	python, tools := program.Python(t), program.EventsourcePython(t)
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

	examples := blocks(t, pythonPackage+"/README.md", "python")
	for _, example := range [][]byte{examples[0], examples[2], examples[3]} { // a step, threads, a Worker
		t.Run("", func(t *testing.T) {
			t.Parallel()
			passesWorkerCheck(t, "env", "PYTHONPATH="+site, python, "-W", "error", "-c", string(example))
		})
	}
}
