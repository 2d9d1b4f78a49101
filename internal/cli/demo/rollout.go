package demo

import (
	"context"
	"fmt"
	"sync"
	"time"

	goclient "github.com/coordsvc/coordsvc/client"
)

const (
	placedGroup, placedNames        = "projections", "partition-{0..11}"
	placedWorkers, placedPartitions = 4, 12
)

// rollouts is a group whose work the service places. Its workers use the Go client.
type rollouts struct {
	*fleet

	mu sync.Mutex
	// serving counts the handlers that run, starts those that began in this rollout.
	serving, starts int
	stoppedAt       map[string]time.Time
	longestGap      time.Duration
}

// roll replaces the workers of the group one by one, version after version, until ctx ends.
func (f *fleet) roll(ctx context.Context) {
	r := &rollouts{fleet: f, stoppedAt: map[string]time.Time{}}
	step := min(f.options.HeartbeatTimeout/2, 3*time.Second)
	var workers []*goclient.Worker
	defer func() {
		for _, w := range workers {
			<-w.Done()
		}
	}()
	for version := 1; ctx.Err() == nil; version++ {
		for n := range placedWorkers {
			w, err := goclient.Start(ctx, goclient.Options{
				Servers: f.options.Servers, Token: f.options.Token, Group: placedGroup, DrainTimeout: shutdownTimeout,
				InstanceID: fmt.Sprintf("%s-v%d-%d", placedGroup, version, n+1), FarewellTimeout: time.Second,
				Labels:   map[string]string{"version": fmt.Sprint("v", version)},
				Handlers: map[string]goclient.Handler{placedNames: r.project},
			})
			if err != nil {
				f.trouble(ctx, err)
				return
			}
			workers = append(workers, w)
			if version > 1 && pause(ctx, step) {
				workers[0].Drain(goclient.Departure{Within: 30 * time.Second})
				<-workers[0].Done()
				workers = workers[1:]
			}
		}
		r.report(ctx, version)
		pause(ctx, time.Duration(min(version, 4)*min(version, 4))*step)
	}
}

// report waits until everything is served, and prints what that took.
func (r *rollouts) report(ctx context.Context, version int) {
	for served := false; !served && pause(ctx, 50*time.Millisecond); {
		r.mu.Lock()
		served = r.serving == placedPartitions
		if served && version == 1 {
			r.printf("%s: the service has placed %d subscriptions on %d workers", placedGroup, r.starts, placedWorkers)
		} else if served {
			r.printf("%s is rolled out as v%d: %d moves for %d subscriptions, the longest stood still for %s",
				placedGroup, version, r.starts, placedPartitions, r.longestGap.Round(time.Millisecond))
		}
		if served {
			r.starts = 0
			r.longestGap = 0
		}
		r.mu.Unlock()
	}
}

// project is a handler that begins behind, and catches up.
func (r *rollouts) project(ctx context.Context, share *goclient.Share) error {
	r.mu.Lock()
	r.serving++
	r.starts++
	if stopped, moved := r.stoppedAt[share.Subscription]; moved {
		r.longestGap = max(r.longestGap, time.Since(stopped))
	}
	r.mu.Unlock()
	for behind := time.Duration(1+share.Token%9) * time.Second; ctx.Err() == nil; behind = behind * 9 / 10 {
		share.Report(time.Since(r.start).Milliseconds(), behind.Round(100*time.Millisecond))
		pause(ctx, time.Second)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.serving--
	r.stoppedAt[share.Subscription] = time.Now()
	return nil
}
