package main

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// gcPercent is by how much the heap may grow between two collections. Go's default doubles it. For a large fleet that
// takes hundreds of megabytes. For a small one, a few more megabytes save most of the collector's time.
func gcPercent(live uint64) int {
	const least, most = 64 << 20, 256 << 20
	return int(min(300, max(33, 100*min(max(live, least), most)/max(live, 1))))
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
