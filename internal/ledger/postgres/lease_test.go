//go:build engines

package postgres

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/elector"
	"github.com/coordsvc/coordsvc/test/loopback"
)

// holder has a lease, and renews it only when the test does.
func holder(p *place, length time.Duration) (l *lease, session string) {
	p.t.Helper()
	l = &lease{db: p.open(), length: length}
	_, err := l.Read(p.t.Context(), 0, 0)
	require.NoError(p.t, err)
	session, taken, err := l.Take(p.t.Context(), elector.Holder{Identity: "a"})
	require.NoError(p.t, err)
	require.True(p.t, taken)
	return l, session
}

// untilFree reads a lease until it has expired, and returns how long that took.
func untilFree(t *testing.T, l *lease) time.Duration {
	t.Helper()
	began := time.Now()
	eventually(t, func() error {
		seen, err := l.Read(t.Context(), 0, 0)
		if seen.Session != "" {
			return errors.New("it is held")
		}
		return err
	})
	return time.Since(began)
}

func TestReadTimesTheHoldersLeaseAndTakeLosesToALateRenewal(t *testing.T) {
	t.Parallel()
	p := newPlace(t, direct(shared(t)))
	leader, session := holder(p, 300*time.Millisecond)
	follower := &lease{db: p.open(), length: time.Millisecond}
	assert.GreaterOrEqual(t, untilFree(t, follower), leader.length)
	require.NoError(t, leader.Renew(t.Context(), session))
	_, taken, err := follower.Take(t.Context(), elector.Holder{})
	assert.Equal(t, []any{false, nil}, []any{taken, err})

	assert.GreaterOrEqual(t, untilFree(t, follower), leader.length)
	_, taken, err = follower.Take(t.Context(), elector.Holder{})
	assert.Equal(t, []any{true, nil}, []any{taken, err})
	assert.ErrorIs(t, leader.Renew(t.Context(), session), elector.ErrLost)
}

func TestReadGivesTheHolderAWholeLeaseAfterAnOutage(t *testing.T) {
	t.Parallel()
	p, proxy := newPlace(t, direct(shared(t))), loopback.NewProxy(t, shared(t).Addr(1))
	leader, _ := holder(p, 300*time.Millisecond)
	p.url = shared(t).URL(proxy.Addr())
	follower := &lease{db: p.open()}
	untilFree(t, follower)
	proxy.Refuse()
	_, err := follower.Read(t.Context(), 0, 0)
	require.Error(t, err)
	proxy.Restore()
	assert.GreaterOrEqual(t, untilFree(t, follower), leader.length)
}
