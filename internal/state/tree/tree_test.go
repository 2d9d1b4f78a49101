package tree

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCopy_SeesNoLaterWriteOfEitherSide(t *testing.T) {
	var counts Counts
	empty := counts.Copy()
	counts.Set("both", 1)
	copied := counts.Copy()
	counts.Set("both", 2)
	copied.Set("copy", 3)

	assert.Zero(t, empty.Len())
	assert.Equal(t, map[string]int{"both": 2}, maps.Collect(counts.Scan))
	assert.Equal(t, map[string]int{"both": 1, "copy": 3}, maps.Collect(copied.Scan))
}

func TestSet_ReadsWithoutAnAllocationOrAWrite(t *testing.T) {
	var empty, filled Set
	filled.Insert("a")
	for want, set := range []*Set{&empty, &filled} {
		assert.Zero(t, testing.AllocsPerRun(10, func() {
			seen := 0
			set.Ascend("", func(string) bool { seen++; return true })
			if seen != want || set.Len() != want || set.Contains("b") {
				t.Errorf("a set of %d keys yields %d", want, seen)
			}
		}))
	}
	assert.Zero(t, empty, "readers share it without a lock")
}
