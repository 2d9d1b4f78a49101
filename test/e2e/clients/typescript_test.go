//go:build e2e

package clients_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

func compiledTypeScript(t *testing.T) (dir string) {
	t.Helper()
	program.Need(t, "npm")
	program.Built(t, "node/node_modules")
	return typeScriptPackage.path(t, ".")
}

// Some of them measure a handover, so no other test runs meanwhile. The preparation has run "pretest".
func TestTheTypeScriptPackagePassesItsOwnTests(t *testing.T) {
	program.Need(t, "openssl")
	in(t, compiledTypeScript(t), "env", "COORDSVC_BINARY="+program.Current(t), "npm", "test", "--ignore-scripts")
}

func TestTheTypeScriptPackageInstallsFromItsArchive(t *testing.T) {
	t.Parallel()
	dir, project := compiledTypeScript(t), t.TempDir()
	in(t, dir, "npm", "pack", "--ignore-scripts", "--pack-destination", project)
	in(t, project, "sh", "-c", "echo {} >package.json && npm install --no-audit --no-fund ./coordsvc-*.tgz")

	for _, example := range blocks(t, dir+"/README.md", "js")[:2] { // run, and a Worker
		t.Run("", func(t *testing.T) {
			file, err := os.CreateTemp(project, "*.mjs")
			require.NoError(t, err)
			_, err = file.Write(example)
			require.NoError(t, err)
			require.NoError(t, file.Close())
			passesWorkerCheck(t, "node", file.Name())
		})
	}
}
