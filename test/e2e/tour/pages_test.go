//go:build e2e

package tour_test

import (
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/test/program"
)

func TestPageShowsWhatItsCommandsPrint(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"curl", "openssl", "perl", "python3"} {
		program.Need(t, name)
	}
	names := []string{"README.md", "clients/python/README.md"}
	for _, pattern := range []string{"docs/*.md", "docs/*/*.md"} {
		found, err := fs.Glob(os.DirFS(root), pattern)
		require.NoError(t, err)
		names = append(names, found...)
	}
	needEngines := []string{"docs/run/replicas.md", "docs/run/kubernetes.md", "docs/run/consul-and-rabbitmq.md"}
	for _, name := range names {
		text := page(t, name)
		hasChecks := strings.Contains(text, "\n```console\n") || strings.Contains(text, "\n<!-- test: ")
		if hasChecks && !slices.Contains(needEngines, name) {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				play(t, name, "")
			})
		}
	}
}
