package state

import (
	"time"
)

// ServiceAlarm is an alarm about coordsvc itself.
type ServiceAlarm struct {
	InIncident

	Since  time.Time `json:"since"`
	Reason string    `json:"reason"`
}

// StoreAlarms is the table of the alarm store.filling. It has one record while that alarm is open.
type StoreAlarms struct{ Table[*ServiceAlarm] }

const fillingName = "filling"

func newStoreAlarms() StoreAlarms {
	return StoreAlarms{newTable[ServiceAlarm](extensionPrefix+"store-alarm", timesMove)}
}

// Filling returns the alarm, or nil.
func (t *StoreAlarms) Filling() *ServiceAlarm { return t.Get(fillingName) }

// PutStoreAlarm writes the record; nil removes it.
func (d *Draft) PutStoreAlarm(a *ServiceAlarm) { put(d, &d.StoreAlarms.Table, fillingName, a) }
