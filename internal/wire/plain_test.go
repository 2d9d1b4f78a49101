package wire

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

const usual = `{"instance_id": "a", "group": "g", "incarnation":"1","timestamp":"2026-07-27T12:00:00.5+02:00",` +
	`"subscriptions":["x", "y","x"],"pending":[],"labels":{"a":"1","b":""},"in_flight_count":10,"progress":3.0,` +
	`"load_factor":0.75,"is_leader":true}` + "\n"

func agreesWithTheLibrary(t *testing.T, data []byte) {
	t.Helper()
	if got, ok := DecodePlain(data); ok {
		want, err := decodeAny(data)
		require.NoError(t, err, "%s", data)
		require.Equal(t, want, got, "%s", data)
	}
}

func TestDecodePlainAgreesAfterEveryEditOfOneByte(t *testing.T) {
	t.Parallel()
	_, ok := DecodePlain([]byte(usual))
	require.True(t, ok)
	for i := range len(usual) {
		agreesWithTheLibrary(t, []byte(usual[:i]+usual[i+1:]))
		for _, c := range []byte("\x00\n \",-.01:[\\]ae{}\xff") {
			agreesWithTheLibrary(t, slices.Insert([]byte(usual), i, c))
			agreesWithTheLibrary(t, slices.Replace([]byte(usual), i, i+1, c))
		}
	}
}

func FuzzDecodePlain(f *testing.F) {
	f.Add([]byte(usual))
	f.Add([]byte(`{"group":"a","group":"b","is_leader":false}`))
	f.Fuzz(agreesWithTheLibrary)
}
