package state

import "time"

// BusOutage exists while the leader cannot receive the heartbeats of the workers on the bus.
type BusOutage struct {
	Since time.Time `json:"since"`
}

// BusAlarm is the alarm about an unavailable message bus. Outages that follow each other closely count as one,
// because each of them restarts the workers' heartbeat timeouts, and so delays crash detection.
type BusAlarm struct {
	ServiceAlarm

	Raised bool `json:"raised,omitempty"`
	// BackAt is when the bus became available again. It is zero during an outage.
	BackAt time.Time `json:"back_at,omitzero"`
}

// BusAlarms is the table that holds the single BusAlarm.
type BusAlarms struct{ Table[*BusAlarm] }

func newBusAlarms() BusAlarms {
	return BusAlarms{newTable[BusAlarm](extensionPrefix+"bus-trouble", timesMove)}
}

// Current returns the record, or nil.
func (t *BusAlarms) Current() *BusAlarm { return t.Get(busOutageName) }

// PutBusAlarm writes the record; nil removes it.
func (d *Draft) PutBusAlarm(r *BusAlarm) { put(d, &d.BusAlarms.Table, busOutageName, r) }

// BusOutages is the table that holds the single BusOutage.
type BusOutages struct{ Table[*BusOutage] }

const busOutageName = "current"

func newBusOutages() BusOutages {
	return BusOutages{newTable[BusOutage](extensionPrefix+"bus-outage", timesMove)}
}

// Current returns the outage, or nil.
func (t *BusOutages) Current() *BusOutage { return t.Get(busOutageName) }

// PutBusOutage writes the record; nil removes it.
func (d *Draft) PutBusOutage(o *BusOutage) { put(d, &d.BusOutages.Table, busOutageName, o) }

// CountUnreachableOverBus counts a group's healthy peers whose heartbeats cannot arrive, because the bus is
// unavailable.
func (s *State) CountUnreachableOverBus(group string) int {
	if s.BusOutages.Current() == nil {
		return 0
	}
	return s.Peers.OverBus(group)
}

// OverBus counts a group's healthy peers that send their heartbeats over the bus.
func (t *Peers) OverBus(group string) int { return t.Counter(t.conditionCounts, group, overBus) }
