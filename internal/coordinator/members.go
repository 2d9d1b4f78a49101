package coordinator

import (
	"context"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// EditMembers adds, changes and removes members. A large edit takes several ledger entries, so after an error a part
// may be stored, and the caller should repeat the call.
func (c *Coordinator) EditMembers(ctx context.Context, group string, e model.MemberEdit) (model.MemberCounts, error) {
	if err := c.opts.Limits.CheckMemberEdit(group, e); err != nil {
		return model.MemberCounts{}, err
	}
	type progress struct {
		counts model.MemberCounts
		rest   model.MemberEdit
	}
	// Use a separate queue. Each part of the edit causes heartbeats from many workers, and in the group's queue the
	// next part would wait behind them.
	lane := state.Name(group, "members")
	done := progress{rest: e}
	for done.rest.Len() > 0 {
		before := done
		var err error
		done, err = commit(ctx, c, lane, func(d *state.Draft) (p progress, err error) {
			p.counts = before.counts
			p.rest, err = c.rules.Placement().EditMembers(d, group, before.rest, &p.counts)
			return p, err
		})
		if err != nil {
			return before.counts, err
		}
	}
	return done.counts, nil
}

// PutMember adds one member, or replaces its config.
func (c *Coordinator) PutMember(ctx context.Context, group string, m model.Member) (model.MemberCounts, error) {
	if err := c.opts.Limits.CheckMember(m); err != nil {
		return model.MemberCounts{}, err
	}
	return c.EditMembers(ctx, group, model.MemberEdit{Put: []model.Member{m}})
}

// RemoveMember removes one member, or returns ErrNotFound.
func (c *Coordinator) RemoveMember(ctx context.Context, k model.SubscriptionKey) error {
	if err := c.checkIDs(idField{"/name", k.Subscription}); err != nil {
		return err
	}
	counts, err := c.EditMembers(ctx, k.Group, model.MemberEdit{Remove: []string{k.Subscription}})
	if err == nil && counts.Removed == 0 {
		return model.NotFound("member", k.Group+"/"+k.Subscription)
	}
	return err
}
