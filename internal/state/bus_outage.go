package state

import "time"

// BusOutage exists while the leader cannot receive the heartbeats of the workers on the bus.
type BusOutage struct {
	Since time.Time `json:"since"`
}

// BusTrouble spans the outages that follow each other closely, because each restarts the timeouts of the workers.
type BusAlarm struct {
	ServiceAlarm

	Raised bool `json:"raised,omitempty"`
	// BackAt is zero while the bus is unavailable.
	BackAt time.Time `json:"back_at,omitzero"`
}

// BusTroubles is the table of that single record.
type BusAlarms struct{ Table[*BusAlarm] }

func newBusAlarms() BusAlarms {
	return BusAlarms{newTable[BusAlarm](extensionPrefix + "bus-trouble")}
}

// Current returns the record, or nil.
func (t *BusAlarms) Current() *BusAlarm { return t.Get(busOutageName) }

// PutBusTrouble writes the record; nil removes it.
func (d *Draft) PutBusAlarm(r *BusAlarm) { put(d, &d.BusAlarms.Table, busOutageName, r) }

// BusOutages is the table of that single record.
type BusOutages struct{ Table[*BusOutage] }

const busOutageName = "current"

func newBusOutages() BusOutages {
	return BusOutages{newTable[BusOutage](extensionPrefix + "bus-outage")}
}

// Current returns the outage, or nil.
func (t *BusOutages) Current() *BusOutage { return t.Get(busOutageName) }

// PutBusOutage writes the record; nil removes it.
func (d *Draft) PutBusOutage(o *BusOutage) { put(d, &d.BusOutages.Table, busOutageName, o) }

// Unheard counts a group's healthy peers whose heartbeats cannot arrive, because the bus is unavailable.
func (s *State) CountUnreachableOverBus(group string) int {
	if s.BusOutages.Current() == nil {
		return 0
	}
	return s.Peers.OverBus(group)
}

// OverBus counts a group's healthy peers that send their heartbeats over the bus.
func (t *Peers) OverBus(group string) int { return t.Counter(t.conditionCounts, group, overBus) }
