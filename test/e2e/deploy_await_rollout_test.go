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
		meanwhile := map[bool]string{false: "", true: "echo 8 >revision;"}[c.overtaken]
		standIn := `coordsvc() { echo "$*"; ` + meanwhile + " return " + strconv.Itoa(c.code) + "; }"
		got := awaitRollout(t, "abc", standIn, "orders", "--wait-timeout", "1m")
		assert.Equal(t, c.code, got.code, got.err)
		assert.Contains(t, got.out, "workload wait orders --version abc --wait-timeout 1m")
		assert.Equal(t, c.undoes, strings.Contains(got.out, "undone"), c)
	}
}

// awaitRollout runs the script with a stand-in for kubectl, which prints "undone" for an undo. coordsvc is the
// definition of a shell function with that name.
func awaitRollout(t *testing.T, version, coordsvc string, args ...string) operated {
	t.Helper()
	dir := t.TempDir()
	kubectl := `kubectl() { case $* in *undo*) echo undone;; *history*) echo ` + version + ";; *) cat revision;; esac; }"
	for name, text := range map[string]string{"revision": "7", "programs": kubectl + "\n" + coordsvc} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
	script, err := filepath.Abs("../../deploy/examples/kubernetes/await-rollout")
	require.NoError(t, err)
	var out, said strings.Builder
	cmd := exec.CommandContext(t.Context(), script, append([]string{"shop", "worker"}, args...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, &out, &said
	cmd.Env = append(os.Environ(), "BASH_ENV=./programs")
	_ = cmd.Run() // the code tells
	return operated{out.String(), said.String(), cmd.ProcessState.ExitCode()}
}
