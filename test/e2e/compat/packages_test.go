//go:build e2e

package compat

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// plant is a change to a package that breaks programs, and what the check must then report.
type plant struct{ file, old, replacement, report string }

// checkPackage compares the current package with the released one, and then a copy with planted changes.
func checkPackage(t *testing.T, breaks func(dir string) string, current string, plants []plant) {
	t.Helper()
	assert.Empty(t, breaks(current))
	broken := t.TempDir()
	require.NoError(t, os.CopyFS(broken, os.DirFS(current)))
	for _, p := range plants {
		file := filepath.Join(broken, p.file)
		require.NoError(t, os.WriteFile(file, []byte(changed(t, read(t, file), p.old, p.replacement)), 0o600))
	}
	found := breaks(broken)
	for _, p := range plants {
		assert.Contains(t, found, p.report)
	}
}

func TestCompatPythonAPI(t *testing.T) {
	t.Parallel()
	python, released := program.ToolsPython(t), program.Baseline.Source(t, "clients/python/src")
	breaks := func(dir string) string { return run(t, ".", python, "testdata/python_breaks.py", released, dir) }
	checkPackage(t, breaks, program.Path(t, "clients/python/src"), []plant{
		{"coordsvc/__init__.py", "Unreachable", "Error", "coordsvc.Unreachable"},
		{"coordsvc/_share.py", "def progress(", "def advance(", "Share.progress"},
		{"coordsvc/_share.py", "self.index", "self.number", "Share.index can be read"},
		{"coordsvc/_share.py", "def token(", "def epoch(", "Share.token can be read"},
		{"coordsvc/_worker.py", "@serves.setter", "@serves.deleter", "Worker.serves has a setter"},
		{"coordsvc/_elector.py", "ttl: float = 15.0", "ttl: float = 5.0", "Elector.__init__(ttl)"},
		{"coordsvc/_worker.py", "serves:", "names:", "Worker.__init__(serves)"},
		{"coordsvc/webhooks.py", "def verify(", "async def verify(", "verify"},
		{"coordsvc/eventsource.py", "def run_projections(", "def project(", "run_projections"},
	})
}

func TestCompatTypeScriptAPI(t *testing.T) {
	t.Parallel()
	node, tools := program.Need(t, "node"), program.Built(t, "node/node_modules")
	released := program.TypeScriptPackage(t, program.Baseline.Source(t, "clients/typescript"))
	current := program.TypeScriptPackage(t, program.Path(t, "clients/typescript"))
	breaks := func(dir string) string {
		return run(t, ".", node, "testdata/typescript-breaks.cjs", tools, released+"/built/src", dir)
	}
	checkPackage(t, breaks, current+"/built/src", []plant{
		{"index.d.ts", ", Unreachable", "", "Unreachable was removed"},
		{"share.d.ts", "progress(", "advance(", "Share.progress was removed"},
		{"share.d.ts", ", index?: number | undefined, config?: unknown | undefined", "", "Share(2) was removed"},
		{"worker.d.ts", "failed?:", "crashed?:", "Worker.close(0).failed was removed"},
		{"worker.d.ts", "set serves(", "replace(", "the setter of Worker.serves was removed"},
		{"errors.d.ts", "Lost extends CoordsvcError", "Lost extends Error", "Lost extends CoordsvcError was removed"},
		{"elector.d.ts", "ttl?:", "lease?:", "ElectorOptions.ttl was removed"},
		{"run.d.ts", "capacity?:", "capacity:", "RunOptions has an incompatible type"},
		{"verify.d.ts", "secret: string", "secret: number", "verify has an incompatible type"},
		{"worker.d.ts", "drain(", "drain(force: boolean, ", "Worker has an incompatible type"},
	})
}
