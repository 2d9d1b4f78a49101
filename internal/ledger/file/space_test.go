package file

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestFillOf_WarnsBelow256MiBOrTwiceTheStore(t *testing.T) {
	t.Parallel()
	const mib = 1 << 20
	for _, c := range []struct {
		size, free   int64
		warns, roomy bool
	}{
		{mib, 256*mib - 1, true, false},
		{mib, 256 * mib, false, false},
		{mib, 290 * mib, false, true},
		{500 * mib, 999 * mib, true, false},
		{500 * mib, 1100 * mib, false, true},
	} {
		fill := fillOf(c.size, c.free)
		assert.Equal(t, []bool{c.warns, c.roomy}, []bool{fill.Warning() != "", fill.IsRoomy()}, "%+v", c)
	}
}

func TestFill_MeasuresTheDisk(t *testing.T) {
	t.Parallel()
	s, err := Open(t.Context(), Options{Dir: t.TempDir()})
	require.NoError(t, err)
	assert.Positive(t, s.Fill().Free)
	require.NoError(t, s.Close())
}
