package monitor

import (
	"maps"
	"slices"
	"time"

	"github.com/coordsvc/coordsvc/internal/ledger"
	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/monitor/timers"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/rules/audit"
	"github.com/coordsvc/coordsvc/internal/rules/elections"
	"github.com/coordsvc/coordsvc/internal/rules/notify"
	"github.com/coordsvc/coordsvc/internal/rules/peers"
	"github.com/coordsvc/coordsvc/internal/rules/takeover"
	"github.com/coordsvc/coordsvc/internal/state"
)

// The writer checks the rules' deadlines after a tenth of the time for which nothing has been stored, within these
// bounds. Every such deadline comes from a stored change, so a short one is met closely, and an idle service sleeps.
const (
	minPoll, maxPoll = 50 * time.Millisecond, 250 * time.Millisecond
	pollsPerRest     = 10
)

// UntilDue returns how long the writer may wait for a command. Timers and drain deadlines shorten the wait, so that
// their events follow within milliseconds.
func (m *Monitor) UntilDue(v *state.State) time.Duration {
	now := m.opts.Now()
	wait := m.Presence.UntilExpiry(min(max(now.Sub(m.storedAt)/pollsPerRest, minPoll), maxPoll))
	for _, set := range []*timers.Set{m.Leases, m.lifelines, m.disconnects} {
		wait = set.UntilExpiry(wait)
	}
	for p := range v.Peers.DrainExpired(now.Add(wait)) {
		wait = p.Drain.Deadline.Sub(now)
		break
	}
	return max(wait, time.Millisecond)
}

// Reconcile adds the effects of expired timeouts and of earlier changes to a ledger entry, until the entry is full.
func (m *Monitor) Reconcile(d *state.Draft) {
	defer rules.SettleIncidents(d)
	m.announceTerm(d)
	m.followClock(d)
	m.recordListening(d)
	m.reportRollback(d)
	notify.UpdateStoreAlarm(d, m.storeFill())
	peers.RecordBusOutage(d, m.IsBusDown())
	notify.UpdateBusAlarm(d, m.busFault())
	m.reportInterruption(d)
	d.QuietUntil = m.GraceUntil(d.Now)
	d.UnheardUntil = m.afterRestart(d.Now, m.rules.ShortestTimeout())
	d.Heard = m.Presence.LastSeen
	d.Disconnected = m.isDisconnected
	m.updateCuts(d)
	m.scales.updateWeights(d)
	unrecorded := takeover.MarkDelivered(d, m.delivered.take())
	m.delivered.add(unrecorded...)
	if d.PlacementsPending() { // placements can fill many entries, and crash detection must not wait for them
		m.expireDisconnected(d)
		m.expirePeers(d)
	}
	m.rules.Reconcile(d)
	if d.Full() {
		return
	}
	m.expireDisconnected(d)
	m.expirePeers(d)
	m.reconcileStalls(d)
	m.reviewWork(d)
	for name := range m.Progress.PopExpired() {
		beat := m.Presence.Newest(name)
		peers.MarkStuck(d, name, beat.Progress, beat.InFlightCount, beat.ProgressAt)
		if d.Full() {
			return
		}
	}
	for name := range m.Leases.PopExpired() {
		elections.Expire(d, name, m.Leases.RenewedAt(name))
		if d.Full() {
			return
		}
	}
	m.rules.Reconcile(d) // the timeouts have marked more records as dirty
	m.rules.RepeatOrphans(d)
	notify.ForgetEvents(d, m.opts.JournalSize)
	audit.ForgetOldest(d, m.opts.AuditSize)
}

// announceTerm emits leader.changed in the first ledger entry of a term.
func (m *Monitor) announceTerm(d *state.Draft) {
	if m.announced >= d.Epoch {
		return
	}
	d.Emit(model.EventLeaderChanged, model.EventData{
		Identity: m.opts.Elector.Identity(), PreviousIdentity: lastLeader(&d.State),
	})
	d.RecordTerm()
	d.AdoptAudit()
	m.announced = d.Epoch
}

// lastLeader returns the identity in the newest leader.changed event, or "" if the journal has dropped it.
func lastLeader(v *state.State) string {
	for _, entry := range v.Events.Backward() {
		for _, e := range slices.Backward(entry.Events) {
			if e.Type == model.EventLeaderChanged {
				return e.Decode().Data.Identity
			}
		}
	}
	return ""
}

// reportRollback emits store.rolled_back if the store has noticed that it lost acknowledged ledger entries.
func (m *Monitor) reportRollback(d *state.Draft) {
	witness, can := m.opts.Store.(ledger.RollbackReporter)
	if !can {
		return
	}
	if r := witness.TakeRollback(); r != nil {
		m.opts.Logger.Error("store rolled back: acknowledged changes are lost", "lost_since", r.Since,
			"last_kept", r.Kept, "last_lost", r.Lost)
		d.Emit(model.EventStoreRolledBack, model.EventData{LostSince: r.Since, LastKept: r.Kept, LastLost: r.Lost})
	}
}

func (m *Monitor) storeFill() model.Fill {
	if engine, can := m.opts.Store.(ledger.Inspector); can {
		return engine.Fill()
	}
	return model.Fill{}
}

// timeoutBatch lists peers of one group that timed out together.
type timeoutBatch struct {
	group string
	names []string
	// massChecked is true once the rules have checked these peers for mass staleness.
	massChecked bool
}

// expirePeers applies the expired heartbeat timeouts, group by group, until the ledger entry is full.
func (m *Monitor) expirePeers(d *state.Draft) {
	defer m.recordCuts(d)
	m.interruptions.recordExpiry(d.Now)
	byGroup := map[string][]string{}
	excuses := timeoutExtender{Monitor: m, d: d}
	for name := range m.Presence.PopExpired() {
		if excuses.extend(name) {
			continue
		}
		group := state.GroupOf(name)
		byGroup[group] = append(byGroup[group], name)
	}
	for _, group := range slices.Sorted(maps.Keys(byGroup)) {
		slices.Sort(byGroup[group]) // so that the events do not depend on the order of simultaneous heartbeats
		m.timedOut = append(m.timedOut, timeoutBatch{group: group, names: byGroup[group]})
	}
	sortByBacklog(m.timedOut)
	for len(m.timedOut) > 0 && !d.Full() {
		batch := &m.timedOut[0]
		if !batch.massChecked {
			m.rules.Peers().DetectMassStaleness(d, batch.group, batch.names)
			batch.massChecked = true
		}
		for len(batch.names) > 0 && !d.Full() {
			m.expirePeer(d, batch.names[0])
			batch.names = batch.names[1:]
			// Placements in this group must wait for its timeouts, or they would go to dead workers. If the group has
			// none, leave room for the placements of other groups.
			if d.HalfFull() && d.PlacementsPending() && d.Placements.CountIn(batch.group, "") == 0 {
				return
			}
		}
		if len(batch.names) == 0 {
			m.timedOut = m.timedOut[1:]
		}
	}
}

// sortByBacklog sorts the group with the most timeouts last, because those of a large crash loop can take a minute to
// store.
func sortByBacklog(batches []timeoutBatch) {
	backlog := map[string]int{}
	for _, b := range batches {
		backlog[b.group] += len(b.names)
	}
	slices.SortStableFunc(batches, func(a, b timeoutBatch) int { return backlog[a.group] - backlog[b.group] })
}

// expirePeer applies one peer's timeout, unless a heartbeat has arrived since it expired.
func (m *Monitor) expirePeer(d *state.Draft, name string) {
	p, hasExited := d.Peers.Get(name), m.cuts.exited[name]
	delete(m.cuts.exited, name)
	// This ledger entry has removed the peer, or has applied a heartbeat from it.
	if p == nil || p.LastSeen.Equal(d.Now.UTC()) {
		return
	}
	if resumed := m.Presence.Resume(name); resumed {
		return
	}
	if at, broken := m.breaks.brokenSince(name); broken && p.Placement != nil && !p.Gone() {
		peers.RecordDisconnect(d, p, at)
	}
	switch {
	case p.Gone():
	case hasExited:
		peers.RecordClosedLifeline(d, d.Peers.Get(name))
	default:
		m.suspectCut(d, p)
	}
	m.rules.Peers().ExpirePeer(d, name, m.Presence.LastSeen(name))
}
