package monitor

import (
	"cmp"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// All three workers' heartbeats break, so only the lifeline can shorten the timeout.
func TestNoteClosedLifeline_CountsAloneUnlessTheWorkerShowsLife(t *testing.T) {
	t.Parallel()
	const second, usual = time.Second, 15 * time.Second
	a := state.Name("g", "a")
	for name, c := range map[string]struct {
		timeout, heartbeatAfter, want    time.Duration
		incarnation                      string
		holds, restarts, stopsWhenCutOff bool
	}{
		"a crash":                     {timeout: second, want: second},
		"an operator's timeout":       {timeout: 5 * second, want: 5 * second},
		"off":                         {want: usual},
		"an earlier process":          {timeout: second, incarnation: "0", want: usual},
		"a held heartbeat stays open": {timeout: second, holds: true, want: usual},
		"a restart at once":           {timeout: second, restarts: true, want: usual},
		"an overtaken heartbeat":      {timeout: second, heartbeatAfter: lastHeartbeatGrace, want: second},
		"a later heartbeat":           {timeout: second, heartbeatAfter: lastHeartbeatGrace + 1, want: usual},
		"when_cut_off: stop":          {timeout: second, stopsWhenCutOff: true, want: usual},
	} {
		synctest.Test(t, func(t *testing.T) {
			m, d := leading("a", "b", "c")
			m.rules.Default.LifelineTimeout = c.timeout
			d.PutWorkload("g", &state.Workload{Workload: model.Workload{Group: "g", StopWhenCutOff: c.stopsWhenCutOff}})
			for peer := range d.Peers.All() {
				m.ConnectionBroke(Link{Name: peer, Received: time.Now()})
			}
			if c.holds {
				m.Held.Add(a, "1")
			}
			m.LifelineClosed(a, cmp.Or(c.incarnation, "1"))
			if c.restarts {
				d.PutPeer(&state.Peer{Group: "g", ID: "a", Incarnation: "2", StartedAt: time.Now().Add(1)})
			}
			heartbeat := func() { m.Presence.Record(time.Now(), a, &model.Heartbeat{}, usual, false) }
			time.AfterFunc(c.heartbeatAfter, heartbeat)
			assert.InDelta(t, c.want, untilStale(m, d), float64(TickEvery), name)
		})
	}
}
