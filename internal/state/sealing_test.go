package state

import (
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/state/seal"
)

// lead loads the records, and stores at most so many entries. It reports whether one of them ended a change of the key.
func lead(t *testing.T, records map[string][]byte, keys seal.Keys, entries int) (ended bool) {
	t.Helper()
	d := &Draft{State: New()}
	d.Keys = keys
	require.NoError(t, d.Load(maps.Clone(records)))
	d.Number = uint64(100 * d.Audit.Len()) // a record of the audit is named after its entry
	for range entries {
		d.Open(time.Time{})
		d.UseKeys(keys)
		if d.Resealed() {
			d.EndResealing("replica")
			ended = true
		}
		d.Reseal()
		writes := d.Close()
		require.LessOrEqual(t, len(writes), MaxRecords)
		maps.Copy(records, writes)
		maps.DeleteFunc(records, func(_ string, value []byte) bool { return value == nil })
	}
	return ended
}

func TestUseKeys_FinishesAChangeOfTheKeyAfterACrashAtAnyEntry(t *testing.T) {
	t.Parallel()
	a, b := strings.Repeat("a", 64)+"\n", strings.Repeat("b", 64)+"\n"
	for crashAfter := range 4 {
		records := map[string][]byte{"secret/newer/x": []byte(`{"of":"a later version"}`)}
		for i := range 250 {
			records[fmt.Sprint("webhook/", i)] = []byte(`{"secret":"canary"}`)
		}
		unchanged := maps.Clone(records)
		require.False(t, lead(t, records, seal.Keys{}, 10))
		require.Equal(t, unchanged, records, "without keys, the store stays as it is")
		for _, file := range []string{a, b + a, "none\n" + b} {
			keys, err := seal.Parse([]byte(file))
			require.NoError(t, err)
			require.False(t, lead(t, records, keys, crashAfter))
			require.True(t, lead(t, records, keys, 10), "after %d entries", crashAfter)
			assert.False(t, lead(t, records, keys, 10), "it is done once")
			for name, value := range records {
				if name != "secret/newer/x" {
					assert.Equal(t, keys.ID(), seal.IDOf(value), name)
				}
			}
		}
		const changesOfTheKey = 3
		assert.Len(t, records, len(unchanged)+changesOfTheKey, "each has one record in the audit")
		assert.Equal(t, unchanged["secret/newer/x"], records["secret/newer/x"])
	}
}
