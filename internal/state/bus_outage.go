package state

import "time"

// BusOutage exists while the leader cannot hear the workers on the bus.
type BusOutage struct {
	Since time.Time `json:"since"`
}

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
	return s.Peers.Counted(s.Peers.conditionCounts, group, overBus)
}
