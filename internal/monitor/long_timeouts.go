package monitor

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// A long timeout begins again at the first failover after a worker's last heartbeat, because the next heartbeat may
// have been lost then. Later leaders continue it: see state.Listening.

// listening has what the writer needs to keep state.Listening up to date.
type listening struct {
	// before is the total when this term began.
	before  time.Duration
	beganAt time.Time
	// The total is next stored at renewAt. After until, no timeout from before this term is left.
	renewAt, until time.Time
}

// resumeLongTimeouts shortens the long timeouts that earlier leaders have partly waited for.
func (m *Monitor) resumeLongTimeouts(v *state.State) {
	now := m.opts.Now()
	m.listening = listening{before: v.Terms.Listened(now), beganAt: now}
	for name, p := range v.Peers.All() {
		timeout := m.rules.Peers().TimeoutOf(v, p)
		if !p.HasTimeout() || timeout <= model.LongTimeout || mustOutlastWorker(v, p) {
			continue
		}
		left := max(timeout-v.Terms.ListenedSince(p, now), model.GraceOf(timeout))
		m.Presence.Continue(name, left)
		m.listening.until = model.Later(m.listening.until, now.Add(left))
	}
}

// mustOutlastWorker reports whether a peer's successor relies on it having stopped by the end of its timeout. Such a
// peer gets a whole timeout from each leader, because an earlier one may have answered it without storing that.
func mustOutlastWorker(v *state.State, p *state.Peer) bool {
	return p.Placement != nil && v.Workloads.Of(p.Group).StopWhenCutOff
}

// recordListening stores for how long this leader has listened, the more rarely the longer that is.
func (m *Monitor) recordListening(d *state.Draft) {
	l := &m.listening
	if l.until.IsZero() || d.Now.Before(l.renewAt) {
		return
	}
	listened := d.Now.Sub(l.beganAt)
	renewIn := max(5*time.Second, listened/20)
	d.RecordListening(l.before, l.before+listened, renewIn)
	l.renewAt = d.Now.Add(renewIn)
	if d.Now.After(l.until) {
		l.until = time.Time{}
	}
}

// updateBlindTime notes for how long a restart of the timeouts keeps a group's crashes from being noticed.
func (m *Monitor) updateBlindTime(v *state.State, group string) {
	timeout := m.rules.Timeout(v, group)
	blind := model.GraceOf(timeout)
	if v.Workloads.Of(group).StopWhenCutOff {
		blind = min(timeout, maxSteadyAfter)
	}
	m.interruptions.blindFor.Store(max(m.interruptions.blindFor.Load(), int64(blind)))
}

func (m *Monitor) resetBlindTime(v *state.State) {
	m.interruptions.blindFor.Store(int64(model.GraceOf(m.rules.Default.HeartbeatTimeout)))
	for group := range m.rules.Groups {
		m.updateBlindTime(v, group)
	}
	for group := range v.Workloads.All() {
		m.updateBlindTime(v, group)
	}
}
