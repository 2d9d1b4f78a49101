package memory

import (
	"cmp"
	"context"
	"log/slog"
	"math"
	"runtime"
	"runtime/debug"
	"sync/atomic"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"

	"github.com/coordsvc/coordsvc/internal/model"
)

// These are percentages of the limit. What lies above the last is for the kernel, which charges sockets to the cgroup.
const (
	// workersUpTo leaves room for what known workers do: shutdowns, moves and their history.
	workersUpTo     = 60
	connectionsUpTo = 75
	// reserveUpTo is for the new workers of small groups.
	reserveUpTo = 80
	garbageUpTo = 85
)

// Options configures New.
type Options struct {
	// Limit is in bytes. 0 selects the cgroup's limit, if there is one.
	Limit int64
	// Getenv reads GOGC and GOMEMLIMIT. Each that is set stays in force.
	Getenv func(string) string
	Logger *slog.Logger
}

// Budget compares what the process needs with its limit. It is safe for concurrent use.
type Budget struct {
	opts Options
	// limit is 0 if there is none.
	limit  atomic.Int64
	needed func() int64
}

// New reads the limit.
func New(o Options) *Budget {
	b := &Budget{opts: o, needed: func() int64 { return readUsage().needed() }}
	b.readLimit()
	return b
}

func (b *Budget) readLimit() {
	limit := b.opts.Limit
	if limit == 0 {
		found, _ := memlimit.FromCgroup() // 0 without a cgroup, or without a limit
		limit = int64(min(found, math.MaxInt64))
	}
	if b.limit.Swap(limit) != limit {
		b.opts.Logger.Info("memory limit applies", "limit_mib", limit>>20)
	}
}

func (b *Budget) share(percent int64) int64 { return b.limit.Load() / 100 * percent }

func (b *Budget) exceeds(percent int64) bool {
	return b.limit.Load() > 0 && b.needed() > b.share(percent)
}

// Use returns how full the memory is for new workers and subscriptions.
func (b *Budget) Use() model.MemoryUse {
	use := model.MemoryUse{Limit: b.limit.Load()}
	if use.Limit > 0 {
		use.Fill = 1 + float64(b.needed()-b.share(workersUpTo))/float64(b.share(reserveUpTo-workersUpTo))
	}
	return use
}

// Exhausted reports whether the memory is about to run out.
func (b *Budget) Exhausted() bool { return b.exceeds(connectionsUpTo) }

// Run paces the garbage collector of the whole process until ctx ends. It follows the limit of a resized container.
func (b *Budget) Run(ctx context.Context) {
	const limitEvery = 5 * time.Second
	limits := time.Tick(limitEvery)
	paces := time.Tick(paceEvery)
	var p pacer
	b.limitGarbage()
	for {
		select {
		case <-ctx.Done():
			return
		case <-limits:
			b.readLimit()
			b.limitGarbage()
			if b.exceeds(workersUpTo) {
				b.opts.Logger.Warn("memory is short; refusing new workers of the largest groups",
					"limit_mib", b.limit.Load()>>20)
				runtime.GC() // an idle process would learn only after minutes that its workers have left
			}
		case <-paces:
			if b.opts.Getenv("GOGC") == "" {
				p.apply(readUsage(), b.share(workersUpTo))
			}
		}
	}
}

func (b *Budget) limitGarbage() {
	if b.opts.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(cmp.Or(b.share(garbageUpTo), math.MaxInt64))
	}
}
