package state

import (
	"reflect"
	"time"
)

// Rules compare the stored times with each other and with the present. So after a step of the service's clock, the
// records of everything that is still going on move by the same amount. Records of the past keep their times.

// Shift moves the times of one record.
type Shift func(d *Draft)

// Shifts returns what corrects the state after a step of the clock, in pieces that can be spread over ledger entries.
func (d *Draft) Shifts(by time.Duration) (shifts []Shift) {
	for name := range d.Peers.All() {
		shifts = append(shifts, ShiftPeer(name, by))
	}
	for name := range d.Placements.All() {
		shifts = append(shifts, ShiftPlacement(name, by))
	}
	for name := range d.Crashes.All() {
		shifts = append(shifts, func(d *Draft) { shiftRecord(d, &d.Crashes.Table, name, by) })
	}
	for name := range d.Jobs.All() {
		shifts = append(shifts, func(d *Draft) { shiftRecord(d, &d.Jobs.Table, name, by) })
	}
	for group := range d.Staffings.All() {
		shifts = append(shifts, func(d *Draft) { shiftRecord(d, &d.Staffings.Table, group, by) })
	}
	for group := range d.Fleets.All() {
		shifts = append(shifts, func(d *Draft) { shiftRecord(d, &d.Fleets.Table, group, by) })
	}
	for _, t := range []*Rollouts{&d.Rollouts, &d.WatchedRollouts} {
		for name, r := range t.All() {
			if r.End == "" {
				shifts = append(shifts, func(d *Draft) { d.shiftRollout(t, name, by) })
			}
		}
	}
	for id, r := range d.Deliveries.All() {
		if r.Pending() {
			shifts = append(shifts, func(d *Draft) { shiftRecord(d, &d.Deliveries.Table, id, by) })
		}
	}
	return shifts
}

// ShiftPeer returns the Shift of a peer.
func ShiftPeer(name string, by time.Duration) Shift {
	return func(d *Draft) {
		if p := d.Peers.Get(name); p != nil {
			d.PutPeer(shifted(p, by))
		}
	}
}

// ShiftPlacement returns the Shift of a declared subscription.
func ShiftPlacement(name string, by time.Duration) Shift {
	return func(d *Draft) {
		if x := d.Placements.Get(name); x != nil {
			d.PutPlacement(name, shifted(x, by))
			d.EnqueuePlacement(name)
		}
	}
}

func (d *Draft) shiftRollout(t *Rollouts, group string, by time.Duration) {
	r := t.Current(group)
	if r == nil {
		return
	}
	shiftRecord(d, &t.Table, group, by)
	log := shifted(new(d.NewestLog(r)), by)
	for i := range log.Samples {
		log.Samples[i].At += by.Milliseconds()
	}
	d.editLog(r, log)
}

func shiftRecord[R any](d *Draft, t *Table[*R], name string, by time.Duration) {
	if r := t.Get(name); r != nil {
		put(d, t, name, shifted(r, by))
	}
}

// shifted returns a copy of a record with all its times moved, except zero times and the fields that are tagged
// `clock:"fixed"`, such as those by a sender's clock.
func shifted[R any](r *R, by time.Duration) *R {
	shiftValue(reflect.ValueOf(&r).Elem(), by)
	return r
}

// shiftValue changes v, but copies what v points to, because stored records are shared with readers.
func shiftValue(v reflect.Value, by time.Duration) {
	switch {
	case !v.CanSet() || v.IsZero():
	case v.Type() == reflect.TypeFor[time.Time]():
		at, _ := reflect.TypeAssert[time.Time](v)
		v.Set(reflect.ValueOf(at.Round(0).Add(by))) // Round(0) strips the monotonic reading
	case v.Kind() == reflect.Pointer:
		clone := reflect.New(v.Type().Elem())
		clone.Elem().Set(v.Elem())
		shiftValue(clone.Elem(), by)
		v.Set(clone)
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		v.Set(reflect.AppendSlice(reflect.Zero(v.Type()), v))
		for i := range v.Len() {
			shiftValue(v.Index(i), by)
		}
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Tag.Get("clock") != "fixed" {
				shiftValue(v.Field(i), by)
			}
		}
	}
}
