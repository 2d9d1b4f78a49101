//go:build e2e

package clients_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

const pythonPackage = root + "/clients/python"

// toolsPython is the one that scripts/install-python makes.
func toolsPython(t *testing.T) string {
	t.Helper()
	path, err := filepath.Abs(root + "/bin/python/bin/python")
	require.NoError(t, err)
	return path
}

func TestThePythonPackagePassesItsOwnTests(t *testing.T) {
	coordsvc, err := program.Coordsvc()
	require.NoError(t, err)
	pytest := []string{"COORDSVC_BINARY=" + coordsvc, toolsPython(t), "-m", "pytest", "-q", "-p", "no:cacheprovider"}
	// These measure how long a handover takes, so the others must not compete for the processor.
	const timed = "after_kill_and"
	t.Log(in(t, pythonPackage, "env", append(pytest, "-k", timed)...))
	t.Log(in(t, pythonPackage, "env", append(pytest, "-k", "not "+timed, "-n", "5", "--dist", "worksteal")...))
}

func TestThePythonPackageBuildsAndInstallsFromGitOnTheSystemsPython(t *testing.T) {
	t.Parallel()
	repository, site := t.TempDir(), t.TempDir()
	copied := filepath.Join(repository, "clients", "python")
	require.NoError(t, os.CopyFS(copied, os.DirFS(pythonPackage)))
	in(t, repository, "sh", "-c",
		"git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -q --no-verify -m test")
	in(t, site, "/usr/bin/python3", "-m", "pip", "install", "--target", ".",
		"git+file://"+repository+"#subdirectory=clients/python")
	assert.FileExists(t, filepath.Join(site, "coordsvc", "py.typed"))
	built := in(t, copied, toolsPython(t), "-m", "hatchling", "build")
	assert.Contains(t, built, "-py3-none-any.whl")
	assert.Contains(t, built, ".tar.gz")

	for _, example := range blocks(t, pythonPackage+"/README.md", "python")[:3] { // coroutines, threads, a Worker
		t.Run("", func(t *testing.T) {
			passesWorkerCheck(t, "env", "PYTHONPATH="+site, "/usr/bin/python3", "-W", "error", "-c", string(example))
		})
	}
}
