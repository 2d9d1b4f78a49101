package kubernetes

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
)

func FuzzReplay(f *testing.F) {
	log := appendWrites(nil, map[string][]byte{"a": []byte("1"), "empty": {}, "gone": nil})
	for n := range len(log) + 1 {
		f.Add(log[:n])
	}
	f.Add([]byte("\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"))
	f.Fuzz(func(t *testing.T, log []byte) {
		records, err := replay(log)
		if err != nil {
			require.ErrorIs(t, err, ledger.ErrCorrupt)
			return
		}
		again, err := replay(appendWrites(nil, records))
		require.NoError(t, err)
		require.Equal(t, records, again)
	})
}

// Stored logs have this form.
func TestAppendWritesKeepsItsFormat(t *testing.T) {
	t.Parallel()
	log := appendWrites(nil, map[string][]byte{"c": nil, "b": {}, "a": []byte("12")})
	assert.Equal(t, "\x02a\x0312"+"\x02b\x01"+"\x02c\x00", string(log))
}

func TestValidCluster(t *testing.T) {
	t.Parallel()
	for name, valid := range map[string]bool{
		"coordsvc": true, "team-a.coordsvc": true, strings.Repeat("a", 200): true,
		strings.Repeat("a", 201): false, "": false, "Orders": false, "a_b": false, "a..b": false, "a.": false,
		"a/b": false, "a?watch": false, "a\n": false,
	} {
		assert.Equal(t, valid, ValidCluster(name), name)
	}
}
