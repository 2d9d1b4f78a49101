package api

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/api/apigen"
)

// A sender's clock orders its own heartbeats. It never decides whether the sender is alive.
func TestHeartbeat_WrongClocksMakeNoPeerStaleAndKeepNoneAlive(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ first, later time.Duration }{
		"ahead":    {time.Hour, time.Hour},
		"behind":   {-time.Hour, -time.Hour},
		"set back": {0, -time.Hour},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				h := startInBubble(t, setup{})
				offset := c.first
				for range 12 {
					beat := fields{"instance_id": "w", "timestamp": time.Now().Add(offset)}
					h.want(200, "POST", "/v1/heartbeats", beat)
					offset = c.later
					time.Sleep(5 * time.Second)
					assert.Equal(t, apigen.PeerStatusHealthy, h.peer("default", "w").Status)
				}
				assert.InDelta(t, c.later.Seconds(), *h.peer("default", "w").ClockSkewSeconds, 0.001)
				time.Sleep(11 * time.Second)
				assert.Equal(t, apigen.PeerStatusStale, h.peer("default", "w").Status)
			})
		})
	}
}
