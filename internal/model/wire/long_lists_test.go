package wire

import (
	"bytes"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestDecodeHeartbeat_RefusesAListFarPastItsLimit(t *testing.T) {
	t.Parallel()
	list := func(n int) []byte { return []byte(`{"pending":[` + strings.Repeat("1,", n-1) + `1]}`) }
	require.NoError(t, DecodeHeartbeat(list(maxElements), new(model.Heartbeat)))
	assert.ErrorContains(t, DecodeHeartbeat(list(maxElements+1), new(model.Heartbeat)),
		"/pending: has more than 32768 entries")
}

// The fuzzer chooses an element, which is then repeated, because only a long message shows a cost for each byte.
func FuzzDecodeHeartbeat_AllocatesInProportion(f *testing.F) {
	const perByte, perMessage, size = 400, 256 << 10, 32 << 10
	for _, seed := range [][3]string{
		{`{"subscriptions":[`, `1,`, `1]}`},
		{`{"subscriptions":[`, `"",`, `1]}`},
		{`{"labels":{`, `"a":1,`, `"b":1}}`},
		{`{"checkpoints":[`, `{},`, `[]]}`},
		{`{"checkpoints":[`, `{"":1},`, `[]]}`},
		{`{"checkpoints":[`, `[],`, `[]]}`},
		{`{`, `"":1,`, `"group":1}`},
		{`{"work":{`, `"a":{"load":1},`, `"b":[]}}`},
	} {
		f.Add([]byte(seed[0]), []byte(seed[1]), []byte(seed[2]))
	}
	f.Fuzz(func(t *testing.T, head, element, tail []byte) {
		data := bytes.Join([][]byte{head, bytes.Repeat(element, size/max(len(element), 1)), tail}, nil)
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_ = DecodeHeartbeat(data, new(model.Heartbeat)) // a refusal must be cheap too
		runtime.ReadMemStats(&after)
		assert.LessOrEqual(t, after.TotalAlloc-before.TotalAlloc, uint64(perMessage+perByte*len(data)))
	})
}
