package state

import "time"

// Suspension measures for how long crash detection has been suspended. It exists from the first interruption until
// detection has worked for a while, so it spans the terms of leaders that keep changing.
type Suspension struct {
	ServiceAlarm

	// Length is the total time for which detection was suspended, counted up to the time Until.
	Length time.Duration `json:"length_ns,omitempty"`
	Until  time.Time     `json:"until"`
	Raised bool          `json:"raised,omitempty"`
}

// Suspensions is the table that holds the single Suspension.
type Suspensions struct{ Table[*Suspension] }

const suspensionName = "current"

func newSuspensions() Suspensions {
	return Suspensions{newTable[Suspension](extensionPrefix+"suspension", timesMove)}
}

// Current returns the record, or nil.
func (t *Suspensions) Current() *Suspension { return t.Get(suspensionName) }

// PutSuspension writes the record; nil removes it.
func (d *Draft) PutSuspension(r *Suspension) { put(d, &d.Suspensions.Table, suspensionName, r) }
