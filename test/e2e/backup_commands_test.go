//go:build e2e

package e2e

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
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

func TestABackupPassesThroughAPipe(t *testing.T) {
	t.Parallel()
	s, dir := serve(t, t.TempDir()), t.TempDir()
	s.call(http.StatusOK, http.MethodPut, defaultWorkload, object{"subscriptions": []string{"kept"}})
	backup := operate(t, s.url, "store", "backup", "-")
	require.Zero(t, backup.code, backup.err)
	restore := command(t.Context(), "store", "restore", "-", "--data-dir", dir)
	restore.Stdin = strings.NewReader(backup.out)
	out, err := restore.CombinedOutput()
	require.NoError(t, err, "%s", out)
	assert.Equal(t, []any{"kept"}, serve(t, dir).get(defaultWorkload)["subscriptions"])

	whole := s.fetch("/v1/backup", nil).text
	cut := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, whole[:len(whole)-1])
	}))
	defer cut.Close()
	backup = operate(t, cut.URL, "store", "backup", "-", "--retries", "0")
	assert.NotZero(t, backup.code)
	assert.Contains(t, backup.err, "cut short")
	assert.Empty(t, backup.out)
}

func TestARestoreNamesSourceAndTargetAndWorksWithoutALostKey(t *testing.T) {
	t.Parallel()
	dir, file := t.TempDir(), filepath.Join(t.TempDir(), "backup")
	key := writeKeys(t, filepath.Join(t.TempDir(), "key"), newKey())
	s := serve(t, t.TempDir(), "--secret-key-file", key, "--cluster", "production")
	newReceiver(t).register(s, "peer.joined")
	s.beat("a", nil)
	s.call(http.StatusOK, http.MethodPut, defaultWorkload, object{"subscriptions": []string{"kept"}})
	s.prints("store", "backup", file)

	got := operate(t, "", "store", "restore", file, "--data-dir", dir, "--cluster", "staging")
	assert.Equal(t, 1, got.code)
	assert.Contains(t, got.out, `Source: cluster "production", embedded store, as of 2`)
	assert.Contains(t, got.out, `Target: cluster "staging", embedded store in `+dir)
	assert.Contains(t, got.err, "differs from the backup's")
	assert.Contains(t, got.err, "--skip-encrypted")

	got = operate(t, "", "store", "restore", file, "--data-dir", dir, "--cluster", "production", "--skip-encrypted")
	require.Zero(t, got.code, got.err)
	assert.NotContains(t, got.err, "differs")
	assert.Contains(t, got.err, "left out as encrypted: 1 webhooks")
	restored := serve(t, dir, "--cluster", "production")
	assert.Equal(t, []any{"kept"}, restored.get(defaultWorkload)["subscriptions"])
	assert.Empty(t, restored.get("/v1/webhooks")["items"])
	restored.get("/v1/audit")
}

func TestStoreCheckReadsARunningOrAStoppedStore(t *testing.T) {
	t.Parallel()
	dir, key := t.TempDir(), writeKeys(t, filepath.Join(t.TempDir(), "key"), newKey())
	s := serve(t, dir, "--secret-key-file", key)
	s.prints("workload", "add", "g", "t-{1..7}")
	s.post(http.StatusCreated, "/v1/webhooks", object{"url": "http://127.0.0.1:1/", "format": "slack"})
	last := program.Baseline().Commit()
	fits := last + " can run this store."
	assert.Equal(t, fits, s.prints("store", "check", "--for", last[:7]))
	s.terminate()
	got := operate(t, "", "store", "check", "--for", last, "--data-dir", dir, "--secret-key-file", key)
	assert.Equal(t, fits+"\n", got.out, got.err)

	got = operate(t, "", "store", "check", "--for", program.Baseline().Previous().Commit())
	assert.Equal(t, 2, got.code)
	assert.Contains(t, got.err, "can be rolled back only to "+last)
}
