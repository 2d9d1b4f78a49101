package elector

import (
	"time"

	"golang.org/x/sys/unix"
)

// Elapsed returns a monotonic time that keeps running while the machine sleeps, unlike Go's own (CLOCK_BOOTTIME in
// clock_gettime(2)).
func Elapsed() time.Duration {
	var ts unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &ts); err != nil {
		panic("clock_gettime(CLOCK_BOOTTIME): " + err.Error()) // since Linux 2.6.39 it cannot fail
	}
	return time.Duration(ts.Nano())
}
