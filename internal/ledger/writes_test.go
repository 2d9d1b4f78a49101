package ledger

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func FuzzReplay(f *testing.F) {
	log := AppendWrites(nil, map[string][]byte{"a": []byte("1"), "empty": {}, "gone": nil})
	for n := range len(log) + 1 {
		f.Add(log[:n])
	}
	f.Add([]byte("\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01"))
	f.Fuzz(func(t *testing.T, log []byte) {
		records, err := Replay(log)
		if err != nil {
			require.ErrorIs(t, err, ErrCorrupt)
			return
		}
		again, err := Replay(AppendWrites(nil, records))
		require.NoError(t, err)
		require.Equal(t, records, again)
	})
}

// Stored logs have this form.
func TestAppendWritesKeepsItsFormat(t *testing.T) {
	t.Parallel()
	log := AppendWrites(nil, map[string][]byte{"c": nil, "b": {}, "a": []byte("12")})
	assert.Equal(t, "\x02a\x0312"+"\x02b\x01"+"\x02c\x00", string(log))
}
