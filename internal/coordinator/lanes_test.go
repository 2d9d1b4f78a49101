package coordinator

import (
	"errors"
	"strconv"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestDo_OperatorBacklogDoesNotDelayAGroupsCommands(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, ctx := inMemory(t, Options{}), t.Context()
		orphaning(t, c, "g", 3)
		claim, _, claimed := c.Claim(ctx, ClaimRequest{
			Group: "g", Subscription: "subscription-0", InstanceID: "b",
		})
		asked, assigned := c.Assign(ctx, model.Assignment{
			Group: "g", TargetInstanceID: "b", Subscriptions: []string{"subscription-1"},
		})
		left, listed := c.reader.Orphans(query.OrphanQuery{Subscription: "subscription-2"})
		made, planned := c.MakePlan(ctx, PlanRequest{Group: "g"})
		require.NoError(t, errors.Join(claimed, assigned, listed, planned))

		resume, seen := make(chan struct{}), &state.State{}
		var all errgroup.Group
		for range 10 {
			all.Go(func() error {
				return c.Change(ctx, func(d *state.Draft) error { <-resume; seen = d.View(); return nil })
			})
		}
		synctest.Wait()
		all.Go(func() error { _, err := c.ReleaseClaim(ctx, claim.ID); return err })
		all.Go(func() error { _, err := c.AcknowledgeAssignment(ctx, asked.ID); return err })
		all.Go(func() error { _, err := c.DismissOrphan(ctx, left.Items[0].ID, "not needed"); return err })
		all.Go(func() error { _, err := c.ApplyPlan(ctx, made.ID); return err })
		synctest.Wait()
		close(resume)
		require.NoError(t, all.Wait())

		assert.False(t, seen.Claims.ByID(claim.ID).Active())
		assert.False(t, seen.Assignments.Get(asked.ID).Open())
		assert.Equal(t, 2, seen.Peers.Orphaned("g"))
		assert.NotZero(t, seen.Plans.Get(made.ID).AppliedAt)
	})
}

func TestApplyPlan_NoticesAPeerThatJoinsConcurrently(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c, ctx := inMemory(t, Options{}), t.Context()
		orphaning(t, c, "g", 3)
		_, joined := c.Heartbeat(ctx, model.Heartbeat{Group: "g", InstanceID: "b"})
		made, planned := c.MakePlan(ctx, PlanRequest{Group: "g"})
		require.NoError(t, errors.Join(joined, planned))

		resume := make(chan struct{})
		var all errgroup.Group
		for _, command := range []func() error{
			func() error { return c.Change(ctx, func(*state.Draft) error { <-resume; return nil }) },
			func() error { _, err := c.Heartbeat(ctx, model.Heartbeat{Group: "g", InstanceID: "c"}); return err },
			func() error { _, err := c.ApplyPlan(ctx, made.ID); return err },
		} {
			all.Go(command)
			synctest.Wait()
		}
		close(resume)
		require.ErrorIs(t, all.Wait(), model.ErrPlanChanged)
	})
}

func TestDo_SmallCommandsDoNotEachWaitForOneThatFillsAnEntry(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		resume := holdWriter(t, c)
		var order string
		for _, lane := range []string{"large", "large", "large", "small", "small", "small"} {
			go func() {
				assert.NoError(t, c.changeIn(t.Context(), lane, func(d *state.Draft) error {
					order += lane[:1]
					for i := 0; lane == "large" && !d.HalfFull(); i++ {
						sub := strconv.Itoa(i)
						d.PutCheckpoint(state.Name("g", sub), &state.Checkpoint{Group: "g", Subscription: sub})
					}
					return nil
				}))
			}()
			synctest.Wait()
		}
		resume()
		assert.Equal(t, "lsssll", order)
	})
}
