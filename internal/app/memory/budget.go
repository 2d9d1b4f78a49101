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

	"github.com/coordsvc/coordsvc/internal/model"
)

// These thresholds are percentages of the memory limit. The rest above the highest is left for the kernel, which
// charges socket buffers to the cgroup.
const (
	// workersUpTo is the threshold above which new workers are rejected. It leaves room for the shutdowns, moves and
	// history of known workers.
	workersUpTo     = 60
	connectionsUpTo = 75
	// reserveUpTo is the higher threshold that applies to new workers of small groups.
	reserveUpTo = 80
	garbageUpTo = 85
)

// Options configures New.
type Options struct {
	// Limit is in bytes. 0 selects the platform's limit, if there is one.
	Limit int64
	// Getenv reads the environment. The package does not override GOGC or GOMEMLIMIT if they are set there.
	Getenv func(string) string
	Logger *slog.Logger
}

// Budget compares the process's memory use with its limit. It is safe for concurrent use.
type Budget struct {
	opts    Options
	sources []*limitSource
	// limit is 0 if there is none.
	limit  atomic.Int64
	needed func() int64
}

// New returns a Budget, after reading the memory limit.
func New(ctx context.Context, o Options) *Budget {
	if o.Getenv == nil {
		o.Getenv = func(string) string { return "" }
	}
	b := &Budget{opts: o, sources: sources(o), needed: func() int64 { return readUsage().needed() }}
	b.limit.Store(-1) // so that any first result is logged
	b.readLimit(ctx)
	return b
}

func (b *Budget) readLimit(ctx context.Context) {
	least := &limitSource{}
	for _, s := range b.sources {
		limit, err := s.read(ctx)
		if err == nil {
			s.last = limit
		} else if !s.failing {
			b.opts.Logger.Warn("memory limit not read; keeping the last one", "source", s.name, "error", err)
		}
		s.failing = err != nil
		if isBelow(s.last, least.last) {
			least = s
		}
	}
	before := b.limit.Swap(least.last)
	switch least.last {
	case before:
	case 0:
		b.opts.Logger.Info("no memory limit found; set --max-memory if there is one")
	default:
		b.opts.Logger.Info("memory limit applies", "limit_mib", least.last>>20, "source", least.name)
	}
}

func (b *Budget) share(percent int64) int64 { return b.limit.Load() / 100 * percent }

func (b *Budget) exceeds(percent int64) bool {
	return b.limit.Load() > 0 && b.needed() > b.share(percent)
}

// Use returns the limit and how full the memory is. Fill is 1 at workersUpTo, and 2 at reserveUpTo.
func (b *Budget) Use() model.MemoryUse {
	use := model.MemoryUse{Limit: b.limit.Load()}
	if use.Limit > 0 {
		use.Fill = 1 + float64(b.needed()-b.share(workersUpTo))/float64(b.share(reserveUpTo-workersUpTo))
	}
	return use
}

// Exhausted reports whether the memory is about to run out.
func (b *Budget) Exhausted() bool { return b.exceeds(connectionsUpTo) }

// Run tunes the garbage collector of the whole process until ctx ends. It rereads the limit, so that it adapts when a
// container is resized.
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
			b.readLimit(ctx)
			b.limitGarbage()
			if b.exceeds(workersUpTo) {
				b.opts.Logger.Warn("memory is short; refusing new workers of the largest groups",
					"limit_mib", b.limit.Load()>>20)
				runtime.GC() // otherwise an idle process would not notice for minutes that memory has been freed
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
