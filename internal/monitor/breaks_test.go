package monitor

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/ports"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A worker gives up a held heartbeat that a paused leader does not answer.
func TestTick_AConnectionThatClosedDuringAPauseShowsNoCrash(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ pause, silentAfter time.Duration }{
		"without a pause": {0, 3 * time.Second},
		"after a pause":   {2 * time.Second, 15 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				m := New(Options{
					Rules: &rules.Rules{Config: model.DefaultConfig()}, Now: time.Now,
					Logger: slog.New(slog.DiscardHandler), Metrics: ports.NoMetrics{},
				})
				peer := &state.Peer{Group: "g", ID: "a", Status: model.StatusHealthy}
				d := state.Draft{State: state.New()}
				d.Open(time.Now())
				d.PutPeer(peer)
				m.Begin(d.View())
				m.Tick()
				m.NoteBreak(peer.Name(), "", time.Now())
				time.Sleep(c.pause)

				resumed := time.Now()
				for m.Presence.UntilExpiry(time.Hour) > 0 {
					time.Sleep(TickEvery)
					m.Tick()
					d.Open(time.Now())
					m.expireDisconnected(&d)
				}
				assert.InDelta(t, c.silentAfter, time.Since(resumed), float64(2*TickEvery))
			})
		})
	}
}
