package monitor

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/state"
)

// Detection says how soon the death of a peer's process would be noticed.
type Detection struct {
	After time.Duration
	// By names the mechanism: "lifeline", "connection" or "timeout". Reason explains in a sentence why it applies.
	By, Reason string
}

// DetectionOf returns how soon a crash of the peer would be noticed. It returns the zero value if the peer is stale, or
// if its crash would change nothing.
func (m *Monitor) DetectionOf(s *state.State, p *state.Peer, connected bool) Detection {
	timeout := m.rules.Peers().TimeoutOf(s, p)
	byTimeout := func(reason string) Detection { return Detection{timeout, "timeout", reason} }
	disconnect := m.rules.Settings(s, p.Group).DisconnectTimeout
	switch {
	case p.Gone() && !p.Placed():
		return Detection{}
	case !disconnectCanMeanCrash(s, p.Group):
		return byTimeout("Its workload has when_cut_off: stop, so a successor waits for the heartbeat timeout.")
	case p.HasDirectLifeline() && m.TrustsLifelines(s, p.Group):
		return Detection{
			min(m.rules.Settings(s, p.Group).LifelineTimeout, timeout), "lifeline",
			"It has a direct connection to a replica.",
		}
	case !connected:
		return byTimeout("It keeps no connection open, so only missing heartbeats show a crash.")
	case disconnect <= 0 || disconnect >= timeout:
		return byTimeout("The disconnect timeout is off, or no shorter than the heartbeat timeout.")
	}
	return Detection{
		disconnect, "connection",
		"A proxy or NAT is in between, or its client opens no lifeline. If several die together, the heartbeat timeout applies.",
	}
}
