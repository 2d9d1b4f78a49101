package memory

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// usage is what the runtime says about its memory, in bytes.
type usage struct {
	// live is the heap as of the latest collection. other is the stacks, and the runtime's own memory.
	live, other int64
	// allocated is the sum of all allocations since the start.
	allocated int64
}

func (u usage) needed() int64 { return u.live + u.other }

func readUsage() usage {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/gc/heap/allocs:bytes"},
		{Name: "/memory/classes/heap/stacks:bytes"},
		{Name: "/memory/classes/metadata/mspan/inuse:bytes"},
		{Name: "/memory/classes/metadata/other:bytes"},
		{Name: "/memory/classes/other:bytes"},
	}
	metrics.Read(samples)
	live, allocated, others := samples[0], samples[1], samples[2:]
	u := usage{live: int64(live.Value.Uint64()), allocated: int64(allocated.Value.Uint64())}
	for _, s := range others {
		u.other += int64(s.Value.Uint64())
	}
	return u
}

const (
	paceEvery = 250 * time.Millisecond
	// collectEvery is the target time between two collections, in runs of the pacer.
	collectEvery = 20
	// smoothing is the time constant of the allocation rate's average, in runs of the pacer.
	smoothing = 6
	// These bound GOGC.
	minPercent, maxPercent = 20, 300
	// A heap may grow by half, within these bounds, or by a third. More would scatter its live objects over pages that
	// then stay in use.
	minGrowth, maxGrowth = 64 << 20, 256 << 20
)

// pacer chooses by how much the heap may grow between two collections. Go's default of 100% wastes hundreds of
// megabytes on a large idle fleet, while on a small busy one, a few more megabytes save most of the collector's time.
type pacer struct {
	allocated int64
	// rate is the moving average of the bytes that are allocated between two runs of the pacer.
	rate    int64
	percent int
	// grown is true from a burst of work until the process is at rest again.
	grown bool
}

// next returns a value for GOGC, and whether a burst of work has just ended. threshold is the memory use at which new
// workers are rejected, or 0.
func (p *pacer) next(u usage, threshold int64) (percent int, burstEnded bool) {
	p.rate += (u.allocated - p.allocated - p.rate) / smoothing
	p.allocated = u.allocated
	limit := max(min(max(u.live/2, minGrowth), maxGrowth), u.live/3)
	growth := min(p.rate*collectEvery, limit)
	atRest := growth < limit/2
	burstEnded = p.grown && atRest
	p.grown = u.live > minGrowth && (growth == limit || p.grown && !atRest)
	// Live memory is measured only by a collection, so one must run soon after the threshold is crossed.
	if threshold > 0 {
		growth = min(growth, max(threshold-u.needed(), threshold/10))
	}
	const step = 10 // each change stops the world
	percent = int(min(100*growth/max(u.live, 1), maxPercent))
	return max(percent/step*step, minPercent), burstEnded
}

func (p *pacer) apply(u usage, threshold int64) {
	percent, burstEnded := p.next(u, threshold)
	if percent != p.percent {
		debug.SetGCPercent(percent)
		p.percent = percent
	}
	if burstEnded { // the runtime would return the memory slowly, and never its last tenth
		debug.FreeOSMemory()
	}
}
