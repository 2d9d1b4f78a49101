//go:build clients

package clients_test

import (
	"maps"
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
		python, agent := program.Python(t), program.Current(t)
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
	return program.Python(t), generatedPython.path(t, name)
}

func onGeneratedTypeScript(t *testing.T, name string) (interpreter, script string) {
	t.Helper()
	program.Need(t, "npx")
	program.Built(t, "generators/typescript/node_modules")
	return program.Need(t, "node"), generatedTypeScript.path(t, "built/"+name)
}

func TestHandover(t *testing.T) {
	t.Parallel()
	workers := maps.Clone(claimingWorkers)
	workers["busy Go"] = func(t *testing.T) command {
		t.Helper()
		return plain("env", "FINISHING=200ms", goWorker.path(t, "worker"))
	}
	for name, worker := range workers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			checkHandover(t, worker(t))
		})
	}
}

func TestWorkerCheckPassesTheWorkersThatClaim(t *testing.T) {
	t.Parallel()
	for name, worker := range claimingWorkers {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			passesWorkerCheck(t, append(worker(t)("{server}", "checked"), "s")...)
		})
	}
}

func TestAGeneratedTypeScriptClientLivesAWholeLife(t *testing.T) {
	t.Parallel()
	node, script := onGeneratedTypeScript(t, "life.js")
	require.Contains(t, in(t, ".", node, script, serve(t, briefly)), "a whole life")
}

func TestAGeneratedPythonClientLivesAWholeLife(t *testing.T) {
	t.Parallel()
	python, script := onGeneratedPython(t, "life.py")
	require.Contains(t, in(t, ".", python, script, serve(t, briefly)), "a whole life")
}
