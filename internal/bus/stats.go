package bus

import "sync/atomic"

// Stats counts since the bus was created.
type Stats struct {
	// Published were sent. Of those that needed a confirmation, Confirmed got it, and Refused did not.
	Published, Confirmed, Refused uint64
	// Consumed came from others, Own from this replica itself; Unrecognised were none of the three messages.
	Consumed, Own, Unrecognised uint64
	// Poison could not be taken, and the broker keeps it. PoisonLost could not be kept.
	Poison, PoisonLost uint64
	// Dropped could not be published at once, or waited too long to be delivered.
	Dropped uint64
	// ConnectionsLost of those that had worked.
	ConnectionsLost uint64
}

// Counts are the counters behind Stats.
type Counts struct {
	Published, Confirmed, Refused, Consumed, Own               atomic.Uint64
	Unrecognised, Poison, PoisonLost, Dropped, ConnectionsLost atomic.Uint64
}

// Stats reads the counters.
func (c *Core) Stats() Stats {
	n := &c.Counts
	return Stats{
		Published: n.Published.Load(), Confirmed: n.Confirmed.Load(), Refused: n.Refused.Load(),
		Consumed: n.Consumed.Load(), Own: n.Own.Load(), Unrecognised: n.Unrecognised.Load(), Poison: n.Poison.Load(),
		PoisonLost: n.PoisonLost.Load(), Dropped: n.Dropped.Load(), ConnectionsLost: n.ConnectionsLost.Load(),
	}
}
