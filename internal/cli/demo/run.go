package demo

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"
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
	var loops sync.WaitGroup
	for _, id := range f.order {
		loops.Go(func() { f.workers[id].run(fleetCtx) })
	}
	loops.Go(func() { f.poll(fleetCtx) })
	watched := newDeployment(f)
	placed := newRollouts(f)
	f.play(fleetCtx, watched, placed)
	stop()
	loops.Wait()
	watched.loops.Wait()
	placed.wait()
	after, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	operator.close(after)
	return nil
}

// play starts all workers, and then plays the stories of each round. All groups are fine again between two stories.
func (f *fleet) play(ctx context.Context, watched *deployment, placed *rollouts) {
	f.printf("the script starts %d workers in %d groups, heartbeat timeout %s",
		len(f.order)+pods+placedWorkers+pollerWorkers, len(groups()), f.options.HeartbeatTimeout)
	for _, id := range f.order {
		f.workers[id].begin()
	}
	watched.start(ctx)
	placed.roll(ctx)
	pause(ctx, min(f.options.HeartbeatTimeout, 5*time.Second))
	for round := 0; f.options.Rounds == 0 || round < f.options.Rounds; round++ {
		for _, story := range []func(){
			func() { watched.rollOut(ctx, fmt.Sprintf("2.%d.0", 15+round)) },
			func() { f.playScenes(ctx, f.crash()) },
			func() { watched.rollOutAndBack(ctx, fmt.Sprintf("2.%d.1", 15+round)) },
			func() { placed.roll(ctx) },
			func() { f.playScenes(ctx, f.rareTroubles(round)) },
		} {
			story()
			if !f.awaitHealthy(ctx) {
				return
			}
		}
	}
}

func groups() []string {
	names := []string{podGroup, placedGroup, pollerGroup}
	for _, p := range plans() {
		names = append(names, p.group)
	}
	return names
}

// awaitHealthy waits until all groups are fine, and leaves the reader time to see that. An operator's pause or drain
// may prevent it, so the wait is limited. It returns false if ctx has ended.
func (f *fleet) awaitHealthy(ctx context.Context) bool {
	const longest = 2 * time.Minute
	troubled := func(group string) bool { return f.client.health(ctx, group) != "fine" }
	for began := time.Now(); time.Since(began) < longest && pause(ctx, time.Second); {
		if !slices.ContainsFunc(groups(), troubled) {
			f.printf("all groups are fine")
			break
		}
	}
	return pause(ctx, min(4*f.options.HeartbeatTimeout, 15*time.Second))
}
