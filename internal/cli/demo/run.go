package demo

import (
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
)

// shutdownTimeout limits the cleanup after cancellation.
const shutdownTimeout = 5 * time.Second

// Run drives the fleet until ctx ends or the rounds are over.
func Run(ctx context.Context, o Options) error {
	o, err := o.withDefaults()
	if err != nil {
		return err
	}
	f := newFleet(o)
	if o.HeartbeatTimeout == 0 {
		if f.options.HeartbeatTimeout, err = f.client.heartbeatTimeout(ctx, plans()[0].group, f.order[0]); err != nil {
			return err
		}
	}
	operator, err := listenOperator(ctx, f)
	if err != nil {
		return err
	}
	fleetCtx, stop := context.WithCancel(ctx)
	defer stop()
	var g errgroup.Group
	for _, id := range f.order {
		g.Go(func() error {
			f.workers[id].run(fleetCtx)
			return nil
		})
	}
	g.Go(func() error {
		f.roll(fleetCtx)
		return nil
	})
	g.Go(func() error {
		f.poll(fleetCtx)
		return nil
	})
	f.play(fleetCtx)
	stop()
	_ = g.Wait() // workers end with the context, and have no errors of their own
	after, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	operator.close(after)
	return nil
}

// play starts all workers, and then runs the rounds.
func (f *fleet) play(ctx context.Context) {
	f.printf("the script starts %d workers in %d groups, heartbeat timeout %s", len(f.order), len(plans()),
		f.options.HeartbeatTimeout)
	for _, id := range f.order {
		f.workers[id].begin()
	}
	for round := 0; f.options.Rounds == 0 || round < f.options.Rounds; round++ {
		if !f.playRound(ctx, round) {
			return
		}
	}
}

func (f *fleet) playRound(ctx context.Context, round int) bool {
	began := time.Now()
	at := func(timeouts float64) time.Duration {
		return time.Until(began.Add(time.Duration(timeouts * float64(f.options.HeartbeatTimeout))))
	}
	scenes := f.script(round)
	slices.SortStableFunc(scenes, func(a, b scene) int { return cmp.Compare(a.at, b.at) })
	for _, s := range scenes {
		if !pause(ctx, at(s.at)) {
			return false
		}
		s.play(ctx)
	}
	return pause(ctx, at(roundLength))
}
