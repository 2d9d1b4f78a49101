package wire

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestUnmarshalWithTypos_NamesTheKeyThatWasMeant(t *testing.T) {
	t.Parallel()
	for body, meant := range map[string]string{
		`{"subscription":"a"}`:                   "subscriptions",
		`{"subscriptions":[],"subscription":[]}`: "subscriptions",
		`{"subcriptions":["a"]}`:                 "subscriptions",
		`{"canServe":["a"]}`:                     "can_serve",
		`{"InstanceId":"a"}`:                     "instance_id",
		`{"in_flight":1}`:                        "in_flight_count",
		`{"label":{"version":"1"}}`:              "labels",
		`{"work":{"a":{"behind":3}}}`:            "behind_seconds",
		`{"checkpoints":[{"fencingToken":3}]}`:   "fencing_token",
	} {
		typos, err := UnmarshalWithTypos([]byte(body), new(Heartbeat))
		require.NoError(t, err, body)
		require.Len(t, typos, 1, body)
		assert.Contains(t, typos[0], "did you mean "+meant, body)
	}
}

func TestUnmarshalWithTypos_IsSilentAboutOtherKeys(t *testing.T) {
	t.Parallel()
	for _, body := range []string{
		`{"hostname":"a","pid":1,"build":"2","instance_id":"a"}`,
		`{"worker":"of another tool","instance_id":"a"}`,
		`{"subscription":null,"instance_id":"a"}`,
		`{"labels":{"subscription":"a"},"x":1,"instance_id":"a"}`,
	} {
		var h Heartbeat
		typos, err := UnmarshalWithTypos([]byte(body), &h)
		require.NoError(t, err, body)
		assert.Empty(t, typos, body)
		assert.Equal(t, "a", Value(h.InstanceID), body)
	}
}

func BenchmarkDecodeHeartbeat_ByItsKeys(b *testing.B) {
	const usual = `"instance_id":"w-1","group":"g","subscriptions":["a","b"],"labels":{"version":"1"}}`
	for name, start := range map[string]string{"correct": "{", "indented": "{\n  ", "unknown": `{"hostname":"h",`} {
		body := []byte(start + usual)
		b.Run(name, func(b *testing.B) {
			var hb model.Heartbeat
			for b.Loop() {
				require.NoError(b, DecodeHeartbeat(body, &hb))
			}
		})
	}
}
