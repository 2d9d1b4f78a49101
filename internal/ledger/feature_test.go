package ledger

import (
	"testing"

	"github.com/stretchr/testify/require"
)

const featuresKey = "secret/features/in-use"

func TestBegin_RefusesAFeatureThatThisVersionLacks(t *testing.T) {
	t.Parallel()
	begin := func(feature string) error {
		store := &memory{records: map[string][]byte{featuresKey: []byte(`{"in_use": [` + feature + `]}`)}}
		_, err := New(Options{Store: store}).Begin(t.Context(), "term")
		return err
	}
	err := begin(`{"name": "quotas", "since": "abc1234", "remedy": "Delete the quotas."}`)
	require.ErrorIs(t, err, ErrCorrupt)
	require.ErrorContains(t, err, "quotas, which needs version abc1234 or later. With that version: Delete the quotas.")
	require.NoError(t, begin(`{"name": "colours", "since": "abc1234"}`), "it can stay")
	require.NoError(t, begin(`{"name": "members", "since": "3a8643e", "remedy": "Remove them."}`), "it is released")
}
