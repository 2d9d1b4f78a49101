//go:build e2e

package clients_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

// claimingWorkers take work over by claims.
var claimingWorkers = map[string]func(*testing.T) command{
	"Go": func(t *testing.T) command {
		t.Helper()
		return plain(goWorker.path(t, "worker"))
	},
	"agent": func(t *testing.T) command {
		t.Helper()
		python, agent := program.SystemPython(t), program.Current(t)
		return func(server, id string) []string {
			return []string{
				agent, "agent", "--server", server, "--instance-id", id, "--stop-on-lost", "--",
				python, "testdata/agent_child.py", server, id,
			}
		}
	},
	"generated Python": func(t *testing.T) command {
		t.Helper()
		return plain(onGeneratedPython(t, "handover.py"))
	},
	"generated TypeScript": func(t *testing.T) command {
		t.Helper()
		return plain(onGeneratedTypeScript(t, "handover.js"))
	},
}

func onGeneratedPython(t *testing.T, name string) (interpreter, script string) {
	t.Helper()
	program.Need(t, "java")
	program.Built(t, "generators/python")
	return program.SystemPython(t), generatedPython.path(t, name)
}

func onGeneratedTypeScript(t *testing.T, name string) (interpreter, script string) {
	t.Helper()
	program.Need(t, "npx")
	program.Built(t, "generators/typescript/node_modules")
	return program.Need(t, "node"), generatedTypeScript.path(t, "built/"+name)
}

// These measure how long a handover takes. So the parallel tests wait, and only two run at a time.
func TestHandover(t *testing.T) {
	t.Run("Python package", func(t *testing.T) {
		t.Parallel()
		pytest(t, "-k", timedPythonTests, "--basetemp", inMemory(t))
	})
	t.Run("others", func(t *testing.T) {
		t.Parallel()
		for name, worker := range claimingWorkers {
			t.Run(name, func(t *testing.T) { checkHandover(t, worker(t)) })
		}
		t.Run("busy Go", func(t *testing.T) {
			checkHandover(t, plain("env", "FINISHING=200ms", goWorker.path(t, "worker")))
		})
	})
}

func TestWorkerCheckPassesTheWorkersThatClaim(t *testing.T) {
	t.Parallel()
	for name, worker := range claimingWorkers {
		if name == slowToStart {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			passesWorkerCheck(t, append(worker(t)("{server}", "checked"), "s")...)
		})
	}
}

// slowToStart needs a second of processor time for its imports. Beside all other checks, its start can time out.
const slowToStart = "generated Python"

func TestWorkerCheckPassesTheWorkerThatIsSlowToStart(t *testing.T) {
	passesWorkerCheck(t, append(claimingWorkers[slowToStart](t)("{server}", "checked"), "s")...)
}

func TestAGeneratedTypeScriptClientLivesAWholeLife(t *testing.T) {
	t.Parallel()
	node, script := onGeneratedTypeScript(t, "life.js")
	require.Contains(t, in(t, ".", node, script, serve(t)), "a whole life")
}

func TestAGeneratedPythonClientLivesAWholeLife(t *testing.T) {
	t.Parallel()
	python, script := onGeneratedPython(t, "life.py")
	require.Contains(t, in(t, ".", python, script, serve(t)), "a whole life")
}
