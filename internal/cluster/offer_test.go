package cluster

import (
	"context"
	"crypto/tls"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestLeadOffers_IsDue(t *testing.T) {
	t.Parallel()
	const never = 1 << 20
	for name, c := range map[string]struct {
		// The leader connects to itself, and a standby reaches it, before these seconds.
		connectsUntil, reachedUntil int
		want                        []int
	}{
		"nobody reaches it":        {0, 0, []int{15, 46, 107, 228}},
		"it is behind NAT":         {0, never, nil},
		"it has no standby":        {never, 0, nil},
		"it loses its name":        {100, 100, []int{115, 146, 207}},
		"its last standby is gone": {0, 200, []int{214, 245}},
	} {
		var offers leadOffers
		var reachedAt time.Time
		var got []int
		for second := range 300 {
			now := time.Unix(int64(second), 0)
			if second < c.reachedUntil {
				reachedAt = now
			}
			if offers.isDue(now, second < c.connectsUntil, reachedAt) {
				got = append(got, second)
			}
		}
		assert.Equal(t, c.want, got, name)
	}
}

func TestIsConnectionFailure(t *testing.T) {
	t.Parallel()
	for err, want := range map[error]bool{
		&net.OpError{Op: "dial", Err: &net.DNSError{}}:        true,
		&tls.CertificateVerificationError{}:                   true,
		context.DeadlineExceeded:                              false,
		&net.OpError{Op: "read", Err: os.ErrDeadlineExceeded}: false,
	} {
		assert.Equal(t, want, isConnectionFailure(err), "%T", err)
	}
}
