package api

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
	"github.com/coordsvc/coordsvc/internal/coordinator"
	"github.com/coordsvc/coordsvc/internal/model"
)

func (h *harness) peersThatAre(flag string) []apigen.Peer {
	h.t.Helper()
	var list apigen.PeerList
	h.want(200, "GET", "/v1/peers?"+flag+"=true", nil).decode(h.t, &list)
	return list.Items
}

func TestListPeers_FindsAPeerWithoutProgressUntilItMakesSome(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{service: func(o *coordinator.Options) { o.Rules.Default.StuckAfter = time.Minute }})
		work := func(progress, seconds int) {
			for range seconds / 5 {
				beat := fields{"instance_id": "w", "in_flight_count": 3, "progress": progress}
				h.want(200, "POST", "/v1/heartbeats", beat)
				time.Sleep(5 * time.Second)
			}
		}
		work(7, 55)
		assert.Empty(t, h.peersThatAre("stuck"))
		work(7, 15)
		stuck := h.peersThatAre("stuck")
		require.Len(t, stuck, 1)
		assert.Equal(t, apigen.PeerStatusHealthy, stuck[0].Status, "stuck is a flag, not a status")
		assert.NotNil(t, stuck[0].ProgressAt)
		h.awaitEvent(model.EventPeerStuck)

		work(8, 5)
		assert.Empty(t, h.peersThatAre("stuck"))
		h.awaitEvent(model.EventPeerStuckEnded)
	})
}

func TestListPeers_FindsAFlappingPeerWhoseOrphanIsHeld(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := startInBubble(t, setup{})
		for range 4 {
			h.want(200, "POST", "/v1/heartbeats", fields{"instance_id": "w", "subscriptions": []string{"orders"}})
			time.Sleep(17 * time.Second)
			require.Equal(t, apigen.PeerStatusStale, h.peer("default", "w").Status)
		}
		assert.Len(t, h.peersThatAre("flapping"), 1)
		h.awaitEvent(model.EventPeerFlapping)
		var held apigen.OrphanList
		h.want(200, "GET", "/v1/orphans?state=held", nil).decode(t, &held)
		require.Len(t, held.Items, 1)

		time.Sleep(time.Until(*held.Items[0].HeldUntil) + time.Second)
		h.want(200, "GET", "/v1/orphans?state=open", nil).decode(t, &held)
		assert.Len(t, held.Items, 1)
	})
}
