package bus

import (
	"fmt"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

// startLanes runs lanes that drop after 15 s, and have a backlog after 5 s. reports returns the calls of OnBacklog.
func startLanes(t *testing.T) (l *Lanes, reports func() []string) {
	t.Helper()
	began := time.Now()
	calls := make(chan string, 100)
	l = NewLanes(LaneOptions{
		MaxAge: 15 * time.Second, OnDrop: func() {}, BacklogAfter: 5 * time.Second,
		OnBacklog: func(behind bool) {
			calls <- fmt.Sprint(time.Since(began), " ", behind)
		},
	})
	go l.Run(t.Context())
	return l, func() (all []string) {
		synctest.Wait()
		for len(calls) > 0 {
			all = append(all, <-calls)
		}
		return all
	}
}

func TestLanes_HandleKeysSideBySideAndEachInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, reports := startLanes(t)
		handled := make([][]int, 1000)
		for round := range 3 {
			for key := range handled {
				l.Push(t.Context(), strconv.Itoa(key), 100, func() {
					time.Sleep(10 * time.Millisecond)
					handled[key] = append(handled[key], round)
				})
			}
		}
		time.Sleep(3 * time.Second) // one after the other, they would take 30 s
		assert.Empty(t, reports())
		for _, rounds := range handled {
			assert.Equal(t, []int{0, 1, 2}, rounds)
		}
	})
}

func TestLanes_ReportABacklogAndDropWhatWaitedTooLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, reports := startLanes(t)
		var handled []string
		l.Push(t.Context(), "a", 0, func() { time.Sleep(16500 * time.Millisecond) })
		l.Push(t.Context(), "a", 0, func() { handled = append(handled, "old") })
		time.Sleep(10 * time.Second)
		l.Push(t.Context(), "a", 0, func() { handled = append(handled, "new") })
		time.Sleep(10 * time.Second)
		assert.Equal(t, []string{"5s true", "17s false"}, reports())
		assert.Equal(t, []string{"new"}, handled)
	})
}

func TestLanes_ThatStayFullAreABacklogThoughEachMessageIsQuick(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, reports := startLanes(t)
		var waiting, limit atomic.Int64
		for end := time.Now().Add(8500 * time.Millisecond); time.Now().Before(end); {
			l.Push(t.Context(), "a", 1<<20, func() {
				time.Sleep(7 * time.Millisecond)
				waiting.Add(-1)
			})
			limit.Store(max(limit.Load(), waiting.Add(1)))
		}
		time.Sleep(3 * time.Second)
		assert.Equal(t, []string{"5s true", "10s false"}, reports())
		assert.LessOrEqual(t, limit.Load(), int64(32))
	})
}

func TestLanes_AFloodCostsOnlyItsSender(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, reports := startLanes(t)
		var named atomic.Value
		l.options.OnFlood = func(sender string) { named.Store(sender) }
		var newest, waited atomic.Int64
		for i := range 40_000 {
			l.PushNewest(t.Context(), "one lane", "noisy", 1000, func() {
				time.Sleep(50 * time.Millisecond)
				newest.Store(int64(i))
			})
			time.Sleep(500 * time.Microsecond)
		}
		sent := time.Now()
		l.PushNewest(t.Context(), "one lane", "quiet", 1000, func() { waited.Store(int64(time.Since(sent))) })
		time.Sleep(time.Second)
		assert.Empty(t, reports())
		assert.EqualValues(t, 39_999, newest.Load())
		assert.InDelta(t, 75*time.Millisecond, waited.Load(), float64(25*time.Millisecond))
		assert.Equal(t, "noisy", named.Load())
	})
}
