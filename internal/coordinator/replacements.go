package coordinator

import (
	"cmp"
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Replace decides whether a replacement starts, waits or is not needed. One that starts is a healthy peer from then on.
func (c *Coordinator) Replace(ctx context.Context, k model.PeerKey, subs []string) (model.ReplacementDecision, error) {
	k.Group = cmp.Or(k.Group, model.DefaultGroup)
	subs = model.RemoveDuplicates(subs)
	if err := c.opts.Limits.CheckReplacement(k, subs); err != nil {
		return model.ReplacementDecision{}, err
	}
	c.monitor.HeardRequestForWork(k.Group)
	return commit(ctx, c, k.Group, func(d *state.Draft) (model.ReplacementDecision, error) {
		d.QuietUntil = c.monitor.GraceUntil(d.Now)
		decision, refused := c.rules.Takeover().Replace(d, k, subs)
		decision.StartWithin = d.Workloads.Of(k.Group).StartWithin
		return decision, refused
	})
}
