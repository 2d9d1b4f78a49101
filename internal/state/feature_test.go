package state

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const featuresKey = "secret/features/in-use"

// withMembersAsFeature loads a record of features, and returns a function that writes the member g/s in one entry.
func withMembersAsFeature(t *testing.T, stored string) (*Draft, func(*Member) map[string][]byte) {
	t.Helper()
	d := &Draft{State: New()}
	addWarning(&d.Members.Table, "members", "", func(*Member) bool { return true })
	require.NoError(t, d.Load(map[string][]byte{featuresKey: []byte(`{"in_use": [` + stored + `]}`)}))
	return d, func(m *Member) map[string][]byte {
		d.Open(time.Now())
		d.PutMember(Name("g", "s"), m)
		d.RecordFeatures()
		return d.Close()
	}
}

func TestRecordFeatures_StoresAFeatureFromItsFirstUseToItsLast(t *testing.T) {
	t.Parallel()
	d, put := withMembersAsFeature(t, "")
	assert.Contains(t, string(put(&Member{Group: "g"})[featuresKey]), `"name":"members","since":"after `)
	assert.NotContains(t, put(&Member{Group: "g", ConfigRevision: 1}), featuresKey)
	assert.Equal(t, []string{"g/s"}, featureUsesOf(&d.Members.anyTable)[0].Examples(5))
	put(nil)
	assert.Empty(t, d.Features.Stored())
}

func TestRecordFeatures_KeepsThoseOfANewerVersionAndDropsReleasedOnes(t *testing.T) {
	t.Parallel()
	d, put := withMembersAsFeature(t, `{"name": "colours", "since": "abc1234"}, {"name": "pins", "since": "3a8643e"},
		{"name": "a team's settings", "since": "after 219b78f"}, {"name": "jobs", "since": "after 19255823"}`)
	put(&Member{Group: "g"})
	want := []Feature{{Name: "members", Since: "after " + Baseline()}, {Name: "colours", Since: "abc1234"}}
	assert.Equal(t, want, d.Features.Stored())
}

func TestCheckFeatures_RefusesOnlyWhileABlockerIsInUse(t *testing.T) {
	t.Parallel()
	for _, h := range []harm{losesData, leaksData, doublesWork} {
		d, put := withMembersAsFeature(t, "")
		addBlocker(&d.Members.Table, "configs", h, "it ignores them.", "Remove the configs.",
			func(m *Member) bool { return m.ConfigRevision > 0 })
		withoutBoth := func(written map[string][]byte) error {
			older := New()
			require.NoError(t, older.Load(written))
			require.NotEmpty(t, older.NewerFeatures())
			return older.CheckFeatures()
		}
		require.ErrorContains(t, withoutBoth(put(&Member{Group: "g", ConfigRevision: 1})),
			string(h)+", because it ignores them.")
		require.NoError(t, withoutBoth(put(&Member{Group: "g"})), "a warning is left")
	}
}
