package webhook

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/state"
)

// countingMetrics keeps what it hears.
type countingMetrics struct {
	mu       sync.Mutex
	outcomes map[string]int
	dropped  map[string]int
	first    []time.Duration
}

func (m *countingMetrics) Attempt(o string, _ time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.outcomes == nil {
		m.outcomes = map[string]int{}
	}
	m.outcomes[o]++
}

func (m *countingMetrics) FirstAttempt(d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.first = append(m.first, d)
}

func (m *countingMetrics) Dropped(r string, n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dropped == nil {
		m.dropped = map[string]int{}
	}
	m.dropped[r] += n
}

func TestSend_MetricsHearOfEveryAttempt(t *testing.T) {
	t.Parallel()
	metrics := &countingMetrics{}
	rc := newReceiver(t, statuses(500, 200, 410))
	r := newRig(t, func(o *Options) { o.Metrics = metrics })
	hook := r.create(Registration{URL: rc.URL})
	r.awaitDelivery(deliveryID(r.raise(1), hook.ID), state.DeliveryDelivered)
	r.awaitDelivery(deliveryID(r.raise(2), hook.ID), state.DeliveryDead)
	r.shutDown()
	metrics.mu.Lock()
	defer metrics.mu.Unlock()
	assert.Equal(t, map[string]int{OutcomeSuccess: 1, OutcomeStatus: 2}, metrics.outcomes)
	assert.Equal(t, map[string]int{"webhook_gone": 1}, metrics.dropped)
	assert.Len(t, metrics.first, 2, "retries are no first attempts")
	for _, d := range metrics.first {
		assert.Less(t, d, testTimeout)
		assert.Positive(t, d)
	}
	assert.Zero(t, r.w.Pending())
}
