package api

import (
	"encoding/json"
	"encoding/json/jsontext"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

// An empty list stops all of a worker's subscriptions, while an absent one changes nothing.
func TestAppendHeartbeatReply_KeepsWhatIsEmpty(t *testing.T) {
	t.Parallel()
	for want, reply := range map[string]coordinator.HeartbeatReply{
		`"serve":[]`:      {List: &model.ServeList{}},
		`"saved":[]`:      {Receipts: []model.Receipt{}},
		`"checkpoint":{}`: {List: &model.ServeList{Grants: []model.Grant{{Checkpoint: &model.Checkpoint{}}}}},
	} {
		text, err := appendHeartbeatReply(nil, &reply)
		require.NoError(t, err)
		require.Contains(t, string(text), want)
	}
}

// The other responses, and the clients' contract, follow encoding/json.
func TestAppendReplyBody_WritesWhatTheStandardLibraryWrites(t *testing.T) {
	t.Parallel()
	odd := []string{"", "\xff", `"<a>" & \`, "\u2028\b\f\x00\x7f", "名前"}
	configs := []json.RawMessage{[]byte(`{}`), []byte(`{"a": ["<b> \u00e9", 1.0, null], "` + "\u2028" + `": {}}`)}
	bodies := rapid.MakeCustom[apigen.HeartbeatReply](rapid.MakeConfig{Types: map[reflect.Type]*rapid.Generator[any]{
		reflect.TypeFor[string]():          rapid.OneOf(rapid.String(), rapid.SampledFrom(odd)).AsAny(),
		reflect.TypeFor[json.RawMessage](): rapid.SampledFrom(configs).AsAny(),
		reflect.TypeFor[time.Time](): rapid.Map(rapid.Int64(), func(n int64) time.Time {
			return responseTime(time.Unix(0, n))
		}).AsAny(),
	}})
	rapid.Check(t, func(t *rapid.T) {
		body := bodies.Draw(t, "body")
		want, err := json.Marshal(&body)
		require.NoError(t, err)
		got, err := appendReplyBody(nil, &body)
		require.NoError(t, err)
		require.NotContains(t, string(got), "<")
		require.Equal(t, unescaped(t, want), unescaped(t, got))
	})
}

// unescaped removes the escapes that JSON does not require. It leaves numbers as they are.
func unescaped(t *rapid.T, text jsontext.Value) string {
	require.NoError(t, text.Format())
	return string(text)
}
