package keyfile

import (
	"bytes"
	"encoding/base64"
	"log/slog"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/state/seal"
)

func line(n byte) string {
	return base64.StdEncoding.EncodeToString(bytes.Repeat([]byte{n}, 32)) + "\n"
}

func TestReread_KeepsTheLastValidKeys(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "keys")
	require.NoError(t, os.WriteFile(path, []byte(line(1)), 0o600))
	f, err := Open(path, slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	for _, step := range []struct{ text, inForce, problem string }{
		{line(2), line(1), "has none of the keys in use"},
		{"none", line(1), "has none of the keys in use"},
		{"", line(1), "holds no key"},
		{line(1), line(1), ""},
		{line(2) + line(1), line(2), ""},
	} {
		require.NoError(t, os.WriteFile(path, []byte(step.text), 0o600))
		f.reread()
		problem, _ := f.Problem()
		assert.Equal(t, step.problem == "", problem == "")
		assert.Contains(t, problem, step.problem)
		want, err := seal.Parse([]byte(step.inForce))
		require.NoError(t, err)
		assert.Equal(t, want.ID(), f.Keys().ID())
	}
}
