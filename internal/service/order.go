package service

// PeerOrder is how a list of peers is ordered.
type PeerOrder string

// The orders; the zero value is by group, then instance id, which also decides between equals in the others.
const (
	// OrderUrgency is: gone with open orphans (oldest first), leaving (earliest deadline first), stuck, stale,
	// healthy, terminated.
	OrderUrgency PeerOrder = "urgency"
	// OrderLastSeen begins with the longest silence.
	OrderLastSeen PeerOrder = "last_seen"
	// OrderLoad begins with the highest load factor.
	OrderLoad PeerOrder = "load"
	// OrderLabel is by the value of one label, then by urgency; peers without it come last.
	OrderLabel PeerOrder = "label"
)
