package api

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/state/seal"
)

// startAtBackup starts a service on a release's backup, at the time when that backup was taken.
func startAtBackup(t *testing.T, release string) *harness {
	t.Helper()
	file, err := os.Open(release + "/store.backup")
	require.NoError(t, err)
	backup, err := ledger.ReadBackup(file)
	require.NoError(t, err)
	require.NoError(t, file.Close())
	text, err := os.ReadFile(release + "/secret-key")
	require.NoError(t, err)
	keys, err := seal.Parse(text)
	require.NoError(t, err)

	time.Sleep(time.Until(backup.TakenAt))
	return startInBubble(t, setup{service: func(o *coordinator.Options) {
		o.Keys = func() seal.Keys { return keys }
		from, to := ledger.CopySide{Store: backup, Keys: keys}, ledger.CopySide{Store: o.Store, Keys: keys}
		_, err := ledger.Copy(t.Context(), from, to, false)
		require.NoError(t, err)
	}})
}

// Former values expire, so the end-to-end tests of recorded stores cannot rely on them.
func TestUndo_RestoresTheFormerValuesOfEveryRelease(t *testing.T) {
	t.Parallel()
	const accounts = "/v1/workloads/accounts"
	exports, _ := filepath.Glob("../../testdata/released/*/export.json") // exports came with former values
	require.NotEmpty(t, exports)
	for _, export := range exports {
		synctest.Test(t, func(t *testing.T) {
			h := startAtBackup(t, filepath.Dir(export))
			body := func(path string) string { return string(h.want(http.StatusOK, "GET", accounts+path, nil).body) }
			h.want(http.StatusOK, "PATCH", accounts+"/subscriptions", fields{"put": []fields{{"subscription": "a-2"}}})
			for _, name := range []string{"a-1", "a-2"} {
				h.want(http.StatusOK, "POST", accounts+"/former-checkpoints/undo",
					fields{"pattern": name, "earlier": name == "a-1"})
			}
			assert.Contains(t, body("/checkpoints/a-1"), `{"page":5000}`, export)
			assert.Contains(t, body("/checkpoints/a-2"), `"ü"`, export)
			assert.Contains(t, body("/subscriptions/a-2"), "unpaid", export)
		})
	}
}
