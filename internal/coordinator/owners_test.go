package coordinator

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/query"
)

func TestAwaitOwners_AnswersEachChangeWithAGrowingVersionAtMostTenTimesASecond(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := inMemory(t, Options{})
		known := c.reader.Owners(model.DefaultGroup)
		next := func() (took time.Duration) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			got := c.reader.AwaitOwners(ctx, model.DefaultGroup, known.Version)
			require.GreaterOrEqual(t, got.Version, known.Version)
			known = got
			return time.Since(began)
		}
		edit := func(e model.MemberEdit) {
			_, err := c.EditMembers(t.Context(), model.DefaultGroup, e)
			require.NoError(t, err)
			synctest.Wait()
		}
		holders(t, c, 1, "t-{..}")
		assert.Equal(t, time.Minute, next(), "nothing has changed")
		edit(model.MemberEdit{Put: []model.Member{{Subscription: "t-1"}}})
		assert.Zero(t, next())
		assert.Equal(t, []query.Owner{{InstanceID: "0", Subscriptions: []string{"t-1"}}}, known.Owners)
		edit(model.MemberEdit{Put: []model.Member{{Subscription: "t-2"}}})
		assert.Equal(t, 100*time.Millisecond, next())
		assert.Same(t, known, c.reader.Owners(model.DefaultGroup))
		assert.Equal(t, time.Minute, next())
		edit(model.MemberEdit{Remove: []string{"t-1", "t-2"}})
		assert.Zero(t, next())
		assert.Empty(t, known.Owners)
	})
}
