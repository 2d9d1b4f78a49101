package client_test

import (
	"runtime"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	// In Go 1.26 the timers of a synctest bubble share one context of the race detector. If two threads fire them at
	// once, the detector crashes (golang/go#78156). It still finds races on one thread.
	runtime.GOMAXPROCS(1)
	goleak.VerifyTestMain(m)
}
