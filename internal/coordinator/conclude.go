package coordinator

import (
	"maps"
	"slices"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules"
	"github.com/coordsvc/coordsvc/internal/state"
)

// track caches a peer's record, and starts its timer.
func (c *Coordinator) track(name string, p *state.Peer) {
	c.term.peers.update(func(all map[string]*state.Peer) { all[name] = p })
	if p.HasTimeout() {
		c.presence.Expect(name, c.rules.Timeout(p.Group))
	}
}

// onStored updates timers, logs events and wakes requests after an entry was stored.
func (c *Coordinator) onStored(d *state.Draft) {
	for _, name := range d.WrittenPeers() {
		p := d.Peers.Get(name)
		if p == nil || p.Gone() && !p.Leaving() {
			key := state.Parts(name)
			c.timeStalls(d.Now, model.PeerKey{Group: key[0], InstanceID: key[1]}, nil)
		}
		switch {
		case p == nil:
			c.term.peers.update(func(all map[string]*state.Peer) { delete(all, name) })
			c.presence.Remove(name)
			c.progress.Remove(name)
			continue
		case p.Status == model.StatusTerminated && p.Since.Equal(d.Now):
			c.presence.Restart(name)
		}
		c.track(name, p)
	}
	for _, e := range d.Emitted() {
		c.log(&e)
	}
	for _, group := range d.Restored {
		c.opts.Logger.Warn("store was restored: the group's subscriptions restart with new fencing tokens", "group", group)
	}
	for _, x := range d.Granted() {
		c.opts.Logger.Info("subscription placed", "group", x.Group, "subscription", x.Subscription,
			"instance_id", x.Owner.ID, "fencing_token", x.Token)
	}
	for _, s := range d.ExpiredSilences {
		c.opts.Logger.Info("silence ended", "silence_id", s.ID, "silenced_deliveries", s.Silenced)
	}
	c.opts.Metrics.Silenced(d.Silenced)
	c.opts.Metrics.Dropped("webhook_"+rules.DeadQueueFull, d.Refused)
	for _, a := range d.Assigned() {
		select {
		case c.assigned <- a:
		default:
			c.opts.Logger.Warn("assignment not published: the bus is too slow", "assignment_id", a.ID)
		}
	}
	for _, name := range d.WrittenElections() {
		c.leases.Remove(name) // a term's lease is its own
		if e := d.Elections.Get(name); e.Active() {
			c.leases.Expect(name, e.TTL)
		}
	}
	c.wake(d)
	c.notifyOnBus(d)
}

// conclude is what time, silence and the commands before led to.
func (c *Coordinator) conclude(d *state.Draft) {
	if c.term.announced < d.Epoch {
		d.Emit(model.EventLeaderChanged, model.EventData{
			Identity: c.opts.Elector.Identity(), PreviousIdentity: lastLeader(&d.State),
		})
		d.RecordTerm()
		c.term.announced = d.Epoch
	}
	if r := c.ledger.TakeRollback(); r != nil {
		c.opts.Logger.Error("store rolled back: acknowledged changes are lost", "lost_since", r.Since,
			"last_kept", r.Kept, "last_lost", r.Lost)
		d.Emit(model.EventStoreRolledBack, model.EventData{LostSince: r.Since, LastKept: r.Kept, LastLost: r.Lost})
	}
	d.QuietUntil = c.graceUntil(d.Now)
	c.delivered.add(c.rules.Deliver(d, c.delivered.take())...)
	if d.PlacementsPending() { // they may fill many entries, and crashes must not wait for that
		c.expireDisconnected(d)
		c.expirePeers(d)
	}
	c.rules.Reconcile(d)
	if d.Full() {
		return
	}
	c.expireDisconnected(d)
	c.expirePeers(d)
	c.concludeStalls(d)
	for name := range c.progress.PopExpired() {
		beat := c.presence.Newest(name)
		if c.rules.MarkStuck(d, name, beat.Progress, beat.InFlightCount, beat.ProgressAt); d.Full() {
			return
		}
	}
	for name := range c.leases.PopExpired() {
		if c.rules.ExpireElection(d, name, c.leases.LastSeen(name)); d.Full() {
			return
		}
	}
	c.rules.Reconcile(d)
	c.rules.ForgetEvents(d, c.opts.JournalSize)
}

// timedOut are peers of one group that timed out together. massChecked: mass staleness was evaluated.
type timedOut struct {
	names       []string
	massChecked bool
}

// expirePeers applies heartbeat timeouts, group by group.
func (c *Coordinator) expirePeers(d *state.Draft) {
	groups := map[string][]string{}
	for name := range c.presence.PopExpired() {
		group := state.Parts(name)[0]
		groups[group] = append(groups[group], name)
	}
	for _, group := range slices.Sorted(maps.Keys(groups)) {
		slices.Sort(groups[group]) // those that were heard in one instant came in any order
		c.term.silent = append(c.term.silent, timedOut{names: groups[group]})
	}
	for ; len(c.term.silent) > 0 && !d.Full(); c.term.silent = c.term.silent[1:] {
		of := &c.term.silent[0]
		if !of.massChecked {
			c.rules.DetectMassStaleness(d, state.Parts(of.names[0])[0], of.names)
			of.massChecked = true
		}
		for ; len(of.names) > 0; of.names = of.names[1:] {
			if d.Full() {
				return
			}
			name := of.names[0]
			// Else it was heard after all.
			if p := d.Peers.Get(name); p != nil && !p.LastSeen.Equal(d.Now.UTC()) && !c.presence.Resume(name) {
				c.rules.ExpirePeer(d, name, c.presence.LastSeen(name))
			}
		}
	}
}
