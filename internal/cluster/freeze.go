package cluster

import (
	"context"
	"sync/atomic"
	"time"
)

const (
	// minFreezeGap is the gap between two ticks from which the process counts as having been frozen.
	minFreezeGap = time.Second
	// freezeBacklogWindow is how long after a freeze a replica still reads requests that queued up during it.
	freezeBacklogWindow = 250 * time.Millisecond
)

// freezeDetector detects that this process was frozen, swapped out or suspended.
type freezeDetector struct {
	began time.Time
	// ticked and woke are the times of the last tick and of the end of the last pause, counted from began. 0 means
	// never.
	ticked, woke atomic.Int64
}

func (p *freezeDetector) run(ctx context.Context) {
	for ticks := time.Tick(minFreezeGap / 10); ; {
		select {
		case <-ctx.Done():
			return
		case <-ticks:
			p.tick()
		}
	}
}

func (p *freezeDetector) tick() {
	now := int64(time.Since(p.began))
	if last := p.ticked.Load(); last != 0 && now-last > int64(minFreezeGap) {
		p.woke.Store(now) // store this before ticked, so that other goroutines see either the gap or its end
	}
	p.ticked.Store(now)
}

// frozeSince reports whether the process has been frozen at any time since at.
func (p *freezeDetector) frozeSince(at time.Time) bool {
	if int64(time.Since(p.began))-p.ticked.Load() > int64(minFreezeGap) {
		p.tick()
	}
	return p.woke.Load() > max(0, int64(at.Sub(p.began)))
}

// frozeRecently reports whether a request that is read now may have queued up during a freeze.
func (p *freezeDetector) frozeRecently() bool {
	return p.frozeSince(time.Now().Add(-freezeBacklogWindow))
}
