//go:build e2e && engines

package e2e

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"
)

// fleet is workers that send their heartbeats to any replica.
type fleet struct {
	t *testing.T

	mu      sync.Mutex
	cluster *cluster
	leaving map[int]bool
	turn    int
}

// any answers another replica at each call.
func (f *fleet) any() *service {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.turn++
	return f.cluster.replicas[f.turn%len(f.cluster.replicas)]
}

func (f *fleet) replace(i int, s *service) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.cluster.replicas[i] = s
}

// leave announces a worker's shutdown to the first replica that takes it.
func (f *fleet) leave(worker int) {
	f.t.Helper()
	f.mu.Lock()
	f.leaving[worker] = true
	f.mu.Unlock()
	id := fmt.Sprintf("worker-%d", worker)
	eventually(f.t, "somebody takes the shutdown", func() bool {
		status, _, err := f.any().try(http.MethodPost, "/v1/shutdowns", draining(id))
		return err == nil && status == http.StatusAccepted
	})
}

// run beats for all workers that do not leave, each a little more than once a second, until stop is called.
func (f *fleet) run(workers int) (stop func()) {
	const batches = 20
	ended := make(chan struct{})
	var done sync.WaitGroup
	for batch := range batches {
		done.Go(func() {
			tick := time.NewTicker(900 * time.Millisecond)
			defer tick.Stop()
			for {
				f.beat(batch, batches, workers)
				select {
				case <-tick.C:
				case <-ended:
					return
				}
			}
		})
	}
	stop = sync.OnceFunc(func() { close(ended); done.Wait() })
	f.t.Cleanup(stop)
	return stop
}

func (f *fleet) beat(batch, batches, workers int) {
	var beats []object
	f.mu.Lock()
	for worker := batch; worker < workers; worker += batches {
		if !f.leaving[worker] {
			id := fmt.Sprintf("worker-%d", worker)
			beats = append(beats, object{"instance_id": id, "subscriptions": []string{id}, "in_flight_count": 1})
		}
	}
	f.mu.Unlock()
	for range 5 { // as a worker would: the next replica where one does not answer
		status, _, err := f.any().try(http.MethodPost, "/v1/heartbeats/batch", object{"heartbeats": beats})
		if err == nil && status == http.StatusOK {
			return
		}
	}
}
