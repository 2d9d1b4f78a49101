package model

import (
	"fmt"
	"slices"
	"time"
)

// Fence identifies a term of leadership. The store rejects writes that carry an outdated one. It is comparable.
type Fence struct {
	// Session names the holder's session, unique for every term.
	Session string
	// Epoch is the term's fencing token.
	Epoch uint64
}

// PartHealth is the health of one dependency, such as the store, as /readyz?verbose and the dashboard show it.
type PartHealth struct {
	// Name is store, bus, elector, or one of Options.Parts.
	Name string
	// Kind names the engine, such as bbolt, postgres or rabbitmq.
	Kind  string
	Ready bool
	// Reason says what is wrong and what would help; "" while ready.
	Reason string
	Since  time.Time
	// Caution warns of a risky setting of the engine. It may be set while the part is ready.
	Caution string
	// Forgets is true if an ordinary restart of the store's server loses confirmed changes.
	Forgets bool
	// Fill is the store's size and limit. It is zero for other parts.
	Fill Fill
	// Overload is the longest time that a change has waited for the store in the present overload, or 0.
	Overload time.Duration
}

// OverloadWarning describes an overload, or is "".
func (p *PartHealth) OverloadWarning() string {
	if p.Overload == 0 {
		return ""
	}
	return fmt.Sprintf("coordsvc is overloaded: changes have waited for up to %v, and crashes may be noticed later. "+
		"Give the leader more processor time, or a faster store.", p.Overload.Round(time.Second))
}

// Fill compares the size of a store's engine with its limit.
type Fill struct {
	// Used and Limit are in bytes. Limit is 0 if there is none.
	Used, Limit int64
	// Free is the space that is left on the embedded store's disk, and NeedsFree what should be. Both are 0 for others.
	Free, NeedsFree int64
	Remedy          string
	// Unknown is true if the engine has a limit, but has not shown its size.
	Unknown bool
}

// The store raises an alarm at FillingPercent of its limit. The alarm ends below RoomyPercent, so that it does not
// flap.
const (
	FillingPercent = 70
	RoomyPercent   = 65
)

// Percent returns the used share of the limit, or 0 if there is no limit.
func (f Fill) Percent() int {
	if f.Limit <= 0 {
		return 0
	}
	return int(100 * f.Used / f.Limit)
}

// IsRoomy reports whether the store has so much room that its alarm can end without flapping.
func (f Fill) IsRoomy() bool {
	return !f.Unknown && f.Percent() < RoomyPercent && f.Free >= f.NeedsFree+f.NeedsFree/10
}

// Warning has the size and the remedy, or is "" while there is room.
func (f Fill) Warning() string {
	if f.Free < f.NeedsFree {
		return fmt.Sprintf("Its disk has %d MiB free, and should have %d MiB. %s",
			f.Free>>20, f.NeedsFree>>20, f.Remedy)
	}
	if f.Percent() < FillingPercent {
		return ""
	}
	return fmt.Sprintf("It uses %d%% of its %d MiB. %s", f.Percent(), f.Limit>>20, f.Remedy)
}

// WithoutReasons removes the reasons for a caller that may see only some groups, because a reason may quote the token
// file or the bus's bindings.
func WithoutReasons(parts []PartHealth) []PartHealth {
	parts = slices.Clone(parts)
	for i := range parts {
		parts[i].Caution = ""
		if !parts[i].Ready {
			parts[i].Reason = "only a token for all groups sees the cause"
		}
	}
	return parts
}

// ReplicaView describes one replica of the service, for the API and the dashboard.
type ReplicaView struct {
	Identity, URL, Version string
	StartedAt, SeenAt      time.Time
	// Leading is true for the leader, as far as the local replica knows. Self is true for the local replica.
	Leading, Self bool
	// Parts has the health of the dependencies, as that replica reports it.
	Parts []PartHealth
}

// Setting is the effective value of one setting, without secrets. Origin is "default" unless it was set.
type Setting struct{ Name, Value, Origin string }
