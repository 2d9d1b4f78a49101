package coordsvc_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// If an example needs more lines, the package lacks a call.
func TestExamplesNeedFewLinesForCoordination(t *testing.T) {
	t.Parallel()
	for name, example := range map[string]struct {
		file, pattern string
		most          int
	}{
		"the poller's calls": {"deploy/examples/python/poller.py", `(?m)^(import coordsvc|.*coordsvc\.\w+\(.*)\n`, 3},
		"the rooms' routing": {"deploy/examples/rooms/server.mjs", `(?ms)^async function forward\(.*?^}\n`, 8},
	} {
		source, err := os.ReadFile(example.file)
		require.NoError(t, err)
		found := regexp.MustCompile(example.pattern).FindAllString(string(source), -1)
		lines := strings.Count(strings.Join(found, ""), "\n")
		assert.Positive(t, lines, name)
		assert.LessOrEqual(t, lines, example.most, name)
	}
}
