package auth

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var created = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)

// newFile returns the path of a file that is not there yet.
func newFile(t *testing.T) string {
	t.Helper()
	return filepath.Join(t.TempDir(), "tokens.yaml")
}

// write writes a file in place.
func write(t *testing.T, path, content string) {
	t.Helper()
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
}

// swap replaces a file by a rename.
func swap(t *testing.T, path, content string) {
	t.Helper()
	write(t, path+".next", content)
	require.NoError(t, os.Rename(path+".next", path))
}

// add appends a token that must be accepted.
func add(t *testing.T, path, name string, scope Scope) string {
	t.Helper()
	token, err := appendToken(path, name, scope, nil, nil, created)
	require.NoError(t, err)
	return token
}

func content(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	require.NoError(t, err)
	return string(text)
}

func appendToken(path, name string, scope Scope, groups, instances []string, now time.Time) (string, error) {
	p := Principal{Name: name, Scope: scope, Groups: groups, Instances: instances}
	return Append(path, Entry{Principal: p, CreatedAt: now})
}
