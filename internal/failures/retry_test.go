package failures

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestRetryWait_SpreadsOverTheUpperHalfOfItsLimit(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		failures          int
		failingFor, limit time.Duration
	}{
		{0, 0, time.Second},
		{4, time.Minute, 16 * time.Second},
		{5, time.Minute, 30 * time.Second},
		{1000, 10 * time.Minute, 30 * time.Second},
		{1000, time.Hour, 3 * time.Minute},
		{1000, 100 * time.Hour, 5 * time.Minute},
		{0, time.Hour, time.Second},
	} {
		tenths := make([]int, 10)
		for i := range 1000 {
			wait := Status{Subscription: fmt.Sprint("shard-", i)}.RetryWait(c.failures, c.failingFor)
			tenths[(wait-1)*10/c.limit]++
		}
		assert.Zero(t, slices.Max(tenths[:5]), "%+v", c)
		assert.Greater(t, slices.Min(tenths[5:]), 150, "%+v", c)
	}
}
