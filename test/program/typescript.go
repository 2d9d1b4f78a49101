package program

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TypeScriptPackage compiles a version of clients/typescript into a temporary directory, and returns that.
func TypeScriptPackage(tb testing.TB, source string) string {
	tb.Helper()
	tools := Built(tb, "node/node_modules")
	dir := tb.TempDir()
	compile := exec.CommandContext(tb.Context(), Need(tb, "node"), tools+"/typescript/bin/tsc", //nolint:gosec // the paths are the checkout's
		"--project", source, "--rootDir", source, "--typeRoots", filepath.Join(tools, "@types"),
		"--outDir", filepath.Join(dir, "built"))
	if out, err := compile.CombinedOutput(); err != nil {
		tb.Fatalf("compile %s: %v\n%s", source, err, out)
	}
	if err := os.Symlink(filepath.Join(source, "package.json"), filepath.Join(dir, "package.json")); err != nil {
		tb.Fatal(err)
	}
	return dir
}
