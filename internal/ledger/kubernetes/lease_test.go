//go:build engines

package kubernetes

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/elector"
)

func TestLeaseNamesTheLeaderButNotItsSecret(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	p.lease = time.Minute
	e := p.elector("replica-a", counter())
	leads, err := e.TryAcquire(t.Context())
	require.NoError(t, err)
	require.True(t, leads)
	stored := fmt.Sprint(p.admin(http.MethodGet, p.open().leases, "leader", nil))
	assert.Contains(t, stored, "holderIdentity:replica-a")
	assert.NotContains(t, stored, e.Address().Secret)
}

func TestLeaseOfALivingLeaderIsNotFreedByItsDeletion(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	leader := p.open()
	session := term(t, leader)
	follower := &lease{store: p.open()}
	_, err := follower.Read(t.Context(), 0, 0)
	require.NoError(t, err)
	deleted := time.Now()
	p.admin(http.MethodDelete, leader.leases, "leader", nil)
	require.ErrorIs(t, (&lease{store: leader}).Renew(t.Context(), session), elector.ErrLost)
	for taken := false; !taken; {
		_, err := follower.Read(t.Context(), 1, time.Second)
		require.NoError(t, err)
		_, taken, err = follower.Take(t.Context(), elector.Holder{})
		require.NoError(t, err)
	}
	assert.GreaterOrEqual(t, time.Since(deleted), p.lease)
}

func TestWriteSecretRefusesAFormerLeader(t *testing.T) {
	t.Parallel()
	s := newPlace(t).open()
	former := term(t, s)
	present := term(t, s)
	require.NoError(t, s.writeSecret(t.Context(), sessionSecret{present, "new"}))
	require.ErrorIs(t, s.writeSecret(t.Context(), sessionSecret{former, "old"}), elector.ErrLost)
	secret, err := (&lease{store: s}).secretOf(t.Context(), present)
	require.NoError(t, err)
	assert.Equal(t, "new", secret)
}
