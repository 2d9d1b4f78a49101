package monitor

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

func TestExpirePeers_ACrashDoesNotWaitBehindAnotherGroupsThousands(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var ids []string
		for i := range 1000 {
			ids = append(ids, strconv.Itoa(i))
		}
		m, d := leading(ids...)
		d.PutPeer(&state.Peer{Group: "quiet", ID: "a", Status: model.StatusHealthy})
		d.PutMember(state.Name("quiet", "s"), &state.Member{Group: "quiet"})
		m.Begin(d.View())
		for d.Peers.Count(model.StatusStale) == 0 {
			time.Sleep(TickEvery)
			m.Tick()
			d.Open(time.Now())
			m.expirePeers(d)
		}
		assert.Equal(t, 1, d.Peers.CountWithStatus("quiet", model.StatusStale))
		assert.False(t, d.Full(), "the quiet group's placement has room")
		assert.Positive(t, d.Peers.CountWithStatus("g", model.StatusHealthy))
	})
}
