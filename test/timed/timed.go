// Package timed is how tests measure time without depending on the machine's speed.
//
// A real duration counts only under `make timed`, which runs every test that calls On, Within or Timeout, one at a
// time. In all other runs such a test checks everything else, and logs its durations. A test that checks nothing else
// has the build tag timed.
package timed

import (
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// On reports whether the test has the machine to itself, so that real durations count.
func On() bool { return os.Getenv("TIMED") == "yes" } //nolint:forbidigo // tests have no other way to learn it

// Within logs a duration. If real durations count, it fails the test for one that exceeds the promise.
func Within(tb testing.TB, what string, took, promise time.Duration) {
	tb.Helper()
	label := "unchecked"
	if On() {
		label = "measured" // test/suite lists these lines
		assert.LessOrEqual(tb, took, promise, what)
	}
	tb.Logf("%s: %s: %v (at most %v)", label, what, took.Round(time.Millisecond), promise)
}

// Timeout returns a timeout or a lease that the test must not run into: the given one if real durations count, and
// else an hour.
func Timeout(strict time.Duration) time.Duration {
	if On() {
		return strict
	}
	return time.Hour
}

// LeastWork returns the least processor time that a function needs in 50 calls. Other processes do not add to it.
// Compare it only with another such time.
func LeastWork(tb testing.TB, call func()) time.Duration {
	tb.Helper()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	used := func() time.Duration {
		var now unix.Timespec
		require.NoError(tb, unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now))
		return time.Duration(now.Nano())
	}
	least := time.Hour
	for range 50 {
		before := used()
		call()
		least = min(least, used()-before)
	}
	return max(least, time.Microsecond)
}
