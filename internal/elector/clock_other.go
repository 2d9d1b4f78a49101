//go:build !linux

package elector

import "time"

var start = time.Now()

// Elapsed returns a monotonic time. On this platform it may stand still while the machine sleeps.
func Elapsed() time.Duration { return time.Since(start) }
