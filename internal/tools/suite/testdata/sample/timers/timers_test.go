package timers

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestManyTimersAreDueAtOnce(t *testing.T) {
	synctest.Test(t, func(*testing.T) {
		var all sync.WaitGroup
		for range 40 {
			all.Go(func() {
				for range 1000 {
					<-time.After(0)
				}
			})
		}
		all.Wait()
	})
}
