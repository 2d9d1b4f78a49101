package webhook

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Whatever the instant: every event arrives, under one id.
func TestRun_RestartedAtRandomInstants(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	rc := newReceiver(t, statuses(200, 500, 200, 200, 500, 200))
	r := newRig(t, func(o *Options) { o.StopGrace = time.Millisecond })
	hooks := []Webhook{
		r.create(Registration{URL: rc.URL}), r.create(Registration{URL: rc.URL}),
	}
	expected := map[string]bool{}
	for range 8 {
		for range 6 {
			event := r.raise(1)
			for _, h := range hooks {
				expected[deliveryID(event, h.ID)] = true
			}
		}
		time.Sleep(time.Duration(random.IntN(20_000)) * time.Microsecond)
		r.restart()
	}
	for id := range expected {
		r.awaitDelivery(id, state.DeliveryDelivered)
	}
	r.shutDown()
	seen := map[string]bool{}
	for len(rc.requests) > 0 {
		seen[rc.next(t).header.Get("webhook-id")] = true
	}
	assert.Equal(t, expected, seen)
}

func TestRun_TheNextLeaderRepeatsAnInterruptedAttempt(t *testing.T) {
	t.Parallel()
	slow := newReceiver(t, hang)
	r := newRig(t, func(o *Options) { o.AttemptsPerEndpoint = 1 })
	hook := r.create(Registration{URL: slow.URL})
	var events []string
	for range 5 {
		events = append([]string{r.raise(1)}, events...)
	}
	slow.next(t)
	r.restart()
	for _, limit := range []int{1, 2, 100} {
		var seen []string
		for req := (DeliveriesRequest{Page: model.Page{Limit: limit}}); ; {
			list, err := r.w.Deliveries(hook.ID, req)
			require.NoError(t, err)
			assert.Equal(t, 5, list.Total)
			for _, d := range list.Items {
				assert.Zero(t, d.AttemptCount)
				seen = append(seen, d.EventID)
			}
			req.Cursor = list.NextCursor
			if req.Cursor == "" {
				break
			}
		}
		assert.Equal(t, events, seen)
	}
}
