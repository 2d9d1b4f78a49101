package coordinator

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor"
	"github.com/coordsvc/coordsvc/internal/query"
	"github.com/coordsvc/coordsvc/internal/rules"
)

// No candidate wins before the lease expires, a renewal restores the full lease, and the former leader is then
// rejected.
func TestAcquireElection_LeaseExpiresExactlyAfterItsTTL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := New(Options{
			Store: &memory{}, Elector: alone{}, Rules: rules.Rules{Config: model.DefaultConfig()},
			Limits: model.DefaultLimits(),
		})
		_, err := c.Begin(t.Context(), "term")
		require.NoError(t, err)
		go func() { _ = c.Lead(t.Context()) }()
		const ttl = 10 * time.Second
		acquire := func(who string) (query.Election, bool) {
			e, won, err := c.AcquireElection(t.Context(), Lease{Name: "e", Identity: who, TTL: ttl})
			require.NoError(t, err)
			return e, won
		}
		first, won := acquire("a")
		assert.True(t, won)
		_, read := c.View().Elections.Last()
		time.Sleep(ttl / 2)
		term := Lease{Name: "e", Identity: "a", Epoch: first.Epoch}
		renewed, err := c.RenewElection(t.Context(), term)
		require.NoError(t, err)
		assert.InDelta(t, ttl, renewed.Remaining, float64(monitor.TickEvery))
		time.Sleep(ttl - monitor.TickEvery)
		_, won = acquire("b")
		assert.False(t, won, "the lease runs")
		time.Sleep(3 * monitor.TickEvery)
		ended, err := c.reader.Election(model.ElectionKey{Name: "e"})
		require.NoError(t, err)
		assert.Equal(t, renewed.RenewedAt, ended.RenewedAt)
		second, won := acquire("b")
		assert.True(t, won, "it has ended")
		assert.Greater(t, second.Epoch, first.Epoch)
		assert.False(t, c.renewLease(read), "a renewal that read the term before it ended")
		_, err = c.RenewElection(t.Context(), term)
		require.ErrorIs(t, err, model.ErrNotHolder)
	})
}

func TestElection_RenewalAndRepeatedAcquireWriteNothing(t *testing.T) {
	t.Parallel()
	c := leads(t)
	ask := Lease{Name: "e", Identity: "a", TTL: time.Hour}
	e, _, err := c.AcquireElection(t.Context(), ask)
	require.NoError(t, err)
	_, _, err = c.AcquireElection(t.Context(), Lease{Name: "e", Identity: "b", TTL: time.Hour})
	require.NoError(t, err)
	stored := c.View().Number
	_, err = c.RenewElection(t.Context(), Lease{Name: "e", Identity: "a", Epoch: e.Epoch})
	require.NoError(t, err)
	for _, ask.Identity = range []string{"a", "b"} {
		_, won, err := c.AcquireElection(t.Context(), ask)
		require.NoError(t, err)
		assert.Equal(t, ask.Identity == "a", won)
	}
	assert.Equal(t, stored, c.View().Number)
}
