//go:build e2e

package clients_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestTheTypeScriptPackagePassesItsOwnTestsAndInstallsFromItsArchive(t *testing.T) {
	coordsvc, err := program.Coordsvc()
	require.NoError(t, err)
	dir, project := t.TempDir(), t.TempDir()
	in(t, root+"/clients/typescript", "cp", "-R", "src", "test", "package.json", "package-lock.json", "tsconfig.json",
		"README.md", dir)
	in(t, dir, "npm", "ci", "--no-audit", "--no-fund", "--ignore-scripts")
	in(t, dir, "env", "COORDSVC_BINARY="+coordsvc, "npm", "test")
	in(t, dir, "npm", "pack", "--ignore-scripts", "--pack-destination", project)
	in(t, project, "sh", "-c", "echo {} >package.json && npm install --no-audit --no-fund ./coordsvc-*.tgz")

	t.Parallel()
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
