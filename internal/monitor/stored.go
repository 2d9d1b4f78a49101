package monitor

import (
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/state"
)

// Stored updates the timeouts after a ledger entry was stored, logs its events, and wakes the held heartbeats that it
// affects.
func (m *Monitor) Stored(d *state.Draft) {
	m.storedAt = d.Now
	changed := slices.Concat(d.WrittenPeers(), d.ChangedReplies())
	m.peers.invalidate(&d.State, changed, slices.Concat(d.ChangedWorkloads(), d.Restored))
	for _, group := range d.ChangedOverrides() {
		m.applyWorkloadSettings(&d.State, group)
	}
	for _, group := range d.ChangedWorkloads() {
		m.updateBlindTime(&d.State, group)
	}
	for _, name := range d.WrittenPeers() {
		m.updatePeer(d, name)
	}
	m.results.add(d)
	for _, name := range d.WrittenElections() {
		m.Leases.Remove(name) // a new term must not inherit the rest of the previous lease
		if e := d.Elections.Get(name); e.Active() {
			m.Leases.Start(name, e.TTL)
		}
	}
	m.Held.wake(changed...)
	for _, group := range d.ChangedWorkloads() {
		m.Held.wake(m.Held.peersOf(group)...)
	}
	m.logEntry(d)
}

// updatePeer adjusts a peer's timeouts to its new record, or deletes them with it.
func (m *Monitor) updatePeer(d *state.Draft, name string) {
	p := d.Peers.Get(name)
	if p == nil || (p.Gone() && !p.Leaving()) {
		m.restartStallTimeouts(&d.State, d.Now, state.PeerKeyOf(name), nil)
	}
	if p == nil {
		m.peers.delete(name)
		m.Presence.Remove(name)
		m.Progress.Remove(name)
		m.typos.remove(name)
		if group := state.GroupOf(name); d.Peers.CountIn(group) == 0 {
			m.hearings.forget(state.CutScope{Group: group})
		}
		return
	}
	if p.Status == model.StatusTerminated && p.Since.Equal(d.Now) {
		m.Presence.ForgetWork(name)
	}
	m.track(&d.State, name, p)
}
