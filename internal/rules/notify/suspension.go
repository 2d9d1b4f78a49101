package notify

import (
	"time"

	"github.com/coordsvc/coordsvc/internal/model"
	"github.com/coordsvc/coordsvc/internal/rules/incidents"
	"github.com/coordsvc/coordsvc/internal/state"
)

// The record state.Suspension adds up the time for which the service could not detect crashes, whatever the cause:
//
//	when                                                       the measure
//	---------------------------------------------------------  -------------------------------------------------
//	an interruption lasts                                      grows by that time
//	an interruption follows another before detection works     grows by the time between them, up to maxGap
//	it reaches a minute                                        raises detection.suspended
//	bus.unavailable is raised first                            is dropped, because that alarm has told people
//	detection has worked again                                 is dropped, which ends the alarm
//
// So one failover or restart counts next to nothing, however long no replica ran.

const (
	// SuspendedAfter is how long crash detection must have been suspended to raise the alarm.
	SuspendedAfter = time.Minute
	// maxGap limits how much of the time between two interruptions counts as suspended. Otherwise the few failovers of
	// an upgrade could add up to an alarm in a group with a long timeout.
	maxGap = 15 * time.Second
	// recordEvery limits the writes during an interruption.
	recordEvery = 5 * time.Second
)

// Interruption is the newest period in which this replica could not tell a crashed worker from a living one.
type Interruption struct {
	From, To time.Time
	// WorksAt is when crash detection counts as working again, unless another interruption comes first.
	WorksAt time.Time
	// Reason names the cause and its remedy, in sentences.
	Reason string
}

// UpdateSuspensionAlarm adds an interruption to the total time without crash detection, and raises or ends the alarm
// detection.suspended.
func UpdateSuspensionAlarm(d *state.Draft, i Interruption) {
	old := d.Suspensions.Current()
	wasRaised := old != nil && old.Raised
	if !d.Now.Before(i.WorksAt) || !wasRaised && IsBusAlarmOpen(&d.State) {
		if old != nil {
			d.PutSuspension(nil)
		}
		if wasRaised {
			d.Emit(model.EventDetectionSuspendedEnded, model.EventData{Incident: old.Incident})
		}
		return
	}
	r := state.Suspension{ServiceAlarm: state.ServiceAlarm{Since: i.From.UTC()}, Until: i.From}
	if old != nil {
		if i.To.Sub(old.Until) < recordEvery {
			return
		}
		r = *old
	}
	gap := min(max(i.From.Sub(r.Until), 0), maxGap)
	r.Length += gap + i.To.Sub(model.Later(i.From, r.Until))
	r.Until = i.To.UTC()
	r.Reason = i.Reason
	r.Raised = r.Length >= SuspendedAfter
	if r.Raised && !wasRaised {
		r.InIncident = incidents.Join(d, &r)
	}
	d.PutSuspension(&r)
	if r.Raised && !wasRaised {
		d.Emit(model.EventDetectionSuspended, model.EventData{Incident: r.Incident, Reason: r.Reason})
	}
}
