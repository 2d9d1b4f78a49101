package teams

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/model"
)

func TestRestartsDelayThePageOfALongTimeoutByAtMostOneTimeout(t *testing.T) {
	t.Parallel()
	for timeout, every := range map[time.Duration]time.Duration{
		// The first restart must come before the timeout, which counts from up to a third of it before the kill.
		50 * time.Second: 30 * time.Second, 10 * time.Minute: 4 * time.Minute,
	} {
		synctest.Test(t, func(t *testing.T) {
			d := newDay(t, 1)
			d.team = team{
				Incarnation: true, Naming: fixedNames, Size: 2, SetsUpItself: true, Timeout: timeout,
				AlertAfter: 30 * time.Second,
			}
			d.begin()
			time.Sleep(timeout)
			d.slots[0].kill()
			for due := time.Now().Add(2*timeout + d.AlertAfter + onTime); time.Now().Before(due); {
				time.Sleep(min(every, time.Until(due)))
				if time.Now().Before(due) {
					d.restartReplicas(false, time.Second)
				}
			}
			pages := d.receivers.all()
			require.Len(t, pages, 1, d.story())
			assert.Regexp(t, "degraded: 2 subscriptions(?s:.*)pod-0 went stale at least", pages[0].Text)
			d.operate(func(_ context.Context, r *replica) error {
				lost, err := r.Reader().Peer(model.PeerKey{Group: group, InstanceID: "pod-0"})
				assert.Zero(t, lost.LastSeen, "the last heartbeat went to an earlier leader")
				return err
			})
		})
	}
}
