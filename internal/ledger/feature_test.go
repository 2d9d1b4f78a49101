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
	err := begin(`{"name": "quotas", "since": "abc1234", "effect": "It forgets them.", "remedy": "Delete them."}`)
	require.ErrorIs(t, err, ErrCorrupt)
	require.ErrorContains(t, err,
		"quotas, which this version lacks. It forgets them. Start the newer version again, and do this first: Delete them.")
	require.NoError(t, begin(`{"name": "colours", "since": "abc1234"}`), "it can stay")
	require.NoError(t, begin(`{"name": "members", "since": "3a8643e", "remedy": "Remove them."}`), "it is released")
}
