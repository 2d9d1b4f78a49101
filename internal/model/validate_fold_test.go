package model

import (
	"slices"
	"testing"
)

func TestFoldDuplicates(t *testing.T) {
	for _, tt := range []struct{ in, want []string }{
		{nil, nil},
		{[]string{}, []string{}},
		{[]string{"a"}, []string{"a"}},
		{[]string{"b", "a", "b", "c", "a"}, []string{"b", "a", "c"}},
		{[]string{"", ""}, []string{""}},
		{[]string{"a", "A"}, []string{"a", "A"}},
	} {
		before := slices.Clone(tt.in)
		if got := RemoveDuplicates(tt.in); !slices.Equal(got, tt.want) {
			t.Errorf("%q folds to %q, want %q", tt.in, got, tt.want)
		}
		if !slices.Equal(tt.in, before) {
			t.Errorf("folding changed its input from %q to %q", before, tt.in)
		}
	}
}

func TestFoldDuplicatesAtEverySize(t *testing.T) {
	for _, n := range []int{1, 2, maxScanLength, maxScanLength + 1, hashTableSlots / 2, hashTableSlots/2 + 1, 5000} {
		distinct := numbered(n, 8)
		if got := RemoveDuplicates(distinct); !slices.Equal(got, distinct) {
			t.Errorf("%d distinct values fold to %d", n, len(got))
		}
		// Every place of the repeated value, the last one always.
		for _, at := range []int{0, n / 2, n - 1} {
			twice := slices.Concat(distinct, []string{distinct[at]})
			if got := RemoveDuplicates(twice); !slices.Equal(got, distinct) {
				t.Errorf("%d values and the repeated %dth fold to %d", n, at, len(got))
			}
		}
	}
	if allocs := testing.AllocsPerRun(10, func() { RemoveDuplicates(thousand) }); allocs != 0 {
		t.Errorf("%v allocations for 1,000 distinct values, want none", allocs)
	}
}
