//go:build clients

package clients_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
	"github.com/coordsvc/coordsvc/test/timed"
)

func compiledTypeScript(t *testing.T) (dir string) {
	t.Helper()
	program.Need(t, "npm")
	program.Built(t, "node/node_modules")
	return typeScriptPackage.path(t, ".")
}

// The preparation has run "pretest".
func TestTheTypeScriptPackagePassesItsOwnTests(t *testing.T) {
	t.Parallel()
	t.Log("real durations count:", timed.On())
	program.Need(t, "openssl")
	in(t, compiledTypeScript(t), "env", "COORDSVC_BINARY="+program.Current(t), "npm", "test", "--ignore-scripts")
}

func TestTheTypeScriptPackageInstallsFromItsArchive(t *testing.T) {
	t.Parallel()
	dir, project := compiledTypeScript(t), t.TempDir()
	in(t, dir, "npm", "pack", "--ignore-scripts", "--pack-destination", project)
	in(t, project, "sh", "-c", "echo {} >package.json && npm install --no-audit --no-fund ./coordsvc-*.tgz")

	// A CommonJS project, by both of TypeScript's rules for finding modules, and without Node's require of ES modules.
	require.NoError(t, os.WriteFile(project+"/main.ts", []byte(`import { run } from "coordsvc"; console.log(typeof run);`), 0o600))
	tools := program.Built(t, "node/node_modules")
	for _, module := range []string{"commonjs", "node16"} {
		in(t, project, "node", tools+"/typescript/bin/tsc", "--module", module, "--target", "es2022", "--strict",
			"--skipLibCheck", "--typeRoots", tools+"/@types", "main.ts")
		require.Equal(t, "function\n", in(t, project, "node", "main.js"))
	}
	require.Contains(t, in(t, project, "node", "-p", `require.resolve("coordsvc")`), "/commonjs/")

	examples := blocks(t, dir+"/README.md", "js")
	for _, example := range [][]byte{examples[0], examples[2]} { // a step, and a Worker
		t.Run("", func(t *testing.T) {
			t.Parallel()
			file, err := os.CreateTemp(project, "*.mjs")
			require.NoError(t, err)
			_, err = file.Write(example)
			require.NoError(t, err)
			require.NoError(t, file.Close())
			passesWorkerCheck(t, "node", file.Name())
		})
	}
}
