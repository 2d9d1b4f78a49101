package coordinator

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestWorkload_SaysWhichLimitBindsAndHowManyWorkersCanGo(t *testing.T) {
	t.Parallel()
	for _, want := range []struct {
		capacities     []int64
		names          int
		limit, canLose int
	}{
		{[]int64{4, 4, 4}, 4, 0, 2},
		{[]int64{4, 4, 4}, 8, 0, 1},
		{[]int64{4, 4, 4}, 9, 0, 0},
		{[]int64{2, 2, 2, 8}, 7, 0, 0},
		{[]int64{2, 2, 2, 8}, 3, 0, 2},
		{[]int64{0, 0, 0}, 1001, 1000, 1},
		{[]int64{5000}, 12, 1000, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := inMemory(t, Options{})
			for i, capacity := range want.capacities {
				reply, err := c.Heartbeat(t.Context(), model.Heartbeat{
					InstanceID: fmt.Sprint("w", i), Incarnation: "1", Capacity: capacity,
					CanServe: []string{fmt.Sprintf("s{10..%d}", 9+want.names)},
				})
				require.NoError(t, err)
				assert.Equal(t, capacity > 1000, reply.CappedAt == 1000)
			}
			time.Sleep(4 * time.Second)
			w, err := c.Reader().Workload(model.DefaultGroup)
			require.NoError(t, err)
			assert.Equal(t, want.limit, w.Capacity.ServiceLimit, want)
			assert.Equal(t, &want.canLose, w.Capacity.CanLose, want)
		})
	}
}
