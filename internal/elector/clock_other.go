//go:build !linux

package elector

import "time"

var start = time.Now()

// Elapsed may stand still while the machine sleeps.
func Elapsed() time.Duration { return time.Since(start) }
