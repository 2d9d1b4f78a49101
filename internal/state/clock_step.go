package state

import (
	"reflect"
	"time"

	"github.com/coordsvc/coordsvc/internal/state/table"
)

// Rules compare the stored times with each other and with the present. So after a step of the service's clock, the
// records of everything that is still going on move by the same amount.

// clockStep says what a step of the clock does to the times in a table's records.
type clockStep int

const (
	// timesMove is for records that measure a wait. A record whose method isOver reports true keeps its times.
	timesMove clockStep = iota + 1
	// timesStay is for history, for times that mean something outside the service, such as a silence's end, and for
	// records without a time.
	timesStay
)

func (r *Rollout) isOver() bool    { return r.End != "" }
func (r *Delivery) isOver() bool   { return !r.Pending() }
func (c *Claim) isOver() bool      { return !c.Active() }
func (a *Assignment) isOver() bool { return !a.Open() }
func (e *Election) isOver() bool   { return !e.Active() }

// ClockStep is a step of the clock. The history that ledger entries before Entry have written still has the old times.
type ClockStep struct {
	Entry uint64
	By    time.Duration
}

// Shift moves the times of one record.
type Shift func(d *Draft)

// Shifts returns what corrects the state after a step of the clock, in pieces that can be spread over ledger entries.
// Call it on the last state that was written before the step.
func (s *State) Shifts(by time.Duration) (shifts []Shift) {
	for i, t := range s.tables() {
		if t.onStep != timesMove {
			continue
		}
		for name, r := range table.Tree(&t.Rows).Scan {
			if record, canEnd := r.(interface{ isOver() bool }); !canEnd || !record.isOver() {
				shifts = append(shifts, func(d *Draft) { d.shift(d.tables()[i], name, r, by) })
			}
		}
	}
	return shifts
}

// ShiftPeer returns the Shift of a peer.
func ShiftPeer(p *Peer, by time.Duration) Shift {
	return func(d *Draft) { d.shift(&d.Peers.anyTable, p.Name(), p, by) }
}

// ShiftPlacement returns the Shift of a declared subscription.
func ShiftPlacement(x *Placement, by time.Duration) Shift {
	return func(d *Draft) { d.shift(&d.Placements.anyTable, x.Name(), x, by) }
}

// shift moves the times that a record had before the step. Those that it has got since then are right already.
func (d *Draft) shift(t *anyTable, name string, before any, by time.Duration) {
	current, exists := table.Tree(&t.Rows).Get(name)
	if !exists {
		return
	}
	switch r := shifted(current, before, by).(type) {
	case *Peer:
		d.PutPeer(r)
	case *Placement:
		d.PutPlacement(name, r)
		d.EnqueuePlacement(name)
	case *Rollout:
		replaceRecord(d, t, name, current, r)
		d.shiftLog(r, by)
	case *Job, *Outage:
		replaceRecord(d, t, name, current, r)
		d.EnqueueOutage(name)
	default:
		replaceRecord(d, t, name, current, r)
	}
}

func (d *Draft) shiftLog(r *Rollout, by time.Duration) {
	before := new(d.NewestLog(r))
	log := table.As[*RolloutLog](shifted(before, before, by))
	for i := range log.Samples {
		log.Samples[i].At += by.Milliseconds()
	}
	d.editLog(r, log)
}

// shifted returns a copy of a record, in which the times that its earlier version has too are moved.
func shifted(current, before any, by time.Duration) any {
	outdated := map[time.Time]bool{}
	withTimes(before, func(at time.Time) time.Time {
		outdated[at.UTC()] = true
		return at
	})
	return withTimes(current, func(at time.Time) time.Time {
		if outdated[at.UTC()] {
			return at.Add(by)
		}
		return at
	})
}

// withTimes returns a copy of a record with its times replaced. It skips zero times and the fields that are tagged
// `clock:"fixed"`, such as those by a sender's clock.
func withTimes(record any, replace func(time.Time) time.Time) any {
	v := reflect.New(reflect.TypeOf(record)).Elem()
	v.Set(reflect.ValueOf(record))
	replaceTimes(v, replace)
	return v.Interface()
}

// replaceTimes changes v, but copies what v points to, because stored records are shared with readers.
func replaceTimes(v reflect.Value, replace func(time.Time) time.Time) {
	switch {
	case !v.CanSet() || v.IsZero():
	case v.Type() == reflect.TypeFor[time.Time]():
		at, _ := reflect.TypeAssert[time.Time](v)
		v.Set(reflect.ValueOf(replace(at.Round(0)))) // Round(0) strips the monotonic reading
	case v.Kind() == reflect.Pointer:
		clone := reflect.New(v.Type().Elem())
		clone.Elem().Set(v.Elem())
		replaceTimes(clone.Elem(), replace)
		v.Set(clone)
	case v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Struct:
		v.Set(reflect.AppendSlice(reflect.Zero(v.Type()), v))
		for i := range v.Len() {
			replaceTimes(v.Index(i), replace)
		}
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Tag.Get("clock") != "fixed" {
				replaceTimes(v.Field(i), replace)
			}
		}
	}
}
