package teams

import (
	"context"
	"sync/atomic"
	"time"
	"unsafe"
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
