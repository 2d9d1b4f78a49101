package main

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// gcPercent is by how much the heap may grow between two collections. Go's default doubles it, which is cheap for a
// small heap. A large fleet's records would need hundreds of megabytes more.
func gcPercent(live uint64) int {
	const headroom = 256 << 20
	return int(min(100, max(33, 100*headroom/max(live, 1))))
}

// limitHeapGrowth applies gcPercent until ctx ends.
func limitHeapGrowth(ctx context.Context) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	for set := 100; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(250 * time.Millisecond):
		}
		metrics.Read(live)
		if want := gcPercent(live[0].Value.Uint64()); want != set {
			debug.SetGCPercent(want)
			set = want
		}
	}
}
