package timers

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// pass ticks every 100 ms for the duration d, and returns the timers that expired.
func pass(s *Set, d time.Duration) (expired []string) {
	for range d / (100 * time.Millisecond) {
		time.Sleep(100 * time.Millisecond)
		synctest.Wait()
		s.Tick(time.Now())
		expired = slices.AppendSeq(expired, s.PopExpired())
	}
	return expired
}

func TestPopExpired_ExpiresJustAfterTheTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 10 * time.Second
		s := NewSet(time.Now)
		s.Tick(time.Now())
		assert.Equal(t, time.Minute, s.UntilExpiry(time.Minute), "no timer runs")
		time.Sleep(30 * time.Millisecond)
		s.Start("a", timeout)
		assert.Equal(t, timeout, s.UntilExpiry(time.Minute))
		assert.Empty(t, pass(s, timeout-100*time.Millisecond))
		time.Sleep(s.UntilExpiry(time.Minute))
		assert.Empty(t, slices.Collect(s.PopExpired()))
		time.Sleep(time.Nanosecond)
		assert.Equal(t, []string{"a"}, slices.Collect(s.PopExpired()))
	})
}

// After a pause, the writer may poll before the next tick.
func TestTick_PauseExpiresNoTimer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 10 * time.Second
		s := NewSet(time.Now)
		s.Tick(time.Now())
		s.Start("a", timeout)
		time.Sleep(2 * timeout)
		assert.Empty(t, slices.Collect(s.PopExpired()))
		s.Tick(time.Now())
		assert.Empty(t, pass(s, timeout))
		assert.Equal(t, []string{"a"}, pass(s, 100*time.Millisecond))
	})
}

// A leader counts its lease from its request, which may be later than the last tick.
func TestPopExpired_NeverExpiresEarly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = time.Second
		s := NewSet(time.Now)
		s.Tick(time.Now())
		time.Sleep(90 * time.Millisecond)
		s.Start("a", timeout)
		assert.Equal(t, timeout, s.Remaining("a"))
		assert.Empty(t, pass(s, timeout))
		time.Sleep(50 * time.Millisecond)
		assert.True(t, s.Renew("a"))
		assert.Equal(t, timeout, s.Remaining("a"))
		assert.Empty(t, pass(s, timeout))
		assert.Equal(t, []string{"a"}, pass(s, 100*time.Millisecond))
	})
}

func TestRemove_FreesTheListOfAnUnusedTimeout(t *testing.T) {
	s := NewSet(time.Now)
	s.Start("stays", time.Second)
	for i := range 100 {
		s.Start("lease", time.Second+time.Duration(i))
		s.Remove("lease")
	}
	assert.Len(t, s.queue.byTimeout, 1)
	assert.True(t, s.Renew("stays"))
}

func TestReplace_DiscardsTheElapsedTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSet(time.Now)
		s.Tick(time.Now())
		s.Start("a", time.Second)
		assert.Empty(t, pass(s, 900*time.Millisecond))
		s.Replace("a", 2*time.Second)
		assert.Empty(t, pass(s, 2*time.Second))
		assert.Equal(t, []string{"a"}, pass(s, 100*time.Millisecond))
	})
}
