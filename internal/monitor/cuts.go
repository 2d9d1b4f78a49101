package monitor

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/state"
)

// This file detects the silences of rules/peers/cut.go. It looks for one only when a worker has timed out, so that
// workers which merely send their heartbeats rarely cause no write.

const (
	// A transport's silence takes three workers, because one or two often die together. A placed group's takes two,
	// because it delays only the moves between them.
	sharedOnTransport, sharedInGroup = 3, 2
	// maxWitnesses limits the search for healthy workers that have shared a silence.
	maxWitnesses = 1000
	// updateCutsEvery is how often the stored cuts are compared with what was heard.
	updateCutsEvery = 200 * time.Millisecond
)

// cuts has what the writer needs to detect cuts.
type cuts struct {
	// suspected has the scopes in which workers have just timed out.
	suspected map[state.CutScope]*suspicion
	// exited has the peers whose closed lifelines have ended their timeouts, until a ledger entry records that.
	exited    map[string]bool
	updatedAt time.Time
}

// suspicion outlasts a timeout, because a worker may time out before its scope has been silent for long enough.
type suspicion struct {
	// timeout and least are the heartbeat timeout and the unusualSilence of the worker that has timed out last.
	timeout, least time.Duration
	// timedOutAt has the times of the newest timeouts, the newest first.
	timedOutAt []time.Time
}

func (m *Monitor) resetCuts() {
	m.hearings.reset(m.opts.Now())
	m.cuts = cuts{suspected: map[state.CutScope]*suspicion{}, exited: map[string]bool{}}
}

// HeardRequestForWork records that a process has asked to take over work in a group. That shows that HTTP works. If the
// group's workers have fallen silent on the bus, it starts their wait too, because they may never be heard again.
func (m *Monitor) HeardRequestForWork(group string) {
	m.hearings.record(state.TransportScope(false), "", m.opts.Now())
	if c := m.opts.View().CutOfTransport(group); c != nil {
		m.hearings.record(c.Scope, "", m.opts.Now())
	}
}

func (m *Monitor) recordHearing(name string, hb *model.Heartbeat, now time.Time) {
	m.hearings.record(state.TransportScope(hb.OverBus), name, now)
	if hb.CanServe != nil {
		m.hearings.record(state.CutScope{Group: hb.Group}, name, now)
	}
}

// suspectCut notes the timeout of a healthy peer whose lifeline has not closed.
func (m *Monitor) suspectCut(d *state.Draft, p *state.Peer) {
	timeout, least := m.rules.Peers().TimeoutOf(d, p), m.unusualSilence(d, p)
	for _, scope := range p.Scopes() {
		s := cmp.Or(m.cuts.suspected[scope], &suspicion{})
		s.timeout, s.least = timeout, least
		s.timedOutAt = slices.Insert(s.timedOutAt[:min(len(s.timedOutAt), sharedOnTransport-1)], 0, d.Now)
		m.cuts.suspected[scope] = s
	}
}

// unusualSilence returns after how long a worker should have been heard: half of its timeout, unless it always takes
// longer. Otherwise workers that send their rare heartbeats in step would seem to be cut off between any two.
func (m *Monitor) unusualSilence(d *state.Draft, p *state.Peer) time.Duration {
	var usual time.Duration
	if intervals := m.Presence.Info(p.Name()).Intervals; len(intervals) > 0 {
		slices.Sort(intervals)
		usual = intervals[(len(intervals)-1)/2]
	}
	return max(m.rules.Peers().TimeoutOf(d, p)/2, usual+usual/10)
}

// recordCuts stores the suspected cuts that have turned out to be real.
func (m *Monitor) recordCuts(d *state.Draft) {
	byName := func(a, b state.CutScope) int { return cmp.Compare(a.Name(), b.Name()) }
	for _, scope := range slices.SortedFunc(maps.Keys(m.cuts.suspected), byName) {
		if d.Full() && scope.Group != "" { // a transport's cut must not wait for the timeouts of a large fleet
			continue
		}
		s := m.cuts.suspected[scope]
		silence, found := m.hearings.newestGap(scope, s.least, d.Now)
		isRecent := silence.to.IsZero() || d.Now.Sub(silence.to) < s.timeout
		switch {
		case found && isRecent && m.isShared(d, scope, s, silence):
			peers.RecordCut(d, state.Cut{
				Scope: scope, Since: silence.from.UTC(), HeardAt: silence.to.UTC(), Timeout: s.timeout,
			})
			delete(m.cuts.suspected, scope)
		case d.Now.Sub(s.timedOutAt[0]) > s.least:
			delete(m.cuts.suspected, scope)
		}
	}
}

// isShared reports whether enough workers should have been heard during a silence.
func (m *Monitor) isShared(d *state.Draft, scope state.CutScope, s *suspicion, silence gap) bool {
	if known := d.Cuts.Get(scope.Name()); known != nil {
		return true
	}
	missing := sharedOnTransport
	if scope.Group != "" {
		missing = sharedInGroup
	}
	for _, at := range s.timedOutAt {
		if at.After(silence.from) {
			missing--
		}
	}
	length := cmp.Or(silence.to, d.Now).Sub(silence.from)
	isHealthy := func(p *state.Peer) bool { return p.Status == model.StatusHealthy }
	for _, p := range d.Peers.Select(scope.Group, "", "", isHealthy).First(maxWitnesses) {
		if missing <= 0 {
			break
		}
		wasRunning := p.ProcessStart().Before(silence.from.Add(length / 2))
		if wasRunning && slices.Contains(p.Scopes(), scope) && !m.cuts.exited[p.Name()] &&
			length >= m.unusualSilence(d, p) {
			missing--
		}
	}
	return missing <= 0
}

// updateCuts tells the rules when the scopes of the stored cuts were last heard.
func (m *Monitor) updateCuts(d *state.Draft) {
	if d.Cuts.Len() == 0 || d.Now.Sub(m.cuts.updatedAt).Abs() < updateCutsEvery {
		return
	}
	m.cuts.updatedAt = d.Now
	var all []*state.Cut
	for _, c := range d.Cuts.All() {
		all = append(all, c)
	}
	for c := range state.WhileRoom(d, slices.Values(all)) {
		lastHeard, name := m.hearings.last(c.Scope)
		unusual := c.Timeout / 2
		if p := d.Peers.Get(name); p != nil {
			unusual = min(m.unusualSilence(d, p), c.Timeout)
		}
		peers.UpdateCut(d, c, lastHeard, unusual)
	}
}
