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

	version int
	workers []*goclient.Worker

	mu sync.Mutex
	// serving counts the running handlers, and starts those that have started during this rollout.
	serving, starts int
	stoppedAt       map[string]time.Time
	longestGap      time.Duration
}

func newRollouts(f *fleet) *rollouts { return &rollouts{fleet: f, stoppedAt: map[string]time.Time{}} }

// roll starts the workers of the next version. They replace the present ones one by one.
func (r *rollouts) roll(ctx context.Context) {
	r.version++
	if r.version > 1 {
		r.printf("%s rolls out v%d, and the service moves its work", placedGroup, r.version)
	}
	for n := range placedWorkers {
		w, err := goclient.Start(ctx, goclient.Options{
			Servers: r.options.Servers, Token: r.options.Token, Group: placedGroup, DrainTimeout: shutdownTimeout,
			InstanceID: fmt.Sprintf("%s-v%d-%d", placedGroup, r.version, n+1), FarewellTimeout: time.Second,
			Labels:   map[string]string{"version": fmt.Sprint("v", r.version)},
			Handlers: map[string]goclient.Handler{placedNames: r.project},
		})
		if err != nil {
			r.reportOutage(ctx, err)
			return
		}
		r.workers = append(r.workers, w)
		if len(r.workers) > placedWorkers && pause(ctx, min(r.options.HeartbeatTimeout, 4*time.Second)) {
			r.workers[0].Drain(goclient.Departure{Within: 30 * time.Second})
			<-r.workers[0].Done()
			r.workers = r.workers[1:]
		}
	}
	r.report(ctx, r.version)
}

// wait returns when the workers have shut down after their context was cancelled.
func (r *rollouts) wait() {
	for _, w := range r.workers {
		<-w.Done()
	}
}

// report waits until every subscription is running, and prints how long that took.
func (r *rollouts) report(ctx context.Context, version int) {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second) // an operator may have paused a subscription
	defer cancel()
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
