package coordinator

import (
	"fmt"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestListPace_GivesTurnsInOrderOnceTheBurstIsSpent(t *testing.T) {
	t.Parallel()
	var pace listLimiter
	now := time.Now()
	const second = 10_000 // names
	var waits []time.Duration
	for i := range 13 {
		waits = append(waits, pace.reserve(now, strconv.Itoa(i), second)/time.Second)
	}
	assert.Equal(t, []time.Duration{0, 0, 0, 0, 0, 0, 1, 2, 3, 4, 5, 5, 5}, waits)
	assert.Equal(t, time.Second, pace.reserve(now.Add(time.Second), "7", second), "a new request keeps the turn")
	assert.Zero(t, pace.reserve(now.Add(2*time.Second), "7", second))
	assert.Equal(t, 4*time.Second, pace.reserve(now.Add(2*time.Second), "7", second), "the turn is used up")
	assert.Zero(t, pace.reserve(now.Add(time.Minute), "new", second))
	assert.Empty(t, pace.turns, "the turns of workers that never came back")
}

func TestOmitKnownList_LeavesOnlyTheRevisionOfALongListIfTheWorkerAsks(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]struct {
		names          int
		keeps, omitted bool
	}{
		"a long list":       {longList, true, true},
		"a short list":      {longList - 1, true, false},
		"a released worker": {longList, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := inMemory(t, Options{})
			hb := model.Heartbeat{
				InstanceID: "a", Incarnation: "1", CanServe: []string{fmt.Sprintf("s{1..%d}", want.names)},
				KeepsList: want.keeps,
			}
			var reply HeartbeatReply
			for began := time.Now(); time.Since(began) < 20*time.Second; {
				var err error
				reply, err = hold(t.Context(), c, hb, reply.ETag)
				require.NoError(t, err)
				if reply.List != nil {
					hb.Subscriptions, hb.Follows = nil, int64(reply.List.Revision)
					for _, g := range reply.List.Grants {
						hb.Subscriptions = append(hb.Subscriptions, g.Subscription)
					}
				}
			}
			require.Len(t, hb.Subscriptions, want.names, name)
			assert.Equal(t, want.omitted, reply.List == nil, name)
			assert.Equal(t, want.omitted, reply.Revision == c.View().NewestEntry(), name)
		})
	}
}
