package query

import (
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Checkpoints returns one page of a group's checkpoints.
func (rd *Reader) Checkpoints(group string, p model.Page) (model.List[*state.Checkpoint], error) {
	list := listing[*state.Checkpoint, *state.Checkpoint]{
		kind: "cp", of: rd.view().Checkpoints.In(group),
		show: func(c *state.Checkpoint) *state.Checkpoint { return c },
	}
	return list.page(p)
}

// Checkpoint returns a subscription's checkpoint, or ErrNotFound.
func (rd *Reader) Checkpoint(k model.SubscriptionKey) (*state.Checkpoint, error) {
	if c := rd.view().Checkpoints.Get(state.Name(k.Group, k.Subscription)); c != nil {
		return c, nil
	}
	return nil, model.NotFound("checkpoint", k.Group+"/"+k.Subscription)
}
