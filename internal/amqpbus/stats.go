package amqpbus

import "sync/atomic"

// Stats counts since New.
type Stats struct {
	// Published were sent, Confirmed of them taken by the broker, Refused not taken (a queue was full, or the
	// connection ended).
	Published, Confirmed, Refused uint64
	// Consumed came from others, Own from this replica itself; Unrecognised were none of the three messages.
	Consumed, Own, Unrecognised uint64
	// Poison went to the dead-letter queue, PoisonLost could not be kept.
	Poison, PoisonLost uint64
	// Dropped are heartbeats that could not be published at once.
	Dropped uint64
	// ConnectionsLost of those that had worked.
	ConnectionsLost uint64
}

type counts struct {
	published, confirmed, refused, consumed, own               atomic.Uint64
	unrecognised, poison, poisonLost, dropped, connectionsLost atomic.Uint64
}

// Stats reads the counters.
func (b *Bus) Stats() Stats {
	c := &b.counts
	return Stats{
		Published: c.published.Load(), Confirmed: c.confirmed.Load(), Refused: c.refused.Load(),
		Consumed: c.consumed.Load(), Own: c.own.Load(), Unrecognised: c.unrecognised.Load(), Poison: c.poison.Load(),
		PoisonLost: c.poisonLost.Load(), Dropped: c.dropped.Load(), ConnectionsLost: c.connectionsLost.Load(),
	}
}
