package state

import (
	"time"
)

// StoreAlarm exists from the event store.filling to its end.
type StoreAlarm struct {
	Since  time.Time `json:"since"`
	Reason string    `json:"reason"`
}

// StoreAlarms is the table of that single record.
type StoreAlarms struct{ Table[*StoreAlarm] }

const fillingName = "filling"

func newStoreAlarms() StoreAlarms {
	return StoreAlarms{newTable[StoreAlarm](extension + "store-alarm")}
}

// Filling returns the alarm, or nil.
func (t *StoreAlarms) Filling() *StoreAlarm { return t.Get(fillingName) }

// PutStoreAlarm writes the record; nil removes it.
func (d *Draft) PutStoreAlarm(a *StoreAlarm) { put(d, &d.StoreAlarms.Table, fillingName, a) }
