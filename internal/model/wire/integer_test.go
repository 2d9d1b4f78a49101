package wire

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestParseInteger(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]int64{
		"3": 3, "3.0": 3, "-3.000": -3, "-0.0": 0, "3e2": 300, "1.2E7": 12_000_000, "300e-2": 3,
		"9007199254740993.0": 1<<53 + 1, "9223372036854775807.0": 1<<63 - 1,
	} {
		got, err := parseInteger(text)
		require.NoError(t, err, text)
		assert.Equal(t, want, got, text)
	}
	for _, text := range []string{
		"3.5", "3.0000000000000000001", "1e-1", "9223372036854775808", "1e19", "1e999999999", "1e-999999999",
		strings.Repeat("1", 1<<20),
	} {
		_, err := parseInteger(text)
		assert.Error(t, err, "%.30s", text)
	}
}
