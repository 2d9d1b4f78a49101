package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestInstall_TheProgramIsInstalledInPlaceOfWhatWasThere(t *testing.T) {
	self, err := os.Executable()
	require.NoError(t, err)
	want, err := os.ReadFile(self)
	require.NoError(t, err)
	to := filepath.Join(t.TempDir(), "coordsvc")
	for range 2 {
		require.NoError(t, os.WriteFile(to, []byte("an older one"), 0o600))
		code, out, errOut := execute(t, nil, "install", to)
		require.Equal(t, exitOK, code, errOut)
		assert.Equal(t, to+"\n", out)
		got, err := os.ReadFile(to)
		require.NoError(t, err)
		assert.True(t, bytes.Equal(want, got), "it is another file")
		info, err := os.Stat(to)
		require.NoError(t, err)
		assert.Equal(t, os.FileMode(0o755), info.Mode().Perm())
	}
	entries, err := os.ReadDir(filepath.Dir(to))
	require.NoError(t, err)
	assert.Len(t, entries, 1, "nothing is left beside it")
}

func TestInstall_AnInstallationThatFailsLeavesNothingBehind(t *testing.T) {
	dir := t.TempDir()
	occupied := filepath.Join(dir, "occupied")
	require.NoError(t, os.MkdirAll(filepath.Join(occupied, "child"), 0o755))
	for _, to := range []string{filepath.Join(dir, "missing", "coordsvc"), occupied} {
		code, _, errOut := execute(t, nil, "install", to)
		assert.Equal(t, exitFailed, code)
		assert.Contains(t, errOut, "install "+to)
	}
	entries, err := os.ReadDir(dir)
	require.NoError(t, err)
	assert.Len(t, entries, 1)
	code, _, _ := execute(t, nil, "install")
	assert.Equal(t, exitUsage, code)
}
