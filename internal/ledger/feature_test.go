package ledger

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/state"
)

const featuresKey = "secret/features/in-use"

func TestTurn_StoresAFeatureInTheEntryOfItsFirstUse(t *testing.T) {
	bubble(t, func(t *testing.T, b *bench) {
		var last Entry
		b.store.response = func(e Entry) error { last = e; return nil }
		put := func(m *state.Member) {
			require.NoError(t, b.Do(t.Context(), "", func(d *state.Draft) error {
				d.PutMember(state.Name("g", "s"), m)
				for range d.DirtyPlacements() { //nolint:revive // this bench has no rules that would empty the queue
				}
				return nil
			}))
		}
		put(&state.Member{Group: "g"})
		assert.Contains(t, string(last.Writes[featuresKey]), `"name":"members","since":"3a8643e"`)
		put(&state.Member{Group: "g", ConfigRevision: 1})
		assert.NotContains(t, last.Writes, featuresKey)
		put(nil)
		assert.NotContains(t, b.store.records, featuresKey)
	})
}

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
	require.NoError(t, begin(`{"name": "members", "since": "3a8643e", "remedy": "Remove them."}`))
}
