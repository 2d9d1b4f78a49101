//go:build e2e

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// `make kubernetes-check` runs the script with the real programs. Here they are stand-ins, to reach each exit code.
func TestAwaitRolloutUndoesOnlyAFailingVersionAndKeepsTheExitCode(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		code              int
		overtaken, undoes bool
	}{{code: 0}, {code: 3}, {code: 4}, {code: 5}, {code: 6, undoes: true}, {code: 6, overtaken: true}} {
		dir := t.TempDir()
		meanwhile := map[bool]string{false: "", true: "echo 8 >revision;"}[c.overtaken]
		for name, text := range map[string]string{
			"revision": "7",
			"programs": `kubectl() { case $* in *undo*) echo undone;; *history*) echo abc;; *) cat revision;; esac; }
				coordsvc() { echo "$*"; ` + meanwhile + " return " + strconv.Itoa(c.code) + "; }",
		} {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		script, err := filepath.Abs("../../deploy/examples/kubernetes/await-rollout")
		require.NoError(t, err)
		cmd := exec.CommandContext(t.Context(), script, "shop", "worker", "orders", "--wait-timeout", "1m")
		cmd.Dir = dir
		cmd.Env = append(os.Environ(), "BASH_ENV=./programs")
		out, _ := cmd.CombinedOutput() // the code tells
		assert.Equal(t, c.code, cmd.ProcessState.ExitCode(), "%s", out)
		assert.Contains(t, string(out), "workload wait orders --version abc --wait-timeout 1m")
		assert.Equal(t, c.undoes, strings.Contains(string(out), "undone"), c)
	}
}
