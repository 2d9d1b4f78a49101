package teams

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/stretchr/testify/assert"
)

// withMonotonic is any time with a monotonic reading, which those in virtual time lack.
var withMonotonic = time.Now()

// clock is the system clock of the service's machines.
type clock struct{ stepSeconds atomic.Int64 }

// now returns a time whose wall reading has stepped while its monotonic one has not, as after `date --set`. The package
// time cannot build one, so this relies on its layout: the first word has the seconds above 30 bits of nanoseconds.
func (c *clock) now() time.Time {
	t := withMonotonic.Add(time.Now().Sub(withMonotonic.Round(0))) //nolint:staticcheck // Since would be monotonic
	*(*int64)(unsafe.Pointer(&t)) += c.stepSeconds.Load() << 30    //nolint:gosec // see above
	return t
}

func (d *day) stepClock(_ context.Context, dice dice) {
	step := oneOf(dice, dice.seconds(5, 300), time.Hour)
	step = oneOf(dice, step, -step)
	d.logf("the clock steps by %v", step)
	d.service.clock.stepSeconds.Add(int64(step.Seconds()))
}

// acrossSteps plays a scene once for each direction in which the clock can step.
func acrossSteps(t *testing.T, play func(d *day, step func())) {
	t.Helper()
	for _, by := range []time.Duration{-time.Hour, time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			d := newDay(t, 1)
			d.team = team{
				Incarnation: true, NewIDs: true, Naming: fixedNames, Size: 2, Drain: sendsNothing,
				Timeout: 15 * time.Second, AlertAfter: 30 * time.Second,
			}
			d.begin()
			play(d, func() { d.service.clock.stepSeconds.Add(int64(by.Seconds())) })
		})
	}
}

func TestAStepOfTheClockKeepsTheWaitForAConflictsAlarm(t *testing.T) {
	t.Parallel()
	acrossSteps(t, func(d *day, step func()) {
		d.launch(0, 0)
		time.Sleep(5 * time.Second)
		step()
		time.Sleep(5 * time.Second)
		assert.Empty(d.t, d.receivers.all())
		time.Sleep(30 * time.Second)
		assert.Len(d.t, d.receivers.all(), 1)
	})
}

func TestAStepOfTheClockKeepsTheTimeAtWhichABrokenChatStopsThePings(t *testing.T) {
	t.Parallel()
	acrossSteps(t, func(d *day, step func()) {
		d.receivers.setChatStatus(500)
		d.slots[0].kill()
		time.Sleep(time.Minute)
		step()
		time.Sleep(4 * time.Minute)
		from := time.Now()
		time.Sleep(10 * time.Minute)
		assert.Equal(d.t, 10*time.Minute, d.receivers.longestSilence(period{from, time.Now()}))
	})
}
