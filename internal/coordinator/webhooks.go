package coordinator

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/state"
)

// RecordAttempt stores the result of a webhook delivery attempt. It returns nil if the delivery has been deleted
// meanwhile.
func (c *Coordinator) RecordAttempt(ctx context.Context, s *notify.AttemptResult) (*state.Delivery, error) {
	return commit(ctx, c, deliveryLane, func(d *state.Draft) (*state.Delivery, error) {
		return c.rules.Notify().RecordAttempt(d, s), nil
	})
}
