//go:build e2e

package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestARestoreChangesNothingIfTheFileIsCutOrTheStoreIsInUse(t *testing.T) {
	t.Parallel()
	dir, file := t.TempDir(), filepath.Join(t.TempDir(), "coordsvc.backup")
	s := serve(t, dir)
	s.prints("store", "backup", file)
	info, err := os.Stat(file)
	require.NoError(t, err)
	assert.Equal(t, os.FileMode(0o600), info.Mode())
	s.call(http.StatusOK, http.MethodPut, defaultWorkload, object{"subscriptions": []string{"later"}})
	refused := func(cause string, more ...string) {
		got := operate(t, "", append([]string{"store", "restore", file, "--data-dir", dir}, more...)...)
		assert.Equal(t, 1, got.code)
		assert.Contains(t, got.err, cause)
	}
	refused("in use", "--replace")
	s.terminate()
	refused("--replace")
	require.NoError(t, os.Truncate(file, info.Size()-1))
	refused("cut short", "--replace")
	serve(t, dir).get(defaultWorkload)
}
