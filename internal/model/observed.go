package model

import "time"

// Clock is what a peer's heartbeats show of its clock.
type Clock struct {
	// Offset is ours minus the sender's, from the fastest recent heartbeat. Known: one had a timestamp.
	Offset time.Duration
	Known  bool
	// Newest is the timestamp of the newest heartbeat, LastSeen its arrival.
	Newest, LastSeen time.Time
}

// Seen relates a heartbeat to the earlier ones of its peer.
type Seen struct {
	// Newest: no later heartbeat has arrived.
	Newest bool
	// SentAt estimates when it was sent, by the service's clock. It is zero if the sender's clock is unknown.
	SentAt time.Time
	// Waited is how long it has waited for the writer since it arrived.
	Waited time.Duration
	// Previous is when its previous heartbeat arrived, or when this leader began to wait for one. It may be zero.
	Previous time.Time
	// Timeout is the heartbeat timeout that the reply gives. It is 0 if there is none yet.
	Timeout time.Duration
	// Worked: this process reported work or subscriptions.
	Worked bool
	// After the drain deadline, IdleSince is when it first reported no work, and BusyAt when it last reported work.
	IdleSince, BusyAt time.Time
	// Progressed: its progress count changed, or its work began.
	Progressed bool
	// Connected: the process that had this instance id so far sends held heartbeats, and its connection has not broken.
	Connected bool
}
