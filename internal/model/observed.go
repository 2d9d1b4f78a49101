package model

import "time"

// Clock is the estimate of a peer's clock, from the timestamps of its heartbeats.
type Clock struct {
	// Offset is the service's time minus the sender's, from the recent heartbeat with the least delay. Known is false
	// until a heartbeat has had a timestamp.
	Offset time.Duration
	Known  bool
	// Newest is the timestamp of the newest heartbeat, LastSeen its arrival.
	Newest, LastSeen time.Time
}

// Seen is what the leader has observed about a heartbeat, compared with the earlier ones of the same peer.
type Seen struct {
	// Newest is true unless a heartbeat with a later timestamp has already arrived.
	Newest bool
	// SentAt estimates when it was sent, by the service's clock. It is zero if the sender's clock is unknown.
	SentAt time.Time
	// Waited is how long the heartbeat was queued inside the service before it was processed.
	Waited time.Duration
	// Previous is when its previous heartbeat arrived, or when this leader began to wait for one. It may be zero.
	Previous time.Time
	// Timeout is the heartbeat timeout that the reply gives. It is 0 if there is none yet.
	Timeout time.Duration
	// Worked is true if this process has ever reported subscriptions or work in flight.
	Worked bool
	// After the drain deadline, IdleSince is when it first reported no work, and BusyAt when it last reported work.
	IdleSince, BusyAt time.Time
	// Progressed is true if the progress counter has changed, or work has just begun.
	Progressed bool
	// Connected is true if the process that has used this instance id so far sends long-polling heartbeats, and is
	// still connected.
	Connected bool
}
