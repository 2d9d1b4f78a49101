package state

import "time"

// BusOutage exists while the leader cannot receive the heartbeats of the workers on the bus.
type BusOutage struct {
	Since time.Time `json:"since"`
}

// BusTrouble spans the outages that follow each other closely, because each restarts the timeouts of the workers.
type BusTrouble struct {
	ServiceAlarm

	Raised bool `json:"raised,omitempty"`
	// BackAt is zero while the bus is unavailable.
	BackAt time.Time `json:"back_at,omitzero"`
}

// BusTroubles is the table of that single record.
type BusTroubles struct{ Table[*BusTrouble] }

func newBusTroubles() BusTroubles {
	return BusTroubles{newTable[BusTrouble](extension + "bus-trouble")}
}

// Current returns the record, or nil.
func (t *BusTroubles) Current() *BusTrouble { return t.Get(busOutageName) }

// PutBusTrouble writes the record; nil removes it.
func (d *Draft) PutBusTrouble(r *BusTrouble) { put(d, &d.BusTroubles.Table, busOutageName, r) }

// BusOutages is the table of that single record.
type BusOutages struct{ Table[*BusOutage] }

const busOutageName = "current"

func newBusOutages() BusOutages { return BusOutages{newTable[BusOutage](extension + "bus-outage")} }

// Current returns the outage, or nil.
func (t *BusOutages) Current() *BusOutage { return t.Get(busOutageName) }

// PutBusOutage writes the record; nil removes it.
func (d *Draft) PutBusOutage(o *BusOutage) { put(d, &d.BusOutages.Table, busOutageName, o) }

// Unheard counts a group's healthy peers whose heartbeats cannot arrive, because the bus is unavailable.
func (s *State) Unheard(group string) int {
	if s.BusOutages.Current() == nil {
		return 0
	}
	return s.Peers.OverBus(group)
}

// OverBus counts a group's healthy peers that send their heartbeats over the bus.
func (t *Peers) OverBus(group string) int { return t.Counted(t.conditionCounts, group, overBus) }
