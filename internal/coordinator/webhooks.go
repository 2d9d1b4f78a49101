package coordinator

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// RecordAttempt stores the result of a webhook delivery attempt. It returns nil if the delivery has been deleted
// meanwhile.
func (c *Coordinator) RecordAttempt(ctx context.Context, s *rules.AttemptResult) (*state.Delivery, error) {
	return do(ctx, c, deliveryLane, func(d *state.Draft) (*state.Delivery, error) {
		return c.rules.RecordAttempt(d, s), nil
	})
}
