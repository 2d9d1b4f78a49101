package app

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestMounts_SayIfAFileWasReplaced(t *testing.T) {
	t.Parallel()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	file := filepath.Join(dir, "secret")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	var tokens, certificate, keys Options
	tokens.AuthFile, certificate.TLS.KeyFile, keys.SecretKeyFile = file, file, file
	for part, o := range map[string]*Options{partTokens: &tokens, partCertificate: &certificate, partKeys: &keys} {
		for _, c := range []struct {
			what, point, later string
			replaced           bool
		}{
			{"it is unchanged", file, "/srv/secret", false},
			{"its directory was renamed", file, "/opt/secret", false},
			{"an editor has saved a new file", file, "/srv/secret//deleted", true},
			{"an editor has kept it as a backup", file, "/srv/secret~", true},
			{"its directory is mounted", dir, "/srv//deleted", false},
		} {
			mount := procfs.MountInfo{MountPoint: c.point}
			table := func() ([]*procfs.MountInfo, error) { return []*procfs.MountInfo{&mount}, nil }
			mountFrom := func(source string) { mount.Root = source }
			mountFrom("/srv/secret")
			var log strings.Builder
			m := findMounts(o, table, slog.New(slog.NewTextHandler(&log, nil)))
			mountFrom(c.later)
			m.check()
			m.check()
			if problem, _ := m.problem(part); c.replaced {
				assert.Contains(t, problem, "can no longer see it", "%s: %s", part, c.what)
				assert.Equal(t, 1, strings.Count(log.String(), "a mounted file was replaced"), "%s: %s", part, c.what)
			} else {
				assert.Empty(t, problem, "%s: %s", part, c.what)
			}
			mountFrom("/srv/secret")
			m.check()
			problem, _ := m.problem(part)
			assert.Empty(t, problem, "%s has its name back", part)
		}
	}
}
