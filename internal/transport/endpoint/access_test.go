package endpoint

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFollow_KeepsTheLastLoginOfTheSameServer(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	var inFile string
	read := func() (string, error) { return inFile, nil }
	newest := ReloadingURL("redis://first@a", read, slog.New(slog.NewTextHandler(&log, nil)))
	for _, inFile = range []string{"redis://second@a,b", "", "redis://third@c", "redis://third@c"} {
		assert.Equal(t, "redis://second@a,b", newest(), inFile)
	}
	assert.Equal(t, 1, strings.Count(log.String(), "other hosts"))
}
