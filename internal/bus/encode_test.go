package bus

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestDecodeReadsPendingAndFinishedAsEncodeWritesThem(t *testing.T) {
	t.Parallel()
	now := time.Now()
	hb, err := DecodeHeartbeat(EncodeHeartbeat(model.Heartbeat{
		InstanceID: "a", Timestamp: now, Pending: []string{"s"}, HasPending: true,
	}))
	require.NoError(t, err)
	assert.Equal(t, []any{[]string{"s"}, true}, []any{hb.Pending, hb.HasPending})
	n, err := DecodeShutdown(EncodeShutdown(model.Shutdown{
		InstanceID: "a", Intent: model.IntentGraceful, InitiatedAt: now, HasDrainTimeout: true, Finished: true,
	}))
	require.NoError(t, err)
	assert.True(t, n.Finished)
}
