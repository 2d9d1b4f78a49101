package coordinator

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
)

// A change with large effects is written in several entries, because every store limits an entry's size.
func TestTurn_SplitsLargeChangesOverEntries(t *testing.T) {
	t.Parallel()
	const many = 300
	var subs []string
	for i := range many {
		subs = append(subs, fmt.Sprint("s", i))
	}
	turns := func(t *testing.T, c *Coordinator, until func() bool) {
		t.Helper()
		for began := time.Now(); time.Since(began) < time.Minute; {
			require.NoError(t, c.Turn(t.Context()))
			if until() {
				return
			}
		}
		require.Fail(t, "it never comes")
	}
	beats := func(t *testing.T, c *Coordinator, hb model.Heartbeat) {
		t.Helper()
		done := make(chan error, 1)
		go func() { _, err := c.Heartbeat(t.Context(), hb); done <- err }()
		turns(t, c, func() bool { return len(done) > 0 })
		require.NoError(t, <-done)
	}

	t.Run("two peers that serve the same", func(t *testing.T) {
		t.Parallel()
		c, now := leader(t)
		for _, id := range []string{"a", "b"} {
			beats(t, c, model.Heartbeat{Group: "g", InstanceID: id, Subscriptions: subs})
		}
		turns(t, c, func() bool { return c.View().Conflicts.Len() == many })
		*now = now.Add(time.Minute)
		turns(t, c, func() bool { return slices.Collect(c.View().Conflicts.Unannounced(*now)) == nil })
	})
	t.Run("groups that fall silent", func(t *testing.T) {
		t.Parallel()
		c, now := fleet(t, 4*100, beat)
		for range 200 {
			*now = now.Add(100 * time.Millisecond)
			c.Tick()
		}
		turns(t, c, func() bool { return c.View().Peers.Count(model.StatusStale) == 4*100 })
		assert.Equal(t, 100, c.View().StaleGroups.Len())
	})
	t.Run("assignments", func(t *testing.T) {
		t.Parallel()
		c, _ := leader(t)
		beats(t, c, model.Heartbeat{Group: "g", InstanceID: "a"})
		done := make(chan error, many)
		for _, sub := range subs {
			go func() {
				_, err := c.Assign(t.Context(), model.Assignment{
					Group: "g", TargetInstanceID: "a", Subscriptions: []string{sub},
				})
				done <- err
			}()
		}
		turns(t, c, func() bool { return len(done) == many })
		in := func(state model.AssignmentState) (n int) {
			for _, a := range c.View().Assignments.All() {
				if a.State == state {
					n++
				}
			}
			return n
		}
		beats(t, c, model.Heartbeat{Group: "g", InstanceID: "a"})
		turns(t, c, func() bool { return in(model.AssignmentDelivered) == many })
		beats(t, c, model.Heartbeat{Group: "g", InstanceID: "a", Subscriptions: subs})
		turns(t, c, func() bool { return in(model.AssignmentCovered) == many })
	})
}

// oldConsul takes 64 operations, of which two are checks.
type oldConsul struct{ ledger.Store }

func (s oldConsul) Append(ctx context.Context, term string, e ledger.Entry) error {
	if len(e.Writes) > 62 {
		return ledger.ErrTooLarge
	}
	return s.Store.Append(ctx, term, e)
}

func TestTurn_ShrinksEntriesAfterTheStoreRejectsOne(t *testing.T) {
	t.Parallel()
	c, now := fleet(t, 300, func(i int) model.Heartbeat {
		return model.Heartbeat{InstanceID: strconv.Itoa(i)}
	})
	o := c.opts
	o.Store = oldConsul{o.Store}
	c = New(o)
	massEvent := func() error {
		_, err := c.Begin(t.Context(), "next")
		for err == nil && c.View().Peers.Count(model.StatusStale) < 300 {
			*now = now.Add(100 * time.Millisecond)
			c.Tick()
			err = c.Turn(t.Context())
		}
		return err
	}
	require.ErrorIs(t, massEvent(), ledger.ErrTooLarge)
	require.NoError(t, massEvent())
}
