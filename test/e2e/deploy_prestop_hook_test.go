//go:build e2e

package e2e

import (
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The kubelet runs a hook's arguments as they are, and sends SIGTERM only after it.
func TestPreStopHookOfTheManualDrainsThePodAndReturns(t *testing.T) {
	t.Parallel()
	s := serve(t, t.TempDir())
	s.beat("pod-1", object{"group": "orders"})
	args := quoted(t, "docs/integrate/clients.md", `command: \[(\S+), (\S+), '(.*)'\]`)
	hook := exec.CommandContext(t.Context(), args[0], args[1:]...)
	hook.Env = []string{"PATH=" + filepath.Dir(binary), "HOSTNAME=pod-1", "COORDSVC_SERVER=" + s.url}
	out, err := hook.CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.Equal(t, "draining", s.get("/v1/peers/pod-1?group=orders")["status"])
}
