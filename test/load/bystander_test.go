//go:build load

package load

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// standBy registers a new worker in another group 20 times a second. The result ends that, and returns how long the
// answers took at p99.
func standBy(b *testing.B, address string) (p99 func() time.Duration) {
	b.Helper()
	ctx, cancel := context.WithCancel(b.Context())
	caller := &http.Client{Transport: &http.Transport{}}
	result := make(chan []time.Duration, 1)
	go func() {
		defer caller.CloseIdleConnections()
		var took []time.Duration
		for ticks := time.Tick(50 * time.Millisecond); len(took) == 0 || ctx.Err() == nil; <-ticks {
			began := time.Now()
			assert.NoError(b, joinOtherGroup(b.Context(), caller, address, len(took)))
			took = append(took, time.Since(began))
		}
		result <- took
	}()
	return func() time.Duration {
		cancel()
		took := <-result
		slices.Sort(took)
		return took[len(took)*99/100]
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
