//go:build e2e && engines && compat

package e2e

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestAWrongKeyStopsTheStartUntilTheStoreIsDecrypted(t *testing.T) {
	t.Parallel()
	dir, keys, key := t.TempDir(), filepath.Join(t.TempDir(), "keys"), newKey()
	withKeys := func(lines ...string) []string { return []string{"--secret-key-file", writeKeys(t, keys, lines...)} }
	s := serve(t, dir, withKeys(key)...)
	hooks := newReceiver(t)
	hooks.register(s, "peer.joined")
	backup := filepath.Join(t.TempDir(), "backup")
	s.prints("store", "backup", backup)
	s.terminate()

	restore := []string{"store", "restore", backup, "--data-dir", dir, "--replace"}
	for cause, args := range map[string][]string{
		"--secret-key-file must have that key, but is not set": nil,
		"--secret-key-file must have that key, but has":        withKeys(newKey()),
		"secret-key-file: open":                                {"--secret-key-file", keys + ".gone"},
	} {
		_, err := tryServe(t, dir, args...)
		require.ErrorContains(t, err, cause)
		assert.Contains(t, operate(t, "", slices.Concat(restore, args)...).err, cause)
	}
	copied := operate(t, "", slices.Concat([]string{
		"store", "copy", "--from", "embedded", "--to", "postgres", "--data-dir", dir, "--postgres-url", postgresURL(t),
		"--to-cluster", fmt.Sprint("wrong-key-", time.Now().UnixNano()),
	}, withKeys(newKey()))...)
	assert.Contains(t, copied.err, "--secret-key-file must have that key, but has")
	restored := operate(t, "", slices.Concat(restore, withKeys(key))...)
	require.Zero(t, restored.code, restored.err)

	s = serve(t, dir, withKeys("none", key)...)
	s.awaitLogged(resealed, 1)
	s.terminate()
	s = serve(t, dir)
	s.beat("w", nil)
	eventually(t, "a signed delivery arrives", func() bool { return len(hooks.deliveries("peer.joined")) > 0 })
	s.terminate()
	assert.EqualValues(t, 1, serve(t, dir).get("/v1/audit?action=webhook.create")["total"])
}

func TestStoreCopyMovesAReleasedStoreThroughAllThree(t *testing.T) {
	t.Parallel()
	dir, cluster := t.TempDir(), fmt.Sprintf("copy-%d", time.Now().UnixNano())
	archive := program.Format2.Recorded(t, "file-store.tar.gz")
	unpack := exec.CommandContext(t.Context(), "tar", "-xzf", archive, "-C", dir)
	require.NoError(t, unpack.Run())
	where := map[string][]string{
		"embedded": nil, "postgres": {"--postgres-url", postgresURL(t)},
		"consul": {"--consul-addr", consulOf(t).Addr(1)},
	}
	start := func(store string) *service {
		flags := []string{"--cluster", cluster, "--leader-wait", "1m", "--postgres-lease", "6s"}
		return serve(t, dir, slices.Concat(where[store], timeless, flags)...)
	}
	copyStore := func(from, to string, more ...string) (string, int) {
		cmd := command(t.Context(), slices.Concat([]string{
			"store", "copy", "--from", from, "--to", to, "--cluster", cluster, "--data-dir", dir,
		}, where["postgres"], where["consul"], more)...)
		out, _ := cmd.CombinedOutput() // the code tells
		return string(out), cmd.ProcessState.ExitCode()
	}
	refused := func(want string, code int, from, to string) {
		out, got := copyStore(from, to)
		assert.Contains(t, out, want)
		assert.Equal(t, code, got, out)
	}
	refused("is not a store", 2, "embedded", "mysql")
	refused("the same store", 2, "consul", "consul")
	refused("holds nothing", 1, "postgres", "consul")

	s, from := start("embedded"), "embedded"
	refused("in use", 1, from, "postgres")
	for i, to := range []string{"postgres", "consul", "embedded"} {
		token, before, epoch := s.token(identity(i)), contents(s, program.Format2), epochOf(s)
		var more []string
		if to == "consul" {
			refused("stop all replicas", 1, from, to)
			s.kill() // its lease is longer than the default
		} else {
			s.terminate()
		}
		if to == "embedded" {
			refused("--replace", 1, from, to)
			more = []string{"--replace"}
		}
		out, code := copyStore(from, to, more...)
		require.Zero(t, code, out)
		s, from = start(to), to
		assert.Equal(t, before, contents(s, program.Format2), to)
		assert.Greater(t, epochOf(s), max(epoch, token))
		s.awaitLogged(`"action":"store.copy"`, 1)
		copies := s.get("/v1/audit?action=store.copy")
		assert.EqualValues(t, i+1, copies["total"])
		assert.Contains(t, fmt.Sprint(items(t, copies)[0]["changes"]), "after:map[cluster:"+cluster+" store:"+to+"]")
	}
}
