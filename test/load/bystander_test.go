//go:build load

package load

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// standBy registers a new worker in another group 20 times a second, however slow the answers are. The result ends
// that, and returns how long they took at p99.
func standBy(b *testing.B, address string) (p99 func() time.Duration) {
	b.Helper()
	ctx, cancel := context.WithCancel(b.Context())
	caller := &http.Client{Transport: &http.Transport{}}
	var requests sync.WaitGroup
	var mu sync.Mutex
	var took []float64
	requests.Go(func() {
		ticks := time.Tick(50 * time.Millisecond)
		for number := 0; number == 0 || ctx.Err() == nil; number++ {
			requests.Go(func() {
				began := time.Now()
				assert.NoError(b, joinOtherGroup(b.Context(), caller, address, number))
				mu.Lock()
				defer mu.Unlock()
				took = append(took, float64(time.Since(began)))
			})
			<-ticks
		}
	})
	return func() time.Duration {
		cancel()
		requests.Wait()
		caller.CloseIdleConnections()
		return time.Duration(percentile(took, 99))
	}
}

func joinOtherGroup(ctx context.Context, caller *http.Client, address string, number int) error {
	body := strings.NewReader(fmt.Sprintf(`{"group":"bystander","instance_id":"w%d"}`, number))
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+"/v1/heartbeats", body)
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	answer, err := caller.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("another group's heartbeat got %s", answer.Status)
	}
	_, err = io.Copy(io.Discard, answer.Body)
	return err
}
