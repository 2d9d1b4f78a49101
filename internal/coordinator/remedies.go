package coordinator

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

const (
	maxPause       = 365 * 24 * time.Hour
	maxPauseReason = 255
)

func checkRemedy(m model.Remedy) error {
	switch {
	case m.Kind != model.RemedyPause:
	case m.Reason == "" || len(m.Reason) > maxPauseReason:
		return model.Invalid("/reason", fmt.Sprintf("must have 1 to %d bytes", maxPauseReason))
	case m.Length < 0 || m.Length > maxPause:
		return model.Invalid("/duration_seconds", "must be positive, and at most a year")
	}
	return nil
}

// Remedy applies an operator's action, such as a pause, to subscriptions of a group, and returns those that it changed.
// A large selection takes several ledger entries, so after an error some may have been changed.
func (c *Coordinator) Remedy(ctx context.Context, group string, names []string, m model.Remedy) ([]string, error) {
	if err := checkRemedy(m); err != nil {
		return nil, err
	}
	type step struct{ changed, rest []string }
	var changed []string
	for len(names) > 0 {
		left := names
		done, err := commit(ctx, c, group, func(d *state.Draft) (s step, _ error) {
			s.changed, s.rest = c.rules.Placement().ApplyRemedy(d, group, left, m)
			return s, nil
		})
		if err != nil {
			return changed, err
		}
		changed = append(changed, done.changed...)
		names = done.rest
	}
	return changed, nil
}

// RemedyOne applies an operator's action, such as a pause, to one subscription, and returns that subscription.
func (c *Coordinator) RemedyOne(ctx context.Context, k model.SubscriptionKey, m model.Remedy) (query.Placement, error) {
	if err := cmp.Or(
		checkRemedy(m),
		c.checkIDs(idField{"/group", k.Group}, idField{"/name", k.Subscription}),
	); err != nil {
		return query.Placement{}, err
	}
	name := state.Name(k.Group, k.Subscription)
	edited, err := commit(ctx, c, k.Group, func(d *state.Draft) (*state.Placement, error) {
		changed, _ := c.rules.Placement().ApplyRemedy(d, k.Group, []string{k.Subscription}, m)
		x := d.Placements.Get(name)
		switch {
		case x == nil:
			return nil, model.NotFound("declared or offered subscription", k.Group+"/"+k.Subscription)
		case m.Kind == model.RemedyForce && len(changed) == 0:
			return nil, fmt.Errorf("%w, but %s. Pause it, or drain its owner", model.ErrNotStopping, x.Phase)
		}
		return x, nil
	})
	if err != nil {
		return query.Placement{}, err
	}
	// Return the placement as it is now, after the rules have reacted to the edit. If they have deleted it, return the
	// edited record.
	v := c.View()
	return c.reader.DescribePlacement(v, cmp.Or(v.Placements.Get(name), edited)), nil
}

// ExpandNames expands a list of names and ranges into subscription names. It fails if the group lacks one of them.
func (c *Coordinator) ExpandNames(group string, patterns []string) ([]string, error) {
	if err := c.opts.Limits.CheckPatterns("/subscriptions", patterns); err != nil {
		return nil, err
	}
	return c.reader.Expand(group, patterns)
}
