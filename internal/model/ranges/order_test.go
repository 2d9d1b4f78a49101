package ranges

import (
	"cmp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"
)

func TestCompare_OrdersNamesAsPeopleCount(t *testing.T) {
	t.Parallel()
	want := []string{"billing", "mail", "p-", "p-1", "p-2", "p-2-eu", "p-10", "p-10-9", "p-10-10", "p-a", "ü-3", "ü-20"}
	names := slices.Clone(want)
	slices.Reverse(names)
	slices.SortFunc(names, Compare)
	assert.Equal(t, want, names)
}

func TestSortKey_SortsAsCompareDoesAndKeepsNamesApart(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		name := rapid.StringMatching(`[019a-]{0,6}`)
		a, b := name.Draw(t, "a"), name.Draw(t, "b")
		assert.Equal(t, cmp.Compare(SortKey(a), SortKey(b)), Compare(a, b))
		assert.Equal(t, a == b, Compare(a, b) == 0)
	})
}

func TestFirst(t *testing.T) {
	t.Parallel()
	names := []string{"p-10", "p-100", "p-2", "p-1"}
	assert.Equal(t, []string{"p-1", "p-2"}, First(names, 2))
	assert.Equal(t, []string{"p-1", "p-2", "p-10", "p-100"}, First(names, 9))
	assert.Empty(t, First(names, 0))
}
