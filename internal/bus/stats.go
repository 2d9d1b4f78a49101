package bus

import "sync/atomic"

// Stats has the counts since the bus was created.
type Stats struct {
	// Published counts the sent messages. Of those that needed a confirmation, Confirmed counts the acks, and Refused
	// the others.
	Published, Confirmed, Refused uint64
	// Consumed counts the messages from others, and Own those from this replica. Unrecognised counts those of no known
	// kind.
	Consumed, Own, Unrecognised uint64
	// Poison counts the invalid messages that the broker keeps for inspection, and PoisonLost those that were dropped.
	Poison, PoisonLost uint64
	// Dropped counts the heartbeats that could not be published at once, or that waited too long to be delivered.
	Dropped uint64
	// ConnectionsLost counts the connections that failed after they had worked.
	ConnectionsLost uint64
}

// Counts holds the atomic counters from which Stats is made.
type Counts struct {
	Published, Confirmed, Refused, Consumed, Own               atomic.Uint64
	Unrecognised, Poison, PoisonLost, Dropped, ConnectionsLost atomic.Uint64
}

// Stats returns a snapshot of the counters.
func (c *Core) Stats() Stats {
	n := &c.Counts
	return Stats{
		Published: n.Published.Load(), Confirmed: n.Confirmed.Load(), Refused: n.Refused.Load(),
		Consumed: n.Consumed.Load(), Own: n.Own.Load(), Unrecognised: n.Unrecognised.Load(), Poison: n.Poison.Load(),
		PoisonLost: n.PoisonLost.Load(), Dropped: n.Dropped.Load(), ConnectionsLost: n.ConnectionsLost.Load(),
	}
}
